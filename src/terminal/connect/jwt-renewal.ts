/**
 * Lets a command outlive its JWT. Shortly before the expiry, it takes a new JWT from the token file or from GitHub Actions.
 * If neither has one, it exchanges the JWT for a token, which lasts an hour. A short command does none of this.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { decodeJwt } from '../../base/auth/jwt.js';
import { limits } from '../../base/limits.js';
import { errorMessage } from '../../base/thrown.js';
import { AuthClient } from '../../client/auth/auth.js';
import type { Secret } from '../../client/auth/credentials.js';
import { type Closable, Connection } from '../../client/connection/connection.js';
import type { ConnectOptions } from '../../client/options.js';
import { jwtOf } from '../auth/derived-token.js';
import { escapeControls } from '../output/table.js';
import type { Terminal } from '../terminal.js';
import { requestJobJwt } from './github-actions.js';
import { lightTransport } from './light-transport.js';

export type RenewalHost = Pick<Terminal, 'environment' | 'writeError'>;

/** Kubernetes has replaced a token file by then. */
const renewBeforeMs = 60_000;
const minWaitMs = 1_000;
const retryMs = 5_000;
const maxWaitMs = 60_000;
/** A token file that has changed within this time is being rotated, so its JWT needs no substitute. */
const rotationMs = 3_000;

/** A command may open more connections after its JWT has expired, so all that use one JWT share its renewal. */
const renewals = new Map<string, JwtRenewal>();

export class JwtRenewal {
  private readonly listeners = new Set<(token: string) => void>();
  private readonly stopped = new AbortController();
  private jwt: string;
  /** The credential that has replaced the original one. */
  private replacement: string | undefined;
  /** The latest JWT that has been exchanged for a token. */
  private exchanged: string | undefined;
  private hasWarned = false;
  private readAt = performance.now();

  /**
   * Calls `onToken` with each credential that replaces the JWT in the options, until the result is closed. Returns
   * undefined if they have no JWT.
   */
  static follow(
    options: ConnectOptions,
    onToken: (token: string) => void,
    host: RenewalHost = { environment: process.env, writeError: (line) => process.stderr.write(`${line}\n`) },
  ): Closable | undefined {
    const key = options.tokenFile ?? options.token;
    if (!key || options.anonymous) return undefined;
    const jwt = renewals.has(key) ? undefined : jwtOf(options);
    const renewal = jwt ? new JwtRenewal(jwt, options, host) : renewals.get(key);
    if (!renewal) return undefined;
    renewals.set(key, renewal);
    renewal.listeners.add(onToken);
    if (renewal.replacement) onToken(renewal.replacement);
    return {
      close() {
        if (!renewal.listeners.delete(onToken) || renewal.listeners.size > 0) return;
        renewal.stopped.abort();
        renewals.delete(key);
      },
    };
  }

  private constructor(
    private readonly source: Secret,
    private readonly options: ConnectOptions,
    private readonly host: RenewalHost,
  ) {
    this.jwt = source.reveal();
    void this.run();
  }

  private get remainingMs(): number {
    return Number(decodeJwt(this.jwt)?.claims.exp ?? Infinity) * 1_000 - Date.now();
  }

  private async run(): Promise<void> {
    const { signal } = this.stopped;
    for (let atLeastMs = minWaitMs; ; ) {
      const waitMs = Math.max(atLeastMs, Math.min(this.remainingMs - renewBeforeMs, maxWaitMs));
      await sleep(waitMs, undefined, { signal, ref: false }).catch(() => {});
      if (signal.aborted) return;
      this.rereadFile();
      if (this.remainingMs > renewBeforeMs) continue;
      const isRotating = this.options.tokenFile !== undefined && performance.now() - this.readAt < rotationMs;
      const isRenewed = isRotating || (await this.attempt(() => this.requestJwt()));
      if (!isRenewed) await this.attempt(() => this.exchange());
      atLeastMs = isRenewed ? minWaitMs : retryMs;
    }
  }

  private rereadFile(): void {
    try {
      if (this.source.reload()) this.useJwt(this.source.reveal());
    } catch {
      // A file that is being replaced may briefly be missing or empty.
    }
  }

  private async requestJwt(): Promise<boolean> {
    const jwt = await requestJobJwt(this.jwt, this.host.environment, this.stopped.signal);
    if (jwt) this.useJwt(jwt);
    return jwt !== undefined;
  }

  private async exchange(): Promise<boolean> {
    const { jwt } = this;
    if (this.exchanged === jwt || this.remainingMs + limits.jwtClockSkewMs <= 0) return false;
    const { endpoints, tls } = this.options;
    const connection = new Connection({ endpoints, tls, token: jwt, consumer: false }, lightTransport);
    try {
      const { secret } = await new AuthClient(connection).exchangeJwt({ signal: this.stopped.signal });
      this.exchanged = jwt;
      this.use(secret);
      return true;
    } finally {
      await connection.close();
    }
  }

  /** Reports only the first failure, because the attempts repeat. */
  private async attempt(step: () => Promise<boolean>): Promise<boolean> {
    try {
      return await step();
    } catch (error) {
      if (!this.hasWarned && !this.stopped.signal.aborted)
        this.host.writeError(escapeControls(`warning: cannot renew the JWT; retrying: ${errorMessage(error)}`));
      this.hasWarned = true;
      return false;
    }
  }

  private useJwt(jwt: string): void {
    this.jwt = jwt;
    this.readAt = performance.now();
    this.use(jwt);
  }

  private use(token: string): void {
    this.replacement = token;
    for (const listener of this.listeners) listener(token);
  }
}
