/** Simulated operators. They add, promote, replace, move and remove members under load, and clean up dead ones. */
import { QuorateError } from '../../src/base/errors.js';
import type { MemberId } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import type { MemberChangeRequest, MemberInfo } from '../../src/replica/types.js';
import type { Calls } from './calls.js';
import type { SimMember } from './members.js';
import type { Roster } from './roster.js';
import type { World } from './world.js';

/** The parameters of a seed with membership changes. */
export interface MembershipPlan {
  /** The number of initial members, 1 to 5. */
  readonly founders: number;
  readonly operators: number;
  /** Mean milliseconds between two changes by one operator. */
  readonly everyMs: number;
  /** Mean milliseconds between two permanent host losses, or Infinity for none. */
  readonly lossMs: number;
  /** A member is added while the cluster is starting. */
  readonly early: boolean;
}

/** Returns undefined for most seeds, which keep their initial members. */
export function drawMembershipPlan(random: Random): MembershipPlan | undefined {
  if (random() >= 0.3) return undefined;
  return {
    founders: 1 + Math.floor(random() * 5),
    operators: random() < 0.3 ? 2 : 1,
    everyMs: 300 * 10 ** random(),
    lossMs: random() < 0.3 ? 3_000 + random() * 9_000 : Number.POSITIVE_INFINITY,
    early: random() < 0.4,
  };
}

const maxMembers = 6;
const maxTries = 5;
/** For addEarly: the interval for polling for the first leader, and how many add requests are sent within `earlyMs`. */
const lookMs = 5;
const earlyAsks = 8;
const earlyMs = 100;
/** The errors that an operator may get: transient ones are retried, and final ones depend on the membership. */
const transientReasons = new Set(['NO_QUORUM', 'CHANGE_IN_PROGRESS', 'MEMBER_STOPPING', 'MEMBER_NOT_READY']);
const finalReasons = new Set(['MEMBER_NOT_FOUND', 'MEMBER_EXISTS', 'QUORUM_AT_RISK', 'TOO_MANY_MEMBERS']);

export class Operators {
  /** The number of successful changes. */
  made = 0;
  over = false;
  private newest = 0;
  private readonly random: Random;
  private readonly names: Random;
  /** Randomness for members that are added by peer address alone, and for moves. */
  private readonly places: Random;
  /** Members that were added by peer address alone and have not moved since, by address. */
  private readonly bare = new Map<string, MemberId>();
  /** Names of members that were removed, newest first. */
  private readonly gone: string[] = [];

  constructor(
    private readonly world: World,
    reshaping: MembershipPlan,
    private readonly roster: Roster,
    private readonly calls: Calls,
    /** Creates the simulated member for an ID. */
    private readonly install: (id: MemberId, name: string) => SimMember,
  ) {
    this.random = world.random('operators');
    this.names = world.random('names');
    this.places = world.random('places');
    this.newest = reshaping.founders;
    for (let i = 0; i < reshaping.operators; i++) this.often(reshaping.everyMs, () => this.act());
    this.often(reshaping.lossMs, () => this.lose());
    if (reshaping.early) this.addEarly();
  }

  /** Whether no change is pending. */
  get idle(): boolean {
    return this.roster.changes === 0;
  }

  /** Returns the member list of a random running member, which may be stale. */
  look(): readonly MemberInfo[] | undefined {
    const up = this.roster.members.filter((member) => member.up && !member.scope.paused);
    return up[Math.floor(this.random() * up.length)]?.replica?.members;
  }

  /** Returns the cluster's response to a join. `known` is the ID in the joining member's data directory. */
  joinResponse(id: MemberId, name: string, known: MemberId | undefined): readonly MemberInfo[] | JoinRejection {
    const members = this.look();
    if (!members) return 'nobody answers';
    const self = members.find((member) => member.id === id);
    if (!self || self.name !== name) return known === undefined ? 'nobody answers' : 'removed';
    return known === undefined && !self.learner ? 'votes' : members;
  }

  private often(mean: number, what: () => void): void {
    if (mean === Number.POSITIVE_INFINITY) return;
    const next = (): void => {
      this.world.after(-Math.log(1 - this.random()) * mean, this.world.always, () => {
        if (this.over) return;
        what();
        next();
      });
    };
    next();
  }

