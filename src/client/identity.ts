/** What a client shows with its calls, and how it comes by something new when that is refused. */

import { isDenial, QuorateError } from '../base/errors.js';
import { limits } from '../base/limits.js';
import type { Log } from '../base/log.js';
import type { SentMetadata } from '../net/grpc/call-headers.js';
import { type Credentials, credentialVariables, Secret } from './credentials.js';
import type { Endpoint } from './endpoint.js';
import { type Failure, messageOf } from './errors.js';
import { opaque } from './opaque.js';

/** Gives a session. @param only ask this endpoint alone, once */
export type Login = (user: string, password: string, only: Endpoint | undefined) => Promise<string>;

export const nameless: SentMetadata = {};

/** A wrong password is tried again, since its user may be made later; but after a wait that doubles. */
const firstWaitMs = 5_000;
const longestWaitMs = 300_000;

export class Identity {
  /** Never changed, only replaced: so a call knows whether what it has shown is still the newest. */
  metadata = nameless;
  private readonly user: string | undefined;
  private readonly secret: Secret | undefined;
  /** Milliseconds since 1970. While users are off no denial tells that a session has ended, and the client would count as nameless. */
  private loginAt = 0;
  /** Under way. A call for one member logs in there, so that it tells of that member and of no other. */
  private readonly logins = new Map<Endpoint | undefined, Promise<Failure | undefined>>();
  private barred: { readonly failure: Failure; readonly until: number } | undefined;
  private waitMs = firstWaitMs;

  /** @throws QuorateError INVALID_FIELD */
  constructor(
    credentials: Credentials,
    private readonly login: Login,
    private readonly log: Log,
  ) {
    this.user = credentials.user;
    this.secret = Secret.of(credentials);
    if (this.user !== undefined && !this.secret) {
      const ways = `password, passwordFile, ${credentialVariables.password} or ${credentialVariables.passwordFile}`;
      throw new QuorateError('INVALID_FIELD', `a user needs a password: give ${ways}`);
    }
    if (this.secret && this.user === undefined) this.metadata = bearer(this.secret.reveal());
  }

  get hasSecret(): boolean {
    return this.secret !== undefined;
  }

  /** What a call must wait for before it is sent: a login, and why that failed. Undefined: nothing. */
  pending(only?: Endpoint): Promise<Failure | undefined> | undefined {
    const { user, secret } = this;
    if (user === undefined || !secret || Date.now() < this.loginAt) return undefined;
    const begun = this.logins.get(only);
    if (begun !== undefined) return begun;
    if (this.reload()) this.barred = undefined;
    if (this.barred && performance.now() < this.barred.until) return Promise.resolve(this.barred.failure);
    const login = this.login(user, secret.reveal(), only)
      .then(
        (session) => this.show(bearer(session)),
        (error: QuorateError) => this.onLoginFailed(error),
      )
      .finally(() => this.logins.delete(only));
    this.logins.set(only, login);
    return login;
  }

  /** Whether a call that was denied may fare better once more, after pending(). */
  renew({ reason }: QuorateError, shown: SentMetadata): boolean {
    if (!this.secret || reason === 'LOGIN_FAILED' || reason === 'LOGIN_DELAYED') return false;
    if (this.user === undefined) {
      if (shown === this.metadata && this.reload()) this.metadata = bearer(this.secret.reveal());
      return shown !== this.metadata;
    }
    if (reason === 'PERMISSION_DENIED' && shown !== nameless) return false;
    if (shown === this.metadata) this.loginAt = 0;
    return true;
  }

  private show(metadata: SentMetadata): undefined {
    this.metadata = metadata;
    this.loginAt = Date.now() + 0.99 * limits.sessionMs;
    this.barred = undefined;
    this.waitMs = firstWaitMs;
    return undefined;
  }

  private onLoginFailed(error: QuorateError): Failure | undefined {
    if (error.reason === 'USERS_OFF' || error.reason === 'UNIMPLEMENTED') return this.show(nameless);
    if (error.reason === 'LOGIN_DELAYED') {
      const retryAfterMs = Math.min(Number(error.metadata.retryAfterMs) || firstWaitMs, longestWaitMs);
      return this.bar({ error, retry: 'later', retryAfterMs }, retryAfterMs);
    }
    if (!isDenial(error.reason)) return { error, retry: passes(error) ? 'later' : 'never' };
    const { waitMs } = this;
    this.waitMs = Math.min(2 * waitMs, longestWaitMs);
    return this.bar({ error, retry: 'never' }, waitMs);
  }

  private bar(failure: Failure, ms: number): Failure {
    this.barred = { failure, until: performance.now() + ms };
    return failure;
  }

  /** A file that is being replaced may be missing or empty for a moment. */
  private reload(): boolean {
    try {
      return this.secret?.reload() ?? false;
    } catch (error) {
      this.log.warn({ error: messageOf(error) }, 'the password or token stays as it was');
      return false;
    }
  }
}

/** A port that wants TLS says so with UNAUTHENTICATED and no reason. */
function passes({ reason, metadata }: QuorateError): boolean {
  return reason !== 'REQUEST_TOO_LARGE' && metadata.code !== 'UNAUTHENTICATED';
}

function bearer(secret: string): SentMetadata {
  return opaque({ authorization: `Bearer ${secret}` });
}
