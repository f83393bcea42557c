/** A user's call as the checkers see it, and the policies that it is checked against. */
import { present } from '../../../src/base/assert.js';
import type { LeaseId } from '../../../src/base/ids.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { type Credential, type Identity, needOfKey, Policy, stranger } from './policy.js';
import type { Port } from './port.js';

/** The permissions that a call or write needs, in the text form of policy.ts. */
export interface Requirement {
  readonly needs: readonly string[];
  /** The caller must also be allowed to write every key attached to this lease. */
  readonly lease?: LeaseId | undefined;
}

export function needsOf({ needs, lease }: Requirement, machine: StateMachine): readonly string[] {
  const keys = (lease && machine.lease(lease)?.keys) || [];
  return [...needs, ...keys.map((key) => needOfKey('write', key))];
}

/** The history of policies, in log order. */
export class Policies {
  private all = [{ index: 0, policy: new Policy() }];

  get newest(): Policy {
    return this.last.policy;
  }

  /** The index of the entry that created the newest policy. */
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

  /** Returns the policy in effect after the given entry. */
  at(index: number): Policy {
    return this.all.findLast((each) => each.index <= index)?.policy ?? this.newest;
  }

  between(from: number, to: number): Policy[] {
    return [this.at(from), ...this.all.filter(({ index }) => index > from && index <= to).map(({ policy }) => policy)];
  }
}

export class TrackedCall {
  /** The start time, on the member's clock. */
  readonly begunAt: number;
  /** The last entry that had changed permissions on any member when the call started. */
  readonly floor: number;
  /** Whether one of the call's writes was correctly denied when it was applied. */
  refusedInLog = false;
  private readonly from: number;
  /** The member had identified the caller by this entry at the latest. */
  private admittedBy: number | undefined;

  constructor(
    private readonly policies: Policies,
    readonly port: Port,
    readonly name: string,
    readonly credential: Credential,
    readonly demand: Requirement,
  ) {
    this.begunAt = port.member.clock.now();
    this.floor = policies.changedAt;
    this.from = this.index;
  }

  /** The member's applied index. */
  get index(): number {
    return this.port.replica.machine.appliedIndex;
  }

  /** The policy in effect on the member. */
  get policy(): Policy {
    return this.policies.at(this.index);
  }

  /** Whether the member's policy differs from the newest one at the start of the call. */
  get sawChange(): boolean {
    return this.policy !== this.policies.at(this.floor);
  }

  /**
   * The identities that the member may have resolved the caller to. There are several only if it changed during the
   * call.
   */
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