  private act(): void {
    const members = this.look();
    if (!members || this.world.now < this.roster.lossNoticedAt) return;
    if (this.places() < 0.15) this.move(members);
    const unknown = members.find(({ id }) => !this.roster.get(id));
    const dead = members.find(({ id }) => this.roster.get(id)?.lost);
    const learner = members.find((member) => member.learner && this.roster.get(member.id)?.up);
    const voters = members.filter((member) => !member.learner);
    const wanted = 1 + Math.floor(this.random() * 5);
    const dice = this.random();
    // An earlier add timed out. Repeat it, because the list may show an uncommitted member.
    if (unknown && dice < 0.5) {
      if (unknown.name === '') this.takeOver(unknown.peerAddress);
      else this.addAgain(unknown);
    } else if (dead && dice < 0.6) this.clear(dead);
    else if (learner && dice < 0.2) this.change({ kind: 'promote', id: learner.id });
    else if (members.length < maxMembers && voters.length < wanted) this.add(undefined);
    else if (voters.length > wanted) this.remove(this.pick(members));
    else if (members.length < maxMembers && dice < 0.7) this.add(this.pick(voters));
    else this.remove(this.pick(members));
  }

  /** Removes a dead member, or replaces it under the same or a new name. */
  private clear(dead: MemberInfo): void {
    if (dead.learner || this.random() < 0.4) this.remove(dead);
    else this.add(dead, this.random() < 0.5 ? dead.name : undefined);
  }

  private add(replaced: MemberInfo | undefined, name = this.name()): void {
    // Like IDs, addresses are never reused.
    const place = `${name}.${Math.floor(this.random() * 1e9)}`;
    const promote = replaced !== undefined || this.random() < 0.75;
    const peerAddress = `${place}:2`;
    // Like etcd clients, give only the peer address. The member supplies the rest when it starts.
    if (replaced === undefined && this.places() < 0.25)
      this.change({ kind: 'add', name: '', clientAddress: '', peerAddress, promote, replaces: undefined });
    else this.change({ kind: 'add', name, clientAddress: `${place}:1`, peerAddress, promote, replaces: replaced?.id });
  }

  /** Starts a member that was added by peer address alone, by sending the usual add request for it. */
  private takeOver(peerAddress: string): void {
    const clientAddress = peerAddress.replace(/2$/, '1');
    const member = { name: `n${++this.newest}`, clientAddress, peerAddress };
    this.change({ kind: 'add', ...member, promote: this.places() < 0.5, replaces: undefined });
  }

  private move(members: readonly MemberInfo[]): void {
    const { id } = members[Math.floor(this.places() * members.length)] as MemberInfo;
    for (const [address, member] of this.bare) if (member === id) this.bare.delete(address);
    this.change({ kind: 'describe', id, peerAddress: `${id}.${Math.floor(this.places() * 1e9)}:2` });
  }

  /** Waits for the first leader and adds a member immediately after its election. */
  private addEarly(): void {
    const name = this.name();
    const member = { name, clientAddress: `${name}.early:1`, peerAddress: `${name}.early:2` };
    const wait = (): void => {
      const led = this.roster.members.some(({ replica }) => replica?.status().role === 'leader');
      if (!led) this.world.after(lookMs, this.world.always, wait);
      else
        for (let asked = 0; asked < earlyAsks; asked++)
          this.world.after(this.random() * earlyMs, this.world.always, () => this.addAgain(member));
    };
    wait();
  }

  private addAgain({ name, clientAddress, peerAddress }: Omit<MemberInfo, 'id'>): void {
    this.change({ kind: 'add', name, clientAddress, peerAddress, promote: true, replaces: undefined });
  }

  /** Returns a new name, or that of a removed member. */
  private name(): string {
    return this.gone.length > 0 && this.names() < 0.3 ? (this.gone[0] as string) : `n${++this.newest}`;
  }

  private remove({ id }: MemberInfo): void {
    this.change({ kind: 'remove', id });
  }

  /** Sends the change to a random member, and retries on another after a transient error. */
  private change(change: MemberChangeRequest, tries = 1): void {
    const { world } = this;
    const up = this.roster.members.filter((member) => member.up);
    // Moves use a separate random stream, so that they do not affect a seed's other decisions.
    const random = change.kind === 'describe' ? this.places : this.random;
    const member = up[Math.floor(random() * up.length)];
    const { replica } = member ?? {};
    if (!member || !replica) return;
    const deadlineMs = 500 + random() * 4_000;
    const words = `${change.kind} ${change.kind === 'add' ? `${change.name || change.peerAddress} for ${change.replaces}` : change.id}`;
    world.trace.note('receives', member.id, words);
    const responded = this.calls.expectResponse(member, deadlineMs, words);
    this.roster.changes++;
    let settled = false;
    const settle = (reason: string): void => {
      if (settled) return;
      settled = true;
      this.roster.changes--;
      world.trace.note('answers', member.id, `${words}: ${reason}`);
      if (reason === 'done') return;
      if (!transientReasons.has(reason) && !finalReasons.has(reason) && reason !== 'down')
        world.violated('operators', `${words} failed with ${reason}`);
      if (!finalReasons.has(reason) && tries < maxTries && !this.over) this.change(change, tries + 1);
    };
    const watch = (): void => {
      if (member.replica !== replica) settle('down');
      if (!settled) world.after(200, world.always, watch);
    };
    watch();
    replica.changeMembership(change, member.clock.now() + deadlineMs).then(
      (id) => {
        if (!responded.once() || member.replica !== replica) return;
        settle('done');
        this.onDone(change, id, member, replica);
      },
      (error: unknown) => {
        if (responded.once()) settle(error instanceof QuorateError ? error.reason : String(error));
      },
    );
  }

