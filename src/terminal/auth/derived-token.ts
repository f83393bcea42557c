/** Keeps an ordinary token alive with a rotating JWT, for a program that reads its credential only once. */
import { setTimeout as sleep } from 'node:timers/promises';
import { newTokenSecret } from '../../base/auth/token-secret.js';
import { limits } from '../../base/limits.js';
import { errorMessage } from '../../base/thrown.js';
import { type Credentials, Secret } from '../../client/auth/credentials.js';
import type { CallOptions, QuorateClient, TokenInfo } from '../../client/index.js';

const pollMs = 1_000;
const retryMs = 3_000;
const extendEveryMs = limits.derivedTokenMs / 12;

/** Returns the JWT among the credentials, if there is one. */
export function jwtOf({ token, tokenFile }: Credentials): Secret | undefined {
  const secret = Secret.of({ token, tokenFile });
  return secret?.expiresAtMs === undefined ? undefined : secret;
}

export class DerivedToken {
  private dueAt = 0;

  /**
   * @param client authenticates with the JWT
   * @param secret stays the same, even if the token expires during an outage and is created again
   */
  constructor(
    private readonly client: QuorateClient,
    private readonly jwt: Secret,
    readonly secret = newTokenSecret(),
  ) {}

  /** Creates or extends the token. */
  async exchange(options?: CallOptions): Promise<TokenInfo> {
    const token = await this.client.auth.exchangeJwt({ ...options, secret: this.secret });
    this.dueAt = performance.now() + extendEveryMs;
    return token;
  }

  /** Extends the token every few minutes, and whenever the JWT is replaced, until the signal aborts. Never rejects. */
  async keep(signal: AbortSignal, onTrouble: (message: string) => void): Promise<void> {
    let reported = '';
    while (!signal.aborted) {
      try {
        if (this.isReplaced() || performance.now() >= this.dueAt) {
          await this.exchange({ signal });
          reported = '';
        }
      } catch (error) {
        this.dueAt = performance.now() + retryMs;
        const message = `cannot exchange the JWT for a token; retrying: ${errorMessage(error)}`;
        if (!signal.aborted && message !== reported) onTrouble(message);
        reported = message;
      }
      await sleep(pollMs, undefined, { signal }).catch(() => {});
    }
  }

  private isReplaced(): boolean {
    try {
      return this.jwt.reload();
    } catch {
      // A file that is being replaced may briefly be missing or empty.
      return false;
    }
  }
}
