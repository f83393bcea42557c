/** A seeded random log that mixes all commands, with users, tiny limits, level raises and forks. */
import {
  ANONYMOUS,
  clusterTime,
  index,
  MEMBER,
  type MemberId,
  type Principal,
  term,
} from '../../../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../../../src/base/levels.js';
import { seededRandom } from '../../../../src/base/random.js';
import type { Batch, CommandRequest, CommandRun } from '../../../../src/core/machine/batch.js';
import { type Bounds, boundsAt } from '../../../../src/core/machine/bounds.js';
import { type Command, levelOfCommand } from '../../../../src/core/machine/commands/all.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import type { StateMachine } from '../../../../src/core/machine/state-machine.js';
import { WALL } from '../driver.js';
import { authCommands, upkeepCommands } from './admin-commands.js';
import { configCommands } from './config-commands.js';
import { keyCommands, znodeCommands } from './key-commands.js';
import { registryCommands } from './registry-commands.js';
import { type Generators, type Kind, Scene } from './scene.js';

/** A new kind of command does not compile until one of these has its generator. */
export const generators: Generators = {
  ...configCommands,
  ...registryCommands,
  ...keyCommands,
  ...znodeCommands,
  ...authCommands,
  ...upkeepCommands,
};

/** Each log uses only some features, so that it gets deep into them (swarm testing). */
const mixes: readonly (readonly Partial<Generators>[])[] = [
  [configCommands],
  [configCommands],
  [configCommands, authCommands],
  [configCommands, registryCommands, keyCommands],
  [registryCommands],
  [registryCommands, keyCommands],
  [registryCommands, keyCommands, znodeCommands],
  [registryCommands, keyCommands, znodeCommands],
  [keyCommands, znodeCommands, authCommands],
  [generators],
];

const firstUsers: readonly Command[] = [
  { kind: 'changeAuth', change: { action: 'addUser', user: 'ann', roles: ['root'] } },
  { kind: 'changeAuth', change: { action: 'enable', signingKey: 'k', admin: { user: 'root', passwordHash: 'h' } } },
];

export class RandomLog {
  readonly bounds: Bounds;
  private readonly scene: Scene;
  /** Each generator occurs as often as its weight says. */
  private readonly drawn: readonly Generators[Kind][];
  private readonly setUp: Command[];
  private readonly lastRuns = new Map<MemberId, CommandRun>();
  private clock = 1;
  /** How far the wall clock is ahead of cluster time, which stands still during an outage. */
  private offsetMs = WALL;

  constructor(
    seed: number,
    private readonly firstLevel: number,
  ) {
    const s = new Scene(seededRandom(seed));
    this.scene = s;
    this.bounds = smallBounds(s);
    const chosen = [...s.pick(mixes), upkeepCommands].flatMap((group) => Object.values(group));
    this.drawn = chosen.flatMap((each) => Array.from({ length: s.chance(0.9) ? each.weight : 0 }, () => each));
    this.setUp = firstUsers.slice(0, s.one(1, 2, 2));
  }

  /** Returns the ID of a restore that should precede the next entry, if any. */
  drawRestore(machine: StateMachine): number | undefined {
    return this.scene.maybe(machine.level >= replaySince.restoreInPlace ? 0.004 : 0, machine.appliedIndex);
  }

  next(machine: StateMachine): Batch {
    const s = this.scene;
    const empty = { index: index(machine.appliedIndex + 1), term: term(1), clock: clusterTime(0), wallMs: 0, runs: [] };
    this.clock += s.chance(0.01) ? 61_000 : s.one(0, 10, 300, 1_500);
    if (s.chance(0.03)) this.offsetMs += 5_000;
    s.machine = machine;
    s.nowMs = this.offsetMs + this.clock;
    const era = { id: empty.index, atMs: s.nowMs, followsLoss: false };
    if (machine.appliedIndex === 0) return { ...empty, level: this.firstLevel, era };
    if (machine.era.isRestored) return { ...empty, level: machine.level, era };
    if (s.chance(0.05)) return { ...empty, ...this.leaderEntry(era) };
    const members = [1, 2, 3].filter(() => s.chance(0.4)) as MemberId[];
    const clock = clusterTime(this.clock);
    const steady = s.chance(0.5) ? [{ member: 1 as MemberId, since: clusterTime(1) }] : [];
    const overload = s.maybe(0.1, { lastAt: clusterTime(Math.max(1, clock - 900)), steady });
    const runs = members.map((member) => this.runOf(member));
    return { ...empty, clock, wallMs: s.nowMs, runs, overload, partitioned: s.maybe(0.1, true) };
  }