  private onDone(
    change: MemberChangeRequest,
    id: MemberId,
    member: SimMember,
    replica: NonNullable<SimMember['replica']>,
  ): void {
    this.made++;
    const { removed = [], voters, records = [] } = replica.components.peers.applied;
    if (change.kind === 'add') {
      const { name, peerAddress } = change;
      const isMember = records.some((record) => record.id === id && (name === '' || record.name === name));
      // Another operator may have removed it since.
      if (!isMember && !removed.includes(id))
        this.world.violated(
          'operators',
          `member ${member.id} reported ${name || peerAddress} as added, but it is not a member`,
        );
      const bare = this.bare.get(peerAddress);
      // It may have moved on since.
      const isThere = records.some((record) => record.id === bare && record.peerAddress === peerAddress);
      if (bare !== undefined && bare !== id && isThere && !removed.includes(bare))
        this.world.violated(
          'operators',
          `${name} at ${peerAddress} got the ID ${id} instead of ${bare}, which was added with that address`,
        );
      if (name === '') this.bare.set(peerAddress, id);
      this.world.after(this.random() * 1_000, this.world.always, () => {
        if (name === '') this.takeOver(peerAddress);
        else this.start(id, name);
      });
    } else if (change.kind === 'describe') {
      if (!removed.includes(id) && !records.some((record) => record.id === id))
        this.world.violated('operators', `member ${member.id} reported ${id} as moved, but there is no such member`);
    } else if (change.kind === 'remove') {
      if (!removed.includes(change.id))
        this.world.violated('operators', `member ${member.id} reported ${change.id} as removed, but it is not`);
      this.onRemoved(change.id);
    } else if (
      !removed.includes(change.id) &&
      !(voters.includes(change.id) && records.some((record) => record.id === change.id))
    )
      this.world.violated('operators', `member ${member.id} reported ${change.id} as promoted, but it is not a voter`);
  }

  /** Starts an added member, unless it is already started or has no name yet. */
  start(id: MemberId, name: string): void {
    if (name !== '' && !this.roster.get(id)) this.install(id, name).start();
  }

  /** Retires a removed member after a delay. Until then it may still be restarted. */
  private onRemoved(id: MemberId): void {
    const member = this.roster.get(id);
    if (!member) return;
    if (!this.gone.includes(member.name)) this.gone.unshift(member.name);
    this.world.after(this.random() * 3_000, this.world.always, () => this.roster.retire(member));
  }

  /** Permanently destroys a host, but only if the remaining members are an intact majority. */
  private lose(): void {
    const member = this.pick(this.roster.members);
    if (mayLoseData(member, this.roster)) member.destroy();
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.random() * items.length)] as Item;
  }
}

export type JoinRejection = 'nobody answers' | 'removed' | 'votes';

/**
 * Whether a member may lose its data. All members must be running and intact and agree on the voters, with no change in
 * progress. The rest must be a majority, even if a learner is promoted at that moment.
 */
export function mayLoseData(member: SimMember, { members, changes }: Roster): boolean {
  // A leader counts a lost member as alive for an election timeout. Removing another one meanwhile would lose the
  // quorum permanently.
  if (changes > 0) return false;
  const states = members.map(({ replica }) => replica?.components.consensus.raft.state);
  const voters = states[0]?.membership.voters ?? [];
  const agree = members.every(({ isIntact, lacksData }, i) => {
    const { memberships, commit, membership } = states[i] ?? {};
    if (!isIntact || lacksData || !memberships || !membership || memberships.index > (commit ?? 0)) return false;
    return membership.outgoing.length === 0 && membership.voters.join() === voters.join();
  });
  return agree && voters.length >= (voters.includes(member.id) ? 3 : 2);
}
