/** Authenticates callers by password, session, token, JWT or client certificate. */

import { timingSafeEqual } from 'node:crypto';
import { AssertionFailure } from '../../base/assert.js';
import { Serial } from '../../base/async/serial.js';
import { anonymousCredential } from '../../base/auth/anonymous-credential.js';
import { isJwt } from '../../base/auth/jwt.js';
import { isTokenSecret, tokenHash } from '../../base/auth/token-secret.js';
import { QuorateError } from '../../base/errors.js';
import { ANONYMOUS, type Principal, UNKNOWN_CALLER } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import type { AuthView } from '../../core/machine/views.js';
import { catchingUpError } from '../../replica/membership/recovery-watch.js';
import type { Replica } from '../../replica/types.js';
import { submitAsMember } from '../../replica/writes/submit.js';
import { Jwts, type KnownIssuers } from './jwts.js';
import type { Origin, VerifiedCredential } from './origin.js';
import { PasswordHasher } from './password-hasher.js';
import { type Attempt, type Claimant, Passwords } from './passwords.js';
import { newSigningKey, readSession, type Session, signSession } from './sessions.js';
import { ExpiredRuleError } from './workload.js';

export class Authenticator {
  readonly jwts: Jwts;
  private readonly passwords: Passwords;
  private readonly newPasswords = new Serial();
  /** The password changes of each user. Only the first of them is in `newPasswords`. */
  private readonly changesByUser = new Map<Principal, Serial>();

  constructor(
    private readonly replica: Pick<
      Replica,
      'bootstrapWait' | 'isEmpty' | 'machine' | 'readBarrier' | 'recency' | 'status' | 'submit'
    >,
    readonly hasher = new PasswordHasher(),
    keys?: Pick<KnownIssuers, 'refreshForUnknownKey'>,
  ) {
    this.jwts = new Jwts({
      trust: () => this.auth.trust,
      catchUp: () => this.catchUp(),
      refreshForUnknownKey: async (issuer) => keys?.refreshForUnknownKey(issuer),
    });
    this.passwords = new Passwords(
      { user: (name) => this.auth.users.get(name), catchUp: () => this.catchUp() },
      hasher,
    );
  }

  private get auth(): AuthView {
    return this.replica.machine.auth;
  }

  /**
   * Fast path: returns the principal last authenticated with this headers object, if nothing has changed since. The
   * gRPC server reuses one object for byte-identical headers.
   */
  cachedPrincipal({ verified }: Origin, headers: object, nowMs: number): Principal | undefined {
    const isValid = verified?.headers === headers && verified.revision === this.auth.revision;
    return isValid && verified.untilMs > nowMs ? verified.principal : undefined;
  }

  /**
   * @param credential `Basic …`, `Bearer …`, or a bare token, JWT or session; if undefined, the client certificate is used
   * @returns the principal, or a promise if a password or JWT must be verified (see Passwords.check and Jwts.check)
   */
  identify(origin: Origin, headers: object, credential: string | undefined): Principal | Promise<Session> {
    const { auth } = this;
    if (credential === undefined) {
      const name = origin.certificateName;
      const user = name === undefined ? undefined : auth.users.get(name);
      // A certificate would outlast the person's account at the issuer.
      return user && !user.sso ? user.id : ANONYMOUS;
    }
    if (credential === anonymousCredential) return ANONYMOUS;
    const { verified } = origin;
    if (verified && this.isStillValid(verified, credential)) {
      verified.headers = headers;
      verified.revision = auth.revision;
      return verified.principal;
    }
    // Clear the cached credential, or guesses on this connection could be compared against it without being throttled.
    origin.verified = undefined;
    const { revision } = auth;
    const remember = (session: Session): Session => {
      origin.verified = { credential, signingKey: auth.signingKey, headers, revision, ...session };
      return session;
    };
    const attempt = parseBasicAuth(credential, origin.address);
    const secret = secretIn(credential);
    const session = attempt ? this.knownTokenIn(attempt) : this.bearerOf(secret);
    if (session) return session.untilMs > wallNow() ? remember(session).principal : UNKNOWN_CALLER;
    if (this.isWorkloadJwt(secret)) return this.jwts.check(secret, origin.address).then(remember);
    if (!attempt || (!auth.enabled && !auth.users.get(attempt.name))) return UNKNOWN_CALLER;
    return this.checkPassword(attempt).then(remember);
  }

  /**
   * Verifies a password and returns a new session. A token or JWT in the password's place is returned as it is, so that
   * it keeps its own expiry and permissions.
   * @throws QuorateError see Passwords.check
   */
  async login(attempt: Attempt): Promise<Session & { readonly token: string }> {
    const session = await this.checkPassword(attempt).catch((thrown: unknown) => {
      // etcd's clients respond to INVALID_TOKEN by logging in again, without end.
      if (thrown instanceof ExpiredRuleError) throw new ExpiredRuleError(thrown.rule, 'LOGIN_FAILED');
      const isRejected = thrown instanceof QuorateError && thrown.reason === 'INVALID_TOKEN';
      throw isRejected ? new QuorateError('LOGIN_FAILED', thrown.message) : thrown;
    });
    if (session.workload || this.auth.holderOf(session.principal)?.token)
      return { ...session, token: attempt.password };
    return { ...session, token: signSession(session, await this.signingKey()) };
  }

  /** Returns the key that signs sessions, and creates it if necessary. */
  async signingKey(): Promise<string> {
    return this.auth.signingKey ?? this.makeSigningKey();
  }

  /** See Passwords.checkProof. */
  checkProof<T>(claimant: Claimant, verify: () => T | undefined): Promise<T> {
    return this.passwords.checkProof(claimant, verify);
  }

