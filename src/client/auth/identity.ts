/** Provides the credentials for each request, and renews them when they are rejected. */

import { ExponentialDelay } from '../../base/async/backoff.js';
import { isDenial, QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { errorMessage } from '../../base/thrown.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import type { Endpoint } from '../connection/endpoint.js';
import { opaque } from '../connection/opaque.js';
import type { Failure } from '../errors.js';
import { warn } from '../warnings.js';
import { type Credentials, credentialVariables, Secret } from './credentials.js';

/**
 * Logs in and returns a session.
 * @param only Sends the request only to this endpoint, without retries.
 */
export type Login = (user: string, password: string, only: Endpoint | undefined) => Promise<string>;

export const anonymousMetadata: SentMetadata = {};

/** Failed logins are retried with exponential backoff, because the user may be created later. */
const firstWaitMs = 5_000;
const maxWaitMs = 300_000;

export class Identity {
  /**
   * The current credentials. The object is replaced, never mutated, so a call can tell whether it used the latest ones.
   */
  metadata = anonymousMetadata;
  private readonly user: string | undefined;
  private readonly secret: Secret | undefined;
  /**
   * When to log in again, in Unix milliseconds. While authentication is disabled, an expired session causes no error
   * and the client would silently become anonymous.
   */
  private loginAt = 0;
  /** The logins in flight. A request for one specific member logs in at that member, so that any error describes it. */
  private readonly logins = new Map<Endpoint | undefined, Promise<Failure | undefined>>();
  private blocked: { readonly failure: Failure; readonly until: number } | undefined;
  private readonly retryDelay = new ExponentialDelay(firstWaitMs, maxWaitMs);

  /** @throws QuorateError INVALID_FIELD */
  constructor(
    credentials: Credentials,
    private readonly login: Login,
    private readonly log: Log,
  ) {
    this.user = credentials.user;
    this.secret = Secret.of(credentials);
    if (this.user !== undefined && !this.secret) {
      const sources = `password, passwordFile, ${credentialVariables.password} or ${credentialVariables.passwordFile}`;
      throw new QuorateError('INVALID_FIELD', `a user requires a password: set ${sources}`);
    }
    if (this.secret && this.user === undefined) this.metadata = bearer(this.secret.reveal());
  }

  get hasSecret(): boolean {
    return this.secret !== undefined;
  }

  /**
   * Returns the login that a request must wait for, or undefined if none is needed. The promise resolves with the
   * failure, if any.
   */
  pending(only?: Endpoint): Promise<Failure | undefined> | undefined {
    const { user, secret } = this;
    if (user === undefined && secret?.isStale) this.reloadToken(secret);
    if (user === undefined || !secret || Date.now() < this.loginAt) return undefined;
    const inFlight = this.logins.get(only);
    if (inFlight !== undefined) return inFlight;
    if (this.reload()) this.blocked = undefined;
    if (this.blocked && performance.now() < this.blocked.until) return Promise.resolve(this.blocked.failure);
    const login = this.login(user, secret.reveal(), only)
      .then(
        (session) => this.useMetadata(bearer(session)),
        (error: QuorateError) => this.onLoginFailed(error),
      )
      .finally(() => this.logins.delete(only));
    this.logins.set(only, login);
    return login;
  }

  /** Renews the credentials after an access error. Returns true if the request should be retried after pending(). */
  renew({ reason }: QuorateError, sent: SentMetadata): boolean {
    if (!this.secret || reason === 'LOGIN_FAILED' || reason === 'LOGIN_DELAYED') return false;
    if (this.user === undefined) {
      if (sent === this.metadata) this.reloadToken(this.secret);
      return sent !== this.metadata;
    }
    if (reason === 'PERMISSION_DENIED' && sent !== anonymousMetadata) return false;
    if (sent === this.metadata) this.loginAt = 0;
    return true;
  }

  /** True if the token is a JWT whose file should be replaced any moment. */
  get awaitsRotation(): boolean {
    return this.user === undefined && this.secret?.awaitsRotation === true;
  }

  /** Sends this token from now on, until the token file changes. */
  useToken(token: string): void {
    this.metadata = bearer(token);
  }

  private reloadToken(secret: Secret): void {
    if (this.reload()) this.metadata = bearer(secret.reveal());
  }

  private useMetadata(metadata: SentMetadata): undefined {
    this.metadata = metadata;
    this.loginAt = Date.now() + 0.99 * limits.sessionMs;
    this.blocked = undefined;
    this.retryDelay.reset();
    return undefined;
  }

  private onLoginFailed(error: QuorateError): Failure | undefined {
    if (error.reason === 'USERS_OFF') return this.useMetadata(anonymousMetadata);
    if (error.reason === 'LOGIN_DELAYED') {
      const retryAfterMs = Math.min(Number(error.metadata.retryAfterMs) || firstWaitMs, maxWaitMs);
      return this.block({ error, retry: 'later', retryAfterMs }, retryAfterMs);
    }
    if (!isDenial(error.reason)) return { error, retry: isTransient(error) ? 'later' : 'never' };
    return this.block({ error, retry: 'never' }, this.retryDelay.next());
  }

  private block(failure: Failure, ms: number): Failure {
    this.blocked = { failure, until: performance.now() + ms };
    return failure;
  }

  /**
   * Rereads the credentials file. Errors only cause a warning, because a file that is being replaced may briefly be missing
   * or empty.
   */
  private reload(): boolean {
    try {
      return this.secret?.reload() ?? false;
    } catch (error) {
      warn(this.log, {
        code: 'QUORATE_CREDENTIALS',
        message: 'cannot reload the credentials file; keeping the current password or token',
        fields: { error: errorMessage(error) },
      });
      return false;
    }
  }
}

/** Returns true if a login error may be transient. */
function isTransient({ reason }: QuorateError): boolean {
  return reason !== 'REQUEST_TOO_LARGE' && reason !== 'CONNECTION_REJECTED';
}

function bearer(secret: string): SentMetadata {
  return opaque({ authorization: `Bearer ${secret}` });
}
