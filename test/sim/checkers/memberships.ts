/**
 * Checks the rules of membership changes (dissertation ch. 4):
 * - The newest configuration in a member's log is in effect.
 * - A leader starts a change only after committing the previous one and an entry of its own term.
 * - Voters change through joint consensus, and a new voter has started and caught up.
 * - A removed ID never returns, and a member that knows of its removal is never leader.
 * - Updating a member's record keeps its name and intended role.
 */
import type { Index, MemberId, Term } from '../../../src/base/ids.js';
import { diskGraceTicks } from '../../../src/core/raft/disk-latency.js';
import { allMembers } from '../../../src/core/raft/membership.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { Membership } from '../../../src/core/raft/types.js';
import type { World } from '../world.js';
import { persistedBy } from './persisted.js';

interface Seen {
  readonly raft: Raft;
  readonly term: Term;
  readonly leads: boolean;
  readonly last: Index;
  readonly lastTerm: Term;
  readonly index: Index;
  readonly membership: Membership;
}

/** A leader's last log index at one tick. */
interface Sample {
  readonly tick: number;
  readonly last: Index;
  /** The maximum length of a catch-up round at that time, in ticks. */
  readonly round: number;
}

/** How many entries to check after a log was replaced. */
const deep = 50;

export class Memberships {
  /** The number of membership entries that leaders appended after the bootstrap. */
  changes = 0;
  private readonly seen = new Map<MemberId, Seen>();
  /** By leader, all samples since its election. With slow disks, two rounds can span over twenty election timeouts. */
  private readonly samples = new Map<MemberId, Sample[]>();

  constructor(
    private readonly world: World,
    /** Returns undefined if the member is down or has lost its data. */
    private readonly raftOf: (member: MemberId) => Raft | undefined,
  ) {}

  onStep(raft: Raft): void {
    const { id, term, role, log, memberships } = raft.state;
    const { last, lastTerm } = log;
    const { index, current: membership } = memberships;
    const known = this.seen.get(id);
    const before = known?.raft === raft ? known : undefined;
    const leads = role === 'leader';
    if (leads) this.sample(raft, before);
    if (leads && index <= raft.state.commit && ![...membership.voters, ...membership.outgoing].includes(id))
      this.wrong(`member ${id} is leader in term ${term}, but its removal in entry ${index} is committed`);
    if (before?.term === term && before.leads === leads && before.last === last && before.lastTerm === lastTerm) return;
    this.checkEffect(raft, before);
    if (leads && before && index > before.index && log.termAt(index) === term)
      this.onAppended(raft, before.membership, before.index);
    if (leads && !(before?.leads && before.term === term)) this.onElected(raft);
    this.seen.set(id, { raft, term, leads, last, lastTerm, index, membership });
  }

  /** Checks that the membership in effect is the newest one in the log. */
  private checkEffect(raft: Raft, before: Seen | undefined): void {
    const { id, commit, log, memberships } = raft.state;
    if (memberships.index > log.last)
      this.wrong(`member ${id} uses the membership of entry ${memberships.index}, which is no longer in its log`);
    const grown = before !== undefined && log.last >= before.last && log.termAt(before.last) === before.lastTerm;
    const from = (grown ? before.last : Math.max(0, log.last - deep)) as Index;
    for (const entry of raft.tailAfter(from))
      if (entry.kind === 'membership' && entry.index > Math.max(commit, memberships.index))
        this.wrong(
          `member ${id} has the membership of entry ${entry.index}, but uses that of entry ${memberships.index}`,
        );
  }

  private onElected(raft: Raft): void {
    const { id, term, memberships } = raft.state;
    const committed = memberships['configs'][0]?.membership;
    if (committed?.removed?.includes(id))
      this.wrong(`member ${id} became leader in term ${term} although it knows that it was removed`);
  }