  /** Compares a new password with a stored hash. This is not a login, so it queues with the password changes. */
  isSamePassword(password: string, hash: string): Promise<boolean> {
    return this.newPasswords.run(() => this.hasher.verify(password, hash));
  }

  /**
   * Hashes new passwords one at a time, taking turns among users. Any user can change their own password, and this way
   * a login waits behind at most one such hash.
   * @throws QuorateError OVERLOADED
   */
  hashNewPassword(password: string, user = ANONYMOUS): Promise<string> {
    const own = this.changesByUser.get(user) ?? new Serial();
    if (own.size >= limits.waitingPasswords)
      throw new QuorateError('OVERLOADED', 'too many concurrent password changes');
    this.changesByUser.set(user, own);
    return own
      .run(() => this.newPasswords.run(() => this.hasher.hash(password)))
      .finally(() => own.size === 0 && this.changesByUser.delete(user));
  }

  /**
   * Waits briefly for this member to apply writes that another member has just acknowledged. A partitioned member times
   * out and uses its local state.
   * @throws QuorateError MEMBER_STARTING if the member lacks data or is still replaying the leader's log, and so would
   * reject valid credentials or report that authentication is disabled
   */
  catchUp(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.replica.readBarrier(performance.now() + limits.permissionsCatchUpMs, (error) =>
        error && (this.lacksData || this.isReplaying) ? reject(catchingUpError(this.replica.bootstrapWait)) : resolve(),
      );
    });
  }

  /** True if this member is empty or has lost data, so that it cannot know which users the cluster has. */
  get lacksData(): boolean {
    return this.replica.isEmpty === true || this.replica.status().recovering;
  }

  private get isReplaying(): boolean {
    const { recency } = this.replica;
    const { leader, leaderContactAgeMs, lag } = this.replica.status();
    // A member that was up to date and has fallen behind is cut off, and uses the permissions that it has.
    if (lag && recency.hasBeenFresh) return false;
    return recency.staleMs > 0 && leader !== undefined && leaderContactAgeMs < limits.staleAfterMs;
  }

  private isStillValid(proven: VerifiedCredential, credential: string): boolean {
    const { auth } = this;
    const now = wallNow();
    if (!isSameSecret(proven.credential, credential) || proven.signingKey !== auth.signingKey) return false;
    if (proven.workload && !proven.workload.isBoundTo(proven.principal, auth.trust)) return false;
    return proven.untilMs > now && auth.permissionsOf(proven.principal, now) !== undefined;
  }

  private bearerOf(secret: string): Session | undefined {
    const hash = tokenHash(secret);
    const token = this.auth.tokens.get(hash);
    if (token) return { principal: token.id, untilMs: token.expiresAtMs };
    return this.jwts.cached(hash) ?? readSession(secret, this.auth.signingKey);
  }

  /** Finds a valid token, or a JWT that was verified earlier, in the password's place. The user name is ignored. */
  private knownTokenIn({ password }: Attempt): Session | undefined {
    const session = resemblesToken(password) ? this.bearerOf(password) : undefined;
    return session && session.untilMs > wallNow() ? session : undefined;
  }

  /** In a cluster without issuers, text that looks like a JWT is an ordinary password. */
  private isWorkloadJwt(secret: string): boolean {
    return this.auth.issuers.size > 0 && isJwt(secret);
  }

  /** Tokens and JWTs cannot be guessed, so they are recognized before any hashing and throttling. */
  private async checkPassword(attempt: Attempt): Promise<Session> {
    const { password, address } = attempt;
    if (resemblesToken(password)) {
      // The token or the first issuer may have just been added on another member.
      if (!this.knownTokenIn(attempt) && !this.isWorkloadJwt(password)) await this.catchUp();
      const known = this.knownTokenIn(attempt);
      if (known) return known;
      if (this.isWorkloadJwt(password)) return this.jwts.check(password, address);
    }
    return sessionOf(await this.passwords.check(attempt));
  }

  /** Creates the session signing key. A cluster restored from a backup has none. */
  private async makeSigningKey(): Promise<string> {
    const change = { action: 'setSigningKey', signingKey: newSigningKey() } as const;
    const { error } = await submitAsMember(this.replica, { kind: 'changeAuth', change });
    const { signingKey } = this.auth;
    if (signingKey === undefined) throw error ?? new AssertionFailure('the signing key exists after it was set');
    return signingKey;
  }
}

export function resemblesToken(password: string): boolean {
  return isTokenSecret(password) || isJwt(password);
}

function sessionOf(principal: Principal): Session {
  return { principal, untilMs: wallNow() + limits.sessionMs };
}

/** Returns the password or the bearer token of a credential. */
export function secretIn(credential: string): string {
  return parseBasicAuth(credential, '')?.password ?? credential.replace(/^Bearer +/i, '');
}

/** Parses Basic credentials (RFC 7617). Returns undefined for any other scheme. */
export function parseBasicAuth(credential: string, address: string): Attempt | undefined {
  const encoded = /^Basic +(.*)/i.exec(credential)?.[1];
  if (encoded === undefined) return undefined;
  const [name = '', ...rest] = Buffer.from(encoded, 'base64').toString().split(':');
  return { name, password: rest.join(':'), address };
}

/**
 * Compares two credentials in constant time. Callers behind a proxy share a connection, so timing could reveal another
 * caller's cached credential.
 */
export function isSameSecret(a: string, b: string): boolean {
  const left = Buffer.from(a);
  const right = Buffer.from(b);
  return left.length === right.length && timingSafeEqual(left, right);
}
