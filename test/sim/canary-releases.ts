/**
 * Runs one canary release after another, whose leader submits random measurements. Leaders crash between two bad
 * results. This checks the state machine's timers and fencing; the fleet simulator (releases/) checks the rules.
 */
import { MEMBER } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import type { Release } from '../../src/core/model/releases/release.js';
import type { MemberReplica } from '../../src/replica/replica.js';
import { CommandQueue } from '../../src/replica/writes/command-queue.js';
import { begin, evidence, step } from '../core/machine/release-builders.js';
import { guardedNamespace as namespace, stepMs } from './checkers/canary-analysis.js';
import type { SimMember } from './members.js';
import type { WorkloadContext } from './traffic.js';

export function drawCanaryReleases(random: Random): boolean {
  return random() < 0.15;
}

const times = { analysisIntervalMs: 150, leaderWarmupMs: 300 };
/** The probability that the canary consumer fails, indexed by release ID modulo the length. */
const failureRates = [0, 0.4, 1];

export class CanaryReleases {
  private readonly random: Random;
  private readonly rounds = new WeakMap<MemberReplica, { readonly queue: CommandQueue; dueAt: number }>();
  private readonly halfJudged = new Set<number>();
  private made = 0;

  constructor(private readonly around: WorkloadContext) {
    this.random = around.world.random('guarded releases');
    this.later();
  }

  private get isOver(): boolean {
    return this.around.world.now >= this.around.swarm.faultyMs;
  }

  private later(): void {
    const { world, members } = this.around;
    world.after(50, world.always, () => {
      for (const member of members) world.after(0, member.scope, () => this.act(member));
      if (!this.isOver) this.later();
    });
  }

  private act(member: SimMember): void {
    const { replica } = member;
    if (!replica || this.isOver || replica.isBelowMinLevel) return;
    const { releases } = replica.machine;
    const [release] = releases.open(namespace);
    if (!release) {
      if (this.random() < 0.2) this.begin(member);
      return;
    }
    if (
      replica.leadsSinceMs !== undefined &&
      releases.analysisResultOf(release)?.verdict === 'BAD' &&
      this.strikes(release.id)
    ) {
      member.crash(this.random() < 0.5);
      return;
    }
    if (replica.leadsSinceMs !== undefined && release.state === 'RUNNING') this.analyze(member, replica, release);
  }

  private strikes(id: number): boolean {
    if (this.halfJudged.has(id)) return false;
    this.halfJudged.add(id);
    return this.random() < 0.5;
  }

  private begin(member: SimMember): void {
    const { calls, nextTag } = this.around;
    const steps = [step({ count: 1, forMs: stepMs }), step({ percent: 50, forMs: stepMs })];
    const command = begin({ limits: `content ${this.made++}` }, { steps });
    const changes = command.changes.map((change) => ({ ...change, namespace }));
    calls.write(member, { tag: nextTag(), command: { ...command, changes }, requestId: '' }, 2_000, () => {});
  }

  private analyze(member: SimMember, replica: MemberReplica, release: Release): void {
    const rounds = this.rounds.get(replica) ?? { queue: new CommandQueue(true), dueAt: 0 };
    this.rounds.set(replica, rounds);
    if (member.clock.now() < rounds.dueAt) return;
    rounds.dueAt = member.clock.now() + times.analysisIntervalMs;
    const { id, movedAt } = release;
    const isOutage = this.random() < 0.15;
    const fails = isOutage || this.random() < (failureRates[id % failureRates.length] ?? 0);
    const isNew = Math.abs(member.wallMs - (replica.leadsSinceMs ?? 0)) < times.leaderWarmupMs;
    const found = evidence({ failing: Number(fails) }, { failing: isOutage ? 2 : 0 }, isNew ? 'the leader is new' : '');
    const round = replica.machine.releases.analysisResultOf(release)?.round ?? 0;
    const command = { kind: 'releaseJudge', namespace, id, movedAt, round, evidence: found, nextLimit: 300 } as const;
    // Collecting the measurements takes time, in which the release or the leadership can move.
    this.around.world.after(this.random() * 50, member.scope, () => {
      replica.submit(command, '', member.clock.now() + times.analysisIntervalMs, () => {}, rounds.queue, MEMBER);
    });
  }
}
