/**
 * Raises the cluster's feature level (base/levels.ts): to the minimum as a leader takes office, and further once all
 * members, including learners, support a higher one. The same log entry starts the cluster's era, so a new or restored
 * cluster has one before its first write.
 */

import type { MemberId } from '../../base/ids.js';
import { KNOWN_LEVEL, MIN_LEVEL } from '../../base/levels.js';
import { newEraId } from '../../base/lineage.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { wasLossAccepted } from '../../core/raft/accepted-loss.js';
import { allMembers } from '../../core/raft/membership.js';
import type { Raft } from '../../core/raft/raft.js';
import { Level } from '../../wire/proto/gen/internal.js';
import { replicaBounds } from '../bounds.js';
import type { ReplicaOptions } from '../options.js';
import type { PeerStatus } from '../transport/transport.js';
import type { ChangeResponse } from './change-request.js';
import type { Founding } from './founding.js';

type Version = Pick<PeerStatus, 'maxLevel' | 'format'>;

interface Seen {
  readonly maxLevel: number;
  readonly since: number;
}

export class LevelUpgrade {
  private readonly minLevel: number;
  private readonly ownLevel: number;
  private readonly waitMs: number;
  /** The feature level that each member supports, and since when. An offline member keeps its last known level. */
  private readonly seen = new Map<MemberId, Seen>();
  /** On the leader, the highest feature level in its log, whether committed or not. On any other member, 0. */
  private inLog = 0;
  /** On the leader, true if its log has started an era, and no data has been lost since. */
  private isEraInLog = false;
  private followsLoss = false;
  /** On the leader, the era that a new one would fork from, or 0. */
  private parentId = 0;
  /** The feature level that the transport announces to peers. */
  private announced = 0;

  constructor(
    private readonly options: ReplicaOptions,
    private readonly founding: Pick<Founding, 'isPending'>,
    private readonly nameOf: (member: MemberId) => string | undefined,
  ) {
    const { minLevel = MIN_LEVEL, knownLevel = KNOWN_LEVEL, bounds = replicaBounds } = options;
    this.minLevel = minLevel;
    this.ownLevel = knownLevel;
    this.waitMs = bounds.levelWaitMs;
  }

  /** Called on becoming leader. A previous leader may have raised the level in an entry that is not applied yet. */
  begin(raft: Raft, machine: StateMachine): void {
    this.inLog = machine.level;
    this.parentId = machine.era.parentId ?? machine.era.id;
    let startedIn = machine.era.id === 0 ? undefined : machine.era.term;
    for (const { kind, data, term } of raft.tailAfter(machine.appliedIndex)) {
      if (kind !== 'level') continue;
      const { level, timelineId } = Level.decode(data);
      this.inLog = Math.max(this.inLog, level);
      if (timelineId === 0) continue;
      startedIn = term;
      this.parentId = timelineId;
    }
    this.followsLoss = wasLossAccepted(startedIn ?? 0, raft.status().term);
    this.isEraInLog = startedIn !== undefined && !this.followsLoss;
    this.announce(machine);
  }

  /** Called on losing leadership, which may discard an uncommitted level entry. */
  end(machine: StateMachine): void {
    if (this.inLog === 0) return;
    this.inLog = 0;
    this.announce(machine);
  }

  /**
   * Announces the feature level, which disconnects peers that do not support it: they would apply the log differently.
   * A leader announces as soon as it appends the entry, so that older members that cannot accept it are free to elect
   * another leader.
   */
  announce({ level }: StateMachine): void {
    const announced = Math.max(level, this.inLog, this.minLevel);
    if (announced === this.announced) return;
    this.announced = announced;
    this.options.transport.setLevel(announced);
  }

  /** Checks whether the level can be raised. Called on ticks and when a peer connects. */
  run(raft: Raft, machine: StateMachine, now: number): void {
    const due = machine.level < this.ownLevel ? this.dueLevel(raft, now) : 0;
    if (this.inLog === 0 || this.founding.isPending(machine)) return;
    if (due > this.inLog) this.raise(raft, machine, due);
    else if (!this.isEraInLog) this.append(raft, this.inLog);
  }

