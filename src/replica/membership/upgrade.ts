/** Raises the cluster's level (base/levels.ts) once all its members, learners too, know a higher one. */
import type { MemberId } from '../../base/ids.js';
import { KNOWN_LEVEL } from '../../base/levels.js';
import type { Machine } from '../../core/machine/machine.js';
import { allMembers } from '../../core/raft/membership.js';
import type { Raft } from '../../core/raft/raft.js';
import { Level } from '../../wire/proto/gen/internal.js';
import { replicaBounds } from '../bounds.js';
import type { ReplicaOptions } from '../options.js';
import type { Standing } from '../transport/transport.js';
import type { Answer } from './change-request.js';

type Version = Pick<Standing, 'knows' | 'format'>;

interface Seen {
  readonly knows: number;
  readonly since: number;
}

export class Upgrade {
  private readonly ownLevel: number;
  private readonly waitMs: number;
  /** What this member has seen others know, and since when. One that is away is taken to come back as it was, until it is back. */
  private readonly seen = new Map<MemberId, Seen>();
  /** While this member leads: the highest level in its log, committed or not. */
  private inLog = 0;
  /** The level by which it talks to the others. */
  private spoken = 0;

  constructor(
    private readonly options: ReplicaOptions,
    private readonly nameOf: (member: MemberId) => string | undefined,
  ) {
    const { knownLevel = KNOWN_LEVEL, bounds = replicaBounds } = options;
    this.ownLevel = knownLevel;
    this.waitMs = bounds.levelWaitMs;
  }

  /** A new term of ours begins. An earlier leader may have raised the level in an entry that is not applied yet. */
  begin(raft: Raft, machine: Machine): void {
    this.inLog = machine.level;
    for (const { kind, data } of raft.tailAfter(machine.appliedIndex))
      if (kind === 'level') this.inLog = Math.max(this.inLog, Level.decode(data).level);
    this.speak(machine);
  }

  /** Leadership is lost, and what it had not committed may be, too. */
  end(machine: Machine): void {
    if (this.inLog === 0) return;
    this.inLog = 0;
    this.speak(machine);
  }

  /**
   * The others are told, and those that know less are not talked to any more: nobody may make another state of the log. A leader does so from the entry on, so that
   * members of an older version that cannot take it are free to elect another one.
   */
  speak({ level }: Machine): void {
    const spoken = Math.max(level, this.inLog);
    if (spoken === this.spoken) return;
    this.spoken = spoken;
    this.options.transport.setLevel(spoken);
  }

  /** Time has passed, or a member has connected. */
  run(raft: Raft, machine: Machine, now: number): void {
    if (machine.level >= this.ownLevel) return;
    const members = allMembers(raft.status().membership);
    for (const id of members) this.look(id, now);
    if (raft.status().role !== 'leader') return;
    const versions = members.map((id) => this.versionOf(id));
    const due = Math.max(lowest(versions, 'format'), this.knownForLong(members, now) ? lowest(versions, 'knows') : 0);
    if (due > this.inLog) this.raise(raft, machine, due);
  }

  /** A caller wants the level to be raised, and this member may do it or knows why not. */
  decide(raft: Raft, machine: Machine, level: number): Answer {
    const { role, membership, lastIndex } = raft.status();
    if (level <= machine.level) return { refused: undefined, why: '', index: machine.appliedIndex };
    const why = this.obstacle(allMembers(membership), level);
    if (why !== undefined) return { refused: 'levelNotKnown', why, index: 0 };
    if (role !== 'leader') return { refused: 'notLeader', why: 'this member does not lead', index: 0 };
    if (level <= this.inLog) return { refused: undefined, why: '', index: lastIndex };
    const index = this.raise(raft, machine, level);
    if (index !== undefined) return { refused: undefined, why: '', index };
    return { refused: 'notLeader', why: 'this member hands leadership over', index: 0 };
  }

  /** The highest level that a member knows, as far as this one can see. */
  highest(raft: Raft): number {
    return Math.max(...allMembers(raft.status().membership).map((id) => this.versionOf(id)?.knows ?? 0));
  }

  private raise(raft: Raft, machine: Machine, level: number): number | undefined {
    const index = raft.propose([Level.encode({ level })], 'level');
    if (index === undefined) return undefined;
    this.options.log.info(
      { from: machine.level, to: level },
      'all members know a higher level: raising that of the cluster',
    );
    this.inLog = level;
    this.speak(machine);
    return index;
  }

  /** Of this member. */
  get version(): Version {
    return { knows: this.ownLevel, format: this.options.store.format };
  }

  private versionOf(id: MemberId): Version | undefined {
    const { identity, transport } = this.options;
    return id === identity.memberId ? this.version : transport.standingOf(id);
  }

  private look(id: MemberId, now: number): void {
    const knows = this.versionOf(id)?.knows;
    if (knows !== undefined && this.seen.get(id)?.knows !== knows) this.seen.set(id, { knows, since: now });
  }

  private knownForLong(members: readonly MemberId[], now: number): boolean {
    return members.every((id) => now - (this.seen.get(id)?.since ?? now) >= this.waitMs);
  }

  /** Who stands in the way of a level, and why, as a sentence. */
  private obstacle(members: readonly MemberId[], level: number): string | undefined {
    const reasons = members.flatMap((id) => {
      const name = this.nameOf(id) || `member ${id.toString(16)}`;
      const version = this.versionOf(id);
      if (!version) return [`${name} cannot be reached`];
      return version.knows < level ? [`${name} runs a version that knows only level ${version.knows}`] : [];
    });
    if (reasons.length === 0) return undefined;
    return `all members must know level ${level}: ${reasons.join(', ')}; update and start them, or remove them, and try again`;
  }
}

/** 0: somebody cannot be reached. */
function lowest(versions: readonly (Version | undefined)[], field: keyof Version): number {
  return Math.min(...versions.map((version) => version?.[field] ?? 0));
}
