/** The CLI's side of single sign-on. Members talk to the issuer, so the CLI needs no client secret. */
import { setTimeout as sleep } from 'node:timers/promises';
import { limits } from '../../base/limits.js';
import { errorMessage } from '../../base/thrown.js';
import type { Connection } from '../../client/connection/connection.js';
import { reasonOf } from '../../client/errors.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import type { Terminal } from '../../terminal/terminal.js';
import { authService, type FinishSsoResponse, type StartSsoResponse } from '../../wire/proto/gen/quorate.js';
import { openBrowser } from '../open-browser.js';
import { CallbackListener } from './callback-listener.js';

export interface FlowOptions {
  readonly issuer: string | undefined;
  readonly port?: number | undefined;
  readonly open: boolean;
}

export type SsoResult = FinishSsoResponse & { readonly issuer: string };

/** A member makes up to five requests to the issuer: for discovery, the tokens, the keys and UserInfo. */
const issuerMs = 5 * limits.issuerTimeoutMs;
const slowDownMs = 5_000;
/** The device flow outlasts this many failed polls in a row, such as during a failover. */
const toleratedFailures = 3;

export class SsoFlows {
  constructor(
    private readonly connection: Connection,
    private readonly terminal: Terminal,
    private readonly options: FlowOptions,
  ) {}

  async inBrowser(): Promise<SsoResult> {
    const { terminal, options } = this;
    const listener = await CallbackListener.open(options.port ?? 0);
    try {
      const { issuer, url, flow } = await this.start(listener.url);
      return await this.waitForPerson(async (signal) => {
        const arrival = listener.expect(new URL(url).searchParams.get('state') ?? '', signal);
        terminal.writeError(`Log in with ${issuer} in your browser:\n  ${url}`);
        terminal.writeError('If the browser is on another host, as with SSH, use "quorate login --device".');
        const [callback] = await Promise.all([arrival, options.open && this.open(url)]);
        try {
          const finished = await this.finish(flow, callback.query, signal);
          await callback.respond(200, `Logged in to Quorate as ${finished.user}. You can close this tab.`);
          return { ...finished, issuer };
        } catch (error) {
          await callback.respond(403, `The login failed: ${errorMessage(error)}`);
          throw error;
        }
      });
    } finally {
      listener.close();
    }
  }

  async onDevice(): Promise<SsoResult> {
    const { issuer, url, flow, userCode, intervalMs } = await this.start('');
    this.terminal.writeError(
      `Log in with ${issuer} in any browser, and enter or confirm the code ${userCode}:\n  ${url}`,
    );
    return this.waitForPerson(async (signal) => {
      for (let waitMs = intervalMs, failures = 0; ; ) {
        await sleep(waitMs, undefined, { signal });
        try {
          const finished = await this.finish(flow, '', signal);
          if (!finished.pending) return { ...finished, issuer };
          if (finished.slowDown) waitMs += slowDownMs;
          failures = 0;
        } catch (error) {
          if (reasonOf(error) === 'SSO_REJECTED' || ++failures > toleratedFailures) throw error;
          // If the code was redeemed, the next poll fails for another reason, and this is the real one.
          if (!signal.aborted) this.terminal.writeError(`warning: ${errorMessage(error)}; retrying`);
        }
      }
    });
  }

  private async open(url: string): Promise<void> {
    if (!(await openBrowser(url, this.terminal.environment)))
      this.terminal.writeError('could not start a browser: open this URL manually, or set BROWSER');
  }

  /** Runs `wait` until the login expires, or Ctrl-C. */
  private async waitForPerson(wait: (signal: AbortSignal) => Promise<SsoResult>): Promise<SsoResult> {
    const ended = new AbortController();
    const end = (problem: string) => () => ended.abort(new CommandError(problem, CommandExit.DENIED));
    const timer = setTimeout(end('the login was not finished in time; start again'), limits.ssoFlowMs);
    this.terminal.interrupted().addEventListener('abort', end('the login was canceled'));
    try {
      return await wait(ended.signal);
    } catch (error) {
      throw ended.signal.reason ?? error;
    } finally {
      clearTimeout(timer);
    }
  }

  private async start(redirectUri: string): Promise<StartSsoResponse> {
    const { timeoutMs, options } = this;
    const procedure = { method: authService.startSso, convert: (response: StartSsoResponse) => response };
    const started = await this.connection.unary(procedure, { issuer: options.issuer, redirectUri }, { timeoutMs });
    // The system's URL opener also runs local files, and without TLS anyone on the path can forge this response.
    if (!/^https?:\/\/[!-~]+$/.test(started.url) || /\p{Cc}/u.test(started.issuer + started.userCode))
      throw new CommandError('the member returned an invalid login URL or code');
    return started;
  }

  private finish(flow: string, callback: string, signal: AbortSignal): Promise<FinishSsoResponse> {
    const { timeoutMs } = this;
    const convert = (response: FinishSsoResponse) => response;
    // A hedged request would redeem the code twice.
    const procedure = { method: authService.finishSso, convert, hedgeAfterMs: timeoutMs };
    return this.connection.unary(procedure, { flow, callback }, { timeoutMs, signal });
  }

  private get timeoutMs(): number {
    return this.connection.timeoutMs + issuerMs;
  }
}
