/** The production state machine, selection and analysis, on three members that share one copy of the state. */
import { assert, present } from '../../../src/base/assert.js';
import { MEMBER } from '../../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { defaultRules } from '../../../src/core/model/releases/policy.js';
import type { Release } from '../../../src/core/model/releases/release.js';
import { Subscriptions } from '../../../src/replica/watch/subscriptions.js';
import { CanaryAnalyzer, type CanaryAnalyzerOptions } from '../../../src/server/releases/analyzer.js';
import {
  type CandidateSource,
  localCandidates,
  localWatches,
  type WatchRow,
} from '../../../src/server/releases/consumer-list.js';
import { candidateExits, releaseExits } from '../../../src/server/releases/exit-rows.js';
import { mergeWatches } from '../../../src/server/releases/merge-watches.js';
import type { MetricSource } from '../../../src/server/releases/metrics/prometheus.js';
import { planRelease, selectNext } from '../../../src/server/releases/plan.js';
import { Driver, WALL } from '../../core/machine/driver.js';
import { begin, move, step } from '../../core/machine/release-builders.js';
import type { Change } from './scenario.js';

export const namespace = 'prod';

export class Cluster {
  private readonly driver = new Driver();
  readonly machine = this.driver.machine;
  readonly members = [0, 1, 2].map(() => this.newMember());
  private analyzer: CanaryAnalyzer | undefined;
  private electedAtMs = 0;
  /** Until then, the members do not answer the analysis, as when they have not applied the release yet. */
  slowUntilMs = 0;

  constructor(private readonly prometheus: MetricSource) {
    this.driver.level = KNOWN_LEVEL;
  }

  get nowMs(): number {
    return this.driver.clock;
  }

  get wallMs(): number {
    return WALL + this.nowMs;
  }

  get hasLeader(): boolean {
    return this.nowMs >= this.electedAtMs;
  }

  /** True until the new leader has run its first analysis. */
  get isNewlyElected(): boolean {
    return this.nowMs <= this.electedAtMs;
  }

  advance(toMs: number): void {
    this.driver.advance(toMs);
  }

  run(command: Command): void {
    const result = this.driver.run(command);
    assert(result.kind !== 'error', `${command.kind} failed: ${JSON.stringify(result)}`);
  }

  /** The next leader remembers nothing that is not replicated. */
  elect(afterMs: number): void {
    this.analyzer = undefined;
    this.electedAtMs = this.nowMs + afterMs;
  }

  newMember(): Subscriptions {
    return new Subscriptions(() => this.nowMs);
  }

  release(id: number): Release {
    return present(this.machine.releases.get(namespace, id), 'the release exists');
  }

  /** Returns the ID of the release. */
  async begin({ name, documents, steps, conditions, policy, tolerate }: Change): Promise<number> {
    if (policy) {
      const rules = { ...defaultRules, requireSignal: true, [policy]: true };
      this.run({ kind: 'putNamespace', namespace, change: {}, policy: { pattern: `${name}*`, rules } });
    }
    const guard = { acceptRefusals: 0, conditions, tolerate };
    const names = documents.map((key) => ({ namespace, key }));
    const { plan } = await planRelease(this, this.consumers, names, { steps: steps.map(step), guard });
    this.run(begin(Object.fromEntries(documents.map((key) => [key, name])), plan));
    return this.machine.revision;
  }

  freeze(forMs: number): void {
    const freeze = { reason: 'incident', author: 'ann', untilMs: this.wallMs + forMs };
    this.run({ kind: 'putNamespace', namespace, change: {}, freeze });
  }

  get isFrozen(): boolean {
    return this.machine.rules.freezeOf(namespace, this.wallMs) !== undefined;
  }

  async approve(id: number): Promise<void> {
    this.run({ ...move(id, 'NEXT'), ...(await selectNext(this, this.consumers, this.release(id))) });
  }

  async analyze(): Promise<void> {
    if (!this.hasLeader || this.machine.releases.openCount === 0) return;
    this.analyzer ??= this.newAnalyzer();
    await this.analyzer.round();
    if (this.errors.length > 0) throw this.errors[0];
  }

  readonly consumers: CandidateSource = {
    ranks: () => Promise.reject(new Error('only releases in the older format need ranks')),
    candidates: async (query) =>
      listOf(this.members.flatMap((each) => [...localCandidates(each, query), ...candidateExits(each, query)])),
    followers: async (_, id, step) => {
      if (this.nowMs < this.slowUntilMs) return { ...listOf([]), silent: ['n2', 'n3'] };
      const release = this.release(id);
      return listOf(
        this.members.flatMap((each) => [...localWatches(each, release, step), ...releaseExits(each, release, step)]),
      );
    },
  };

  private readonly errors: unknown[] = [];

  private newAnalyzer(): CanaryAnalyzer {
    const round = (_: string, work: () => Promise<void>) => work().catch((error) => void this.errors.push(error));
    const submit: CanaryAnalyzerOptions['replica']['submit'] = (command, requestId, _deadline, done) => {
      done(undefined, present(this.driver.requests([{ command, requestId, principal: MEMBER }])[0], 'one outcome'));
      return { cancel() {} };
    };
    const faults = { boundary: () => ({ round }) } as unknown as CanaryAnalyzerOptions['replica']['faults'];
    return new CanaryAnalyzer({
      replica: { machine: this.machine, leadsSinceMs: WALL + this.electedAtMs, faults, submit },
      consumers: this.consumers,
      prometheus: this.prometheus,
      clock: { now: () => this.nowMs, wall: () => this.wallMs },
    });
  }
}

function listOf(rows: readonly WatchRow[]) {
  return { tooMany: false, silent: [], ...mergeWatches(rows) };
}
