/** The authentication workload: administrators change permissions while callers write, read and watch on any member. */
import type { MemberReplica } from '../../../src/replica/replica.js';
import { Disclosures } from '../checkers/disclosures.js';
import { Permissions } from '../checkers/permissions.js';
import type { SimMember } from '../members.js';
import type { World } from '../world.js';
import { Administration, root } from './administration.js';
import { Caller, type Checkers } from './caller.js';
import { Dice } from './dice.js';
import type { Credential } from './policy.js';
import { Port } from './port.js';
import { read, watch } from './reads.js';
import { Policies } from './tracked-call.js';
import { Writes } from './writes.js';

/** Counts of the decisions that the checkers have verified. */
export type Judged = Pick<Permissions, 'allowed' | 'refused' | 'repeats'> &
  Pick<Disclosures, 'shown' | 'denied' | 'endedStreams'>;

const setUpMs = 80;
const sharedLeaseMs = 400;

export class Population implements Checkers {
  active = true;
  readonly policies = new Policies();
  readonly permissions: Permissions;
  readonly disclosures: Disclosures;
  private readonly dice: Dice;
  private readonly administration: Administration;
  private readonly writes: Writes;
  private readonly ports = new WeakMap<MemberReplica, Port>();
  private tags = 0;

  constructor(
    readonly world: World,
    private readonly members: readonly SimMember[],
    electionMs: number,
  ) {
    this.permissions = new Permissions(world, this.policies);
    this.disclosures = new Disclosures(world, electionMs);
    this.dice = new Dice(world.random('users'));
    this.administration = new Administration(this.dice, this.policies);
    this.writes = new Writes(world, this.dice);
    const [changeMs, callMs] = [this.dice.between(80, 1_200), this.dice.between(8, 40)];
    this.often(
      () => (this.administration.isSetUp ? changeMs : setUpMs),
      (port) => this.administer(port),
    );
    this.often(
      () => callMs,
      (port) => this.call(port),
    );
    if (world.random('shared leases')() < 0.25)
      this.often(
        () => sharedLeaseMs,
        (port) => this.shareLease(port),
      );
  }

  get judged(): Judged {
    const { allowed, refused, repeats } = this.permissions;
    const { shown, denied, endedStreams } = this.disclosures;
    return { allowed, refused, repeats, shown, denied, endedStreams };
  }

  /**
   * Some changes are immediately followed by requests. Those are admitted under the old permissions, but share a log
   * entry with the change.
   */
  private administer(port: Port): void {
    this.administration.change(this.caller(port, root));
    if (!this.administration.isSetUp || this.dice.chance(0.5)) return;
    for (let i = 0; i < 2; i++) {
      this.writes.news(this.caller(port, root));
      this.call(port);
    }
  }

  private call(port: Port): void {
    const { dice, administration } = this;
    const number = dice.random();
    // Only readers use passwords, because the log does not show whether a writer was delayed by failed logins.
    const password = number < 0.2 && dice.chance(0.2) ? administration.password() : undefined;
    const caller = this.caller(port, password ?? administration.credential());
    if (number < 0.2) read(caller, dice);
    else if (number < 0.35) watch(caller, dice);
    else if (number < 0.39) administration.login(caller);
    else if (number < 0.42) administration.change(caller);
    else this.writes.any(caller);
  }

  private shareLease(port: Port): void {
    const owner = this.administration.credential();
    this.writes.shareLease(() => this.caller(port, owner), this.caller(port, root));
  }

  private caller(port: Port, credential: Credential): Caller {
    return new Caller(this, port, credential, `u${++this.tags}`);
  }

  private often(meanMs: () => number, step: (port: Port) => void): void {
    const { world, dice } = this;
    world.after(this.active ? -Math.log(1 - dice.random()) * meanMs() : 500, world.always, () => {
      this.often(meanMs, step);
      const member = dice.pick(this.members);
      const { replica } = member;
      if (!this.active || !replica) return;
      world.after(0, member.scope, () => {
        const port = this.ports.get(replica) ?? new Port(world, member, replica);
        this.ports.set(replica, port);
        if (port.isOpen) step(port);
      });
    });
  }
}
