/** A call of a user as the checkers know it, and the policies that it is judged by. */
import { present } from '../../../src/base/assert.js';
import type { LeaseId } from '../../../src/base/ids.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { type Credential, type Identity, needOfKey, Policy, stranger } from './policy.js';
import type { Port } from './port.js';

/** What a call or a write takes, in the words of policy.ts. */
export interface Demand {
  readonly needs: readonly string[];
  /** Its caller must be allowed to write all that hangs on this one, too. */
  readonly lease?: LeaseId | undefined;
}

export function needsOf({ needs, lease }: Demand, machine: StateMachine): readonly string[] {
  const keys = (lease && machine.lease(lease)?.keys) || [];
  return [...needs, ...keys.map((key) => needOfKey('write', key))];
}

/** All that there were, in the order of the log. */
export class Policies {
  private all = [{ index: 0, policy: new Policy() }];

  get newest(): Policy {
    return this.last.policy;
  }

  /** Of the entry that made the newest. */
  get changedAt(): number {
    return this.last.index;
  }

  private get last(): { readonly index: number; readonly policy: Policy } {
    return present(this.all.at(-1), 'the first policy stays');
  }

  add(index: number, policy: Policy): void {
    this.all.push({ index, policy });
  }

  forgetAfter(index: number): void {
    this.all = this.all.filter((each) => each.index <= index);
  }

  /** After that entry. */
  at(index: number): Policy {
    return this.all.findLast((each) => each.index <= index)?.policy ?? this.newest;
  }

  between(from: number, to: number): Policy[] {
    return [this.at(from), ...this.all.filter(({ index }) => index > from && index <= to).map(({ policy }) => policy)];
  }
}

export class Visit {
  /** By its member's clock. */
  readonly begunAt: number;
  /** The last entry that had changed rights, anywhere, when it began. */
  readonly floor: number;
  /** One of its writes was refused when it was applied, and rightly. */
  refusedInLog = false;
  private readonly from: number;
  /** Its member has made up its mind who calls by this entry at the latest. */
  private admittedBy: number | undefined;

  constructor(
    private readonly policies: Policies,
    readonly port: Port,
    readonly name: string,
    readonly credential: Credential,
    readonly demand: Demand,
  ) {
    this.begunAt = port.member.clock.now();
    this.floor = policies.changedAt;
    this.from = this.index;
  }

  /** What its member has applied. */
  get index(): number {
    return this.port.replica.machine.appliedIndex;
  }

  /** What its member goes by. */
  get policy(): Policy {
    return this.policies.at(this.index);
  }

  /** Its member goes by other rights than were the newest when it began. */
  get sawChange(): boolean {
    return this.policy !== this.policies.at(this.floor);
  }

  /** Whom its member can have taken the caller for: one, unless that changed while the call waited. */
  get identities(): Identity[] {
    const found = this.policies.between(this.from, this.admittedBy ?? this.index).flatMap((policy) => {
      const identity = policy.identify(this.credential);
      return policy.hasEnded(identity, this.port.member.latestWallMs) ? [identity, stranger] : [identity];
    });
    return [...new Set(found)];
  }

  get words(): string {
    const who = this.identities.map((identity) => identity.slice(0, 12)).join(' or ');
    return `${this.name} of ${who} (${this.credential.kind}) at member ${this.port.member.id}`;
  }

  onAnswered(): void {
    this.admittedBy ??= this.index;
  }
}