  /** Every peer that can connect supports the minimum level, so no member has to be asked about that one. */
  private dueLevel(raft: Raft, now: number): number {
    const members = allMembers(raft.status().membership);
    for (const id of members) this.observe(id, now);
    const versions = members.map((id) => this.versionOf(id));
    const supported = this.isStable(members, now) ? lowest(versions, 'maxLevel') : 0;
    return Math.max(this.minLevel, lowest(versions, 'format'), supported);
  }

  /** Handles a request to raise the feature level. */
  decide(raft: Raft, machine: StateMachine, level: number): ChangeResponse {
    const { role, membership, lastIndex } = raft.status();
    if (level <= machine.level) return { refused: undefined, why: '', index: machine.appliedIndex };
    const reason = this.blockers(allMembers(membership), level);
    if (reason !== undefined) return { refused: 'levelNotKnown', why: reason, index: 0 };
    if (role !== 'leader') return { refused: 'notLeader', why: 'this member is not the leader', index: 0 };
    if (this.founding.isPending(machine)) return { refused: 'notLeader', why: 'the cluster is starting', index: 0 };
    if (level <= this.inLog) return { refused: undefined, why: '', index: lastIndex };
    const index = this.raise(raft, machine, level);
    if (index !== undefined) return { refused: undefined, why: '', index };
    return { refused: 'notLeader', why: 'this member is transferring leadership', index: 0 };
  }

  /**
   * The level that an operator's upgrade asks for: the highest that any member supports. Below the minimum, it is the
   * minimum, which members of the previous release support too.
   */
  target(raft: Raft, { level }: StateMachine): number {
    if (level < this.minLevel) return this.minLevel;
    return Math.max(level, ...allMembers(raft.status().membership).map((id) => this.versionOf(id)?.maxLevel ?? 0));
  }

  private raise(raft: Raft, machine: StateMachine, level: number): number | undefined {
    const index = this.append(raft, level);
    if (index === undefined) return undefined;
    this.options.log.info({ from: machine.level, to: level }, "raising the cluster's feature level");
    this.inLog = level;
    this.announce(machine);
    return index;
  }

  private append(raft: Raft, level: number): number | undefined {
    const { random, scheduler } = this.options;
    const era = !this.isEraInLog && {
      timelineId: newEraId(this.parentId, random),
      wallMs: Math.floor(scheduler.wall()),
      followsLoss: this.followsLoss,
    };
    const index = raft.propose([Level.encode({ level, ...era })], 'level');
    if (era && index !== undefined) this.isEraInLog = true;
    return index;
  }

  /** This member's supported feature level and storage format. */
  get version(): Version {
    return { maxLevel: this.ownLevel, format: this.options.store.format };
  }

  private versionOf(id: MemberId): Version | undefined {
    const { identity, transport } = this.options;
    return id === identity.memberId ? this.version : transport.statusOf(id);
  }

  private observe(id: MemberId, now: number): void {
    const maxLevel = this.versionOf(id)?.maxLevel;
    if (maxLevel !== undefined && this.seen.get(id)?.maxLevel !== maxLevel) this.seen.set(id, { maxLevel, since: now });
  }

  private isStable(members: readonly MemberId[], now: number): boolean {
    return members.every((id) => now - (this.seen.get(id)?.since ?? now) >= this.waitMs);
  }

  /** Returns a message that names the members that block an upgrade to `level`, if there are any. */
  private blockers(members: readonly MemberId[], level: number): string | undefined {
    const reasons = members.flatMap((id) => {
      const name = this.nameOf(id) || `member ${id.toString(16)}`;
      const version = this.versionOf(id);
      if (!version) return [`${name} cannot be reached`];
      return version.maxLevel < level
        ? [`${name} runs a version that supports only feature level ${version.maxLevel}`]
        : [];
    });
    if (reasons.length === 0) return undefined;
    return `all members must support feature level ${level}: ${reasons.join(', ')}; upgrade and start them, or remove them, then try again`;
  }
}

/** Returns the lowest feature level or storage format among the members, or 0 if any member is unreachable. */
function lowest(versions: readonly (Version | undefined)[], field: keyof Version): number {
  return Math.min(...versions.map((version) => version?.[field] ?? 0));
}
