import { createHmac, randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { QuorateError } from '../../base/errors.js';
import type { Principal } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { RecentMap } from '../../base/recent-map.js';
import type { User } from '../../core/model/users.js';
import { LoginThrottle } from './login-throttle.js';
import type { PasswordHasher } from './password-hasher.js';

export interface Attempt {
  readonly name: string;
  readonly password: string;
  readonly address: string;
}

export interface KnownUsers {
  /** As this member has it now. */
  user(name: string): User | undefined;
  /** Until this member has what was acknowledged before, or has tried for long enough. */
  catchUp(): Promise<void>;
}

/** So long a caller is held who has to wait, before it is told so: one that asks again at once does that slowly. */
const holdMs = 1_000;

/** Tells right passwords from wrong ones, and hashes as few as it can. */
export class Passwords {
  private readonly throttle = new LoginThrottle();
  /** Keyed hashes of those that were right: some clients send theirs with every call. */
  private readonly proven = new RecentMap<string, { readonly id: Principal; readonly untilMs: number }>(limits.users);
  private readonly secret = randomBytes(32);
  private last: Promise<unknown> = Promise.resolve();
  /** Names, in the order of their turns. */
  private readonly waiting: string[] = [];

  constructor(
    private readonly users: KnownUsers,
    private readonly hasher: PasswordHasher,
  ) {}

  /** @throws QuorateError LOGIN_FAILED, LOGIN_DELAYED, OVERLOADED */
  async check(attempt: Attempt): Promise<Principal> {
    if (attempt.name.length > limits.labelLength || attempt.password.length > limits.passwordLength) throw wrong;
    const waitMs = this.waitMs(attempt);
    if (waitMs > 0) await pause(Math.min(waitMs + 1, holdMs), undefined, { ref: false });
    const known = this.withoutHashing(attempt);
    const { name } = attempt;
    // It must not overtake guesses that are not counted yet, or a thousand could be tried at once.
    if (known !== undefined && !this.waiting.includes(name)) return this.letIn(attempt, known);
    if (this.waiting.length >= limits.waitingLogins) {
      // That it is not remembered tells as much as a hash would.
      if (!this.waiting.includes(name)) this.throttle.onWrong(attempt.address, name, performance.now());
      throw new QuorateError('OVERLOADED', 'too many callers log in at once');
    }
    this.waiting.push(name);
    // Who waits behind the same password, or behind the fifth wrong one, needs no hash.
    const checked = Promise.all([this.last, this.users.catchUp()]).then(
      () => this.withoutHashing(attempt) ?? this.byHashing(attempt),
    );
    const leave = (): unknown => this.waiting.shift();
    this.last = checked.then(leave, leave);
    return this.letIn(attempt, await checked);
  }

  private letIn({ address, name }: Attempt, principal: Principal): Principal {
    this.throttle.onRight(address, name);
    return principal;
  }

  private waitMs({ address, name }: Attempt): number {
    return Math.ceil(this.throttle.waitMs(address, name, performance.now()));
  }

  private withoutHashing(attempt: Attempt): Principal | undefined {
    const waitMs = this.waitMs(attempt);
    if (waitMs > 0) throw delayed(Math.ceil(waitMs / 1_000));
    const proof = this.proven.get(this.proofOf(attempt));
    if (!proof || proof.untilMs < performance.now() || proof.id !== this.users.user(attempt.name)?.password?.id)
      return undefined;
    return proof.id;
  }

  private async byHashing(attempt: Attempt): Promise<Principal> {
    const { name, address } = attempt;
    const stored = this.users.user(name)?.password;
    if (!(await this.hasher.verify(attempt.password, stored?.hash)) || !stored) {
      this.throttle.onWrong(address, name, performance.now());
      throw wrong;
    }
    this.proven.set(this.proofOf(attempt), { id: stored.id, untilMs: performance.now() + limits.sessionMs });
    return stored.id;
  }

  private proofOf({ name, password }: Attempt): string {
    return createHmac('sha256', this.secret)
      .update(JSON.stringify([name, password]))
      .digest('base64');
  }
}

const wrong = new QuorateError('LOGIN_FAILED', 'the name or the password is wrong');

/** By seconds. Made once: to make an error costs more than all else of a refusal. */
const delays: QuorateError[] = [];

function delayed(seconds: number): QuorateError {
  delays[seconds] ??= new QuorateError('LOGIN_DELAYED', `too many wrong passwords: try again in ${seconds} s`, {
    retryAfterMs: String(seconds * 1_000),
  });
  return delays[seconds];
}