  /** Returns the contents of an entry that has neither commands nor a time. */
  private leaderEntry(era: NonNullable<Batch['era']>): Partial<Batch> {
    const s = this.scene;
    const { level } = s.machine;
    const raise = { level: Math.min(KNOWN_LEVEL, s.one(level + 1, KNOWN_LEVEL)) };
    const membership = { atMs: s.nowMs, changes: [{ kind: 'member', action: 'added', name: 'n4' }] } as const;
    return s.one({}, {}, { membership }, raise, { level, era: { ...era, followsLoss: true } });
  }

  /** Members sometimes restart, resend their last commands, or have lost some on the way. */
  private runOf(member: MemberId): CommandRun {
    const s = this.scene;
    const { incarnation = 1, lastSequence = 0 } = s.machine.originState(member) ?? {};
    const requests = s.some(s.one(1, 1, 4), () => this.request()).flat();
    const last = this.lastRuns.get(member);
    if (last && s.chance(0.1)) return { ...last, requests: [...last.requests, ...requests] };
    const start = s.chance(0.02) ? { incarnation: incarnation + 1, firstSequence: 1 } : undefined;
    const run = { member, incarnation, firstSequence: lastSequence + (s.chance(0.02) ? 2 : 1), requests, ...start };
    this.lastRuns.set(member, run);
    return run;
  }

  /** Returns no request if the command needs a higher level, because a member would not send it. */
  private request(): CommandRequest[] {
    const s = this.scene;
    const { level } = s.machine;
    const command = (level >= replaySince.users ? this.setUp.shift() : undefined) ?? s.pick(this.drawn).draw(s);
    if ((levelOfCommand(command) ?? 0) > level) return [];
    const principal = this.principalOf(command);
    if (command.kind === 'bulk' || command.kind === 'znodeWrite') return [{ command, requestId: '', principal }];
    const context = s.maybe(level >= replaySince.fullTimeline ? 0.2 : 0, { group: s.one('g', 'h'), commit: 'abc' });
    const requestId = s.chance(0.4) ? `r${s.below(40)}` : '';
    return [{ command: { ...command, context }, requestId, principal, fingerprint: s.one(undefined, 1, 2) }];
  }

  private principalOf(command: Command): Principal {
    const s = this.scene;
    const { auth, level } = s.machine;
    if (level < replaySince.users) return ANONYMOUS;
    const isDue = command.kind === 'proposalMove' && command.move === 'due';
    if (isDue || ['releaseJudge', 'webhookReport', 'auditHeads'].includes(command.kind)) return MEMBER;
    const anyone = s.among([...auth.users.all(), ...auth.tokens.all(), { id: MEMBER }, { id: ANONYMOUS }]);
    return (s.chance(0.15) ? anyone : auth.users.get(s.one('ann', 'root')))?.id ?? ANONYMOUS;
  }
}

/** With these, background work spans several entries, and every bounded table overflows. */
function smallBounds(s: Scene): Bounds {
  return {
    ...boundsAt(KNOWN_LEVEL),
    expiriesPerEntry: s.one(1, 3, 99),
    instancesPerRevision: 2,
    scrubsPerEntry: s.one(2, 9, 999),
    keptVersions: s.one(2, 4, 9),
    requestRetentionMs: s.one(4_000, 60_000),
    requestsKept: s.one(5, 12),
    requestResultBytes: 5_000,
    requestsEvictedPerEntry: 2,
    bulkStreamsKept: s.one(2, 9),
    webhookBacklogEvents: 4,
    webhookOutages: 2,
    changeLogEntries: s.one(12, 12, 40),
    usablePoints: 12,
  };
}