  private onAppended(raft: Raft, old: Membership, oldIndex: Index): void {
    const { id, term, commit, log, membership, memberships } = raft.state;
    const { index } = memberships;
    const who = `member ${id} appends the membership of entry ${index}`;
    if (old.records) this.changes++;
    if (oldIndex > commit) this.wrong(`${who} while that of entry ${oldIndex} is not committed`);
    const changed = !same(membership.voters, old.voters);
    // The first entry only records the initial members.
    if (log.termAt(commit) !== term && (index > 1 || changed))
      this.wrong(`${who} before an entry of its term ${term} is committed`);
    if (old.outgoing.length > 0 && (changed || membership.outgoing.length > 0))
      this.wrong(`${who}, which does not leave the joint configuration of entry ${oldIndex}`);
    if (old.outgoing.length === 0 && changed && !same(membership.outgoing, old.voters))
      this.wrong(`${who}, which changes the voters without joint consensus`);
    const present = new Set(allMembers(membership));
    const removed = new Set(membership.removed);
    for (const member of [...allMembers(old), ...(old.removed ?? [])])
      if (!present.has(member) && !removed.has(member))
        this.wrong(`${who}, which drops member ${member} without recording its removal`);
    const recorded = new Set(membership.records?.map(({ id: member }) => member));
    for (const member of present)
      if (!recorded.has(member)) this.wrong(`${who}, which has no record for member ${member}`);
    for (const member of present)
      if (removed.has(member)) this.wrong(`${who}, in which removed member ${member} is back`);
    for (const member of membership.voters) if (!old.voters.includes(member)) this.checkCaughtUp(raft, member);
    this.checkRecords(who, membership, old);
  }

  private checkRecords(who: string, { voters, records = [] }: Membership, old: Membership): void {
    for (const record of records) {
      const { id, name, promote, replaces } = record;
      if (name === '' && voters.includes(id))
        this.wrong(`${who}, in which ${id} is a voter although it has never started`);
      const before = old.records?.find((each) => each.id === id);
      if (!before) continue;
      if (before.name !== '' && name !== before.name)
        this.wrong(`${who}, in which ${before.name} is renamed to ${name}`);
      if (promote !== before.promote || replaces !== before.replaces)
        this.wrong(`${who}, in which the intended role of ${id} has changed`);
    }
  }

  /**
   * A learner's last catch-up round must take less than an election timeout and have ended less than one ago
   * (dissertation §4.2.1). Slow disks get more time.
   */
  private checkCaughtUp(raft: Raft, learner: MemberId): void {
    const { id, now } = raft.state;
    const ofLearner = this.raftOf(learner);
    const held = ofLearner && persistedBy(ofLearner);
    const samples = this.samples.get(id) ?? [];
    // The limit for a round is the one in effect at the tick when it ends.
    const longestSince = (from: number): number =>
      Math.max(0, ...samples.filter(({ tick }) => tick >= from - 1).map(({ round }) => round));
    const ended = now - longestSince(now) - 1;
    const since = ended - longestSince(ended) - 1;
    const wanted = (samples.findLast(({ tick }) => tick <= since) ?? samples[0])?.last ?? 0;
    if (held !== undefined && held < wanted)
      this.wrong(
        `member ${id} promoted ${learner}, which has only ${held} entries although entry ${wanted} was appended long ago`,
      );
  }

  private sample(raft: Raft, before: Seen | undefined): void {
    const { id, term, now, log, options } = raft.state;
    let samples = this.samples.get(id);
    if (!samples || !before?.leads || before.term !== term) {
      samples = [];
      this.samples.set(id, samples);
    }
    if (samples.at(-1)?.tick === now) return;
    samples.push({ tick: now, last: log.last, round: options.electionTicks + diskGraceTicks(raft.state) });
  }

  private wrong(message: string): void {
    this.world.violated('membership', message);
  }
}

function same(one: readonly MemberId[], other: readonly MemberId[]): boolean {
  return one.length === other.length && one.every((member) => other.includes(member));
}
