import { createHmac, randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { RecentMap } from '../../base/collections/recent-map.js';
import { QuorateError } from '../../base/errors.js';
import type { Principal } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { User } from '../../core/model/users.js';
import { LoginThrottle } from './login-throttle.js';
import type { PasswordHasher } from './password-hasher.js';

export interface Claimant {
  readonly name: string;
  readonly address: string;
}

export interface Attempt extends Claimant {
  readonly password: string;
}

export interface KnownUsers {
  /** Looks up a user in this member's local state. */
  user(name: string): User | undefined;
  /** Resolves once this member has applied all previously acknowledged writes, or after a timeout. */
  catchUp(): Promise<void>;
}

/** A throttled caller gets its error only after this delay, which slows down clients that retry immediately. */
const holdMs = 1_000;
/** A wrong password that is repeated more often than this gets its error after the same delay. */
const promptRepeats = 5;

/** A wrong password for a user name. */
interface WrongPassword {
  /** The user's password at the time, or undefined if there was none. */
  readonly comparedWith: Principal | undefined;
  repeats: number;
}

/** Verifies passwords while computing as few scrypt hashes as possible. */
export class Passwords {
  private readonly throttle = new LoginThrottle();
  /** HMACs of recently verified passwords. Some clients send their password with every request. */
  private readonly verified = new RecentMap<string, { readonly id: Principal; readonly untilMs: number }>(limits.users);
  /**
   * HMACs of recent wrong passwords. Repeating one is not a guess, so it is neither hashed nor counted again, and a
   * program with an outdated password locks nobody out.
   */
  private readonly wrong = new RecentMap<string, WrongPassword>(limits.users);
  private readonly secret = randomBytes(32);
  private last: Promise<unknown> = Promise.resolve();
  /** User names of the queued attempts, in order. */
  private readonly waiting: string[] = [];

  constructor(
    private readonly users: KnownUsers,
    private readonly hasher: PasswordHasher,
  ) {}

  /** @throws QuorateError LOGIN_FAILED, LOGIN_DELAYED, OVERLOADED */
  async check(attempt: Attempt): Promise<Principal> {
    if (attempt.name.length > limits.labelLength || attempt.password.length > limits.passwordLength) throw loginFailed;
    if (this.waitMs(attempt) > 0) await this.hold(attempt);
    const known = this.checkCached(attempt);
    const { name } = attempt;
    // Accept a cached password immediately only if no attempt for this user is queued. Queued guesses are not counted
    // as failures yet, so an attacker could otherwise test a thousand at once against the cache.
    if (known !== undefined && !this.waiting.includes(name)) return this.accept(attempt, known);
    if (this.waiting.length >= limits.waitingLogins) {
      // Count a failed login even though the queue is full. The correct password would have been accepted from the
      // cache, so this rejection reveals that the guess is wrong.
      if (!this.waiting.includes(name)) this.throttle.onFailure(attempt.address, name, performance.now());
      throw new QuorateError('OVERLOADED', 'too many concurrent logins');
    }
    this.waiting.push(name);
    // Check the cache and the throttle again when the attempt's turn comes. An earlier attempt may have verified the
    // same password or triggered throttling, and then no hash is needed.
    const checked = Promise.all([this.last, this.users.catchUp()]).then(
      () => this.checkCached(attempt) ?? this.checkByHashing(attempt),
    );
    const leave = (): unknown => this.waiting.shift();
    this.last = checked.then(leave, leave);
    const result = await checked;
    if (typeof result !== 'object') return this.accept(attempt, result);
    // Wait outside the queue, so that other logins do not wait too.
    if (result.repeats++ > promptRepeats) await sleep(holdMs, undefined, { ref: false });
    throw loginFailed;
  }

  /**
   * Checks a challenge-response login, which counts toward the same throttling as a password.
   * @param verify returns undefined if the proof is wrong
   * @throws QuorateError LOGIN_FAILED, LOGIN_DELAYED
   */
  async checkProof<T>(claimant: Claimant, verify: () => T | undefined): Promise<T> {
    if (claimant.name.length > limits.labelLength) throw loginFailed;
    if (this.waitMs(claimant) > 0) await this.hold(claimant);
    await this.users.catchUp();
    this.checkThrottle(claimant);
    const verified = verify();
    if (verified !== undefined) return this.accept(claimant, verified);
    this.throttle.onFailure(claimant.address, claimant.name, performance.now());
    throw loginFailed;
  }

  private accept<T>({ address, name }: Claimant, verified: T): T {
    this.throttle.onSuccess(address, name);
    return verified;
  }

  private hold(claimant: Claimant): Promise<void> {
    return sleep(Math.min(this.waitMs(claimant) + 1, holdMs), undefined, { ref: false });
  }

  private checkThrottle(claimant: Claimant): void {
    const waitMs = this.waitMs(claimant);
    if (waitMs > 0) throw delayed(Math.ceil(waitMs / 1_000));
  }

  private waitMs({ address, name }: Claimant): number {
    return Math.ceil(this.throttle.waitMs(address, name, performance.now()));
  }

  private checkCached(attempt: Attempt): Principal | undefined {
    this.checkThrottle(attempt);
    const proof = this.verified.get(this.cacheKeyOf(attempt));
    if (!proof || proof.untilMs < performance.now() || proof.id !== this.users.user(attempt.name)?.password?.id)
      return undefined;
    return proof.id;
  }

  private async checkByHashing(attempt: Attempt): Promise<Principal | WrongPassword> {
    const { name, address } = attempt;
    const key = this.cacheKeyOf(attempt);
    const stored = this.users.user(name)?.password;
    let wrong = this.wrong.get(key);
    if (!wrong || wrong.comparedWith !== stored?.id) {
      if ((await this.hasher.verify(attempt.password, stored?.hash)) && stored) {
        this.verified.set(key, { id: stored.id, untilMs: performance.now() + limits.sessionMs });
        return stored.id;
      }
      this.throttle.onFailure(address, name, performance.now());
      wrong = { comparedWith: stored?.id, repeats: 0 };
    }
    this.wrong.set(key, wrong);
    return wrong;
  }

  private cacheKeyOf({ name, password }: Attempt): string {
    return createHmac('sha256', this.secret)
      .update(JSON.stringify([name, password]))
      .digest('base64');
  }
}

const loginFailed = new QuorateError('LOGIN_FAILED', 'invalid user name or password');

/** Errors cached by delay in seconds. Creating an Error costs more than the rest of a rejection. */
const delays: QuorateError[] = [];

function delayed(seconds: number): QuorateError {
  // `quorate import etcd` matches on the start of this message.
  delays[seconds] ??= new QuorateError('LOGIN_DELAYED', `too many wrong passwords: try again in ${seconds} s`, {
    retryAfterMs: String(seconds * 1_000),
  });
  return delays[seconds];
}
