/**
 * What the leader remembers about one release between analysis rounds. A new leader starts afresh, so it observes the
 * canaries for longer.
 */
import { limits } from '../../../base/limits.js';
import type { ExaminedConsumer } from './consumer-health.js';

interface Observation {
  /** Changes whenever the consumer restarts or one of its instances changes its condition. */
  readonly fingerprint: string;
  /** Since when it has been running with the release, on the cluster clock. */
  readonly since: number | undefined;
  readonly wasInterrupted: boolean;
  readonly isCanary: boolean;
  /** True once one of its processes has had the release and ended without a known cause. */
  readonly isUnexplained: boolean;
}

const maxLoneExits = 3;

export class Observations {
  private known = new Map<string, Observation>();
  private readonly everSeen = new Set<string>();
  private clock = 0;
  /** How often all canaries have shut down in order since any other consumer came or went. */
  private loneExits = 0;

  /** True if the release seems to make its consumers shut down. Replacing them would stop the whole fleet one by one. */
  get losesCanaries(): boolean {
    return this.loneExits >= maxLoneExits;
  }

  record(consumers: readonly ExaminedConsumer[], clock: number): void {
    const before = this.known;
    this.clock = clock;
    // If processes that share a name are in both groups, the canary comes last and counts.
    const ordered = consumers.toSorted((a, b) => Number(a.has) - Number(b.has));
    this.known = new Map(ordered.map((each) => [each.name, observe(each, before.get(each.name), clock)]));
    const gone = [...before].flatMap(([name, each]) => (this.known.has(name) ? [] : each));
    // A former canary that comes back was restarted, which is no sign of a deployment.
    const hasNewcomer = consumers.some(({ name }) => !this.everSeen.has(name));
    if (this.everSeen.size > limits.consumersPerRelease * 2) this.everSeen.clear();
    for (const { name } of consumers) this.everSeen.add(name);
    if (gone.some(({ isCanary }) => !isCanary) || hasNewcomer) this.loneExits = 0;
    else if (gone.length > 0 && !consumers.some(({ has }) => has)) this.loneExits++;
  }

  /**
   * Whether a process of the canary has ended without a known cause, and the canary has not run for a whole step since.
   * If the release caused that exit, it gets the time to do so again.
   */
  isOnProbation(name: string, stepMs: number): boolean {
    const durationMs = Math.min(stepMs, limits.signalDelayMs);
    return this.known.get(name)?.isUnexplained === true && !this.hasRunFor(name, durationMs);
  }

  /** Whether the canary has been running with the release for this long. A crash loop never gets there. */
  hasRunFor(name: string, durationMs: number): boolean {
    const { since, wasInterrupted } = this.known.get(name) ?? {};
    return since !== undefined && this.clock - since >= Math.max(durationMs, wasInterrupted ? limits.minStepMs : 0);
  }
}

function observe(consumer: ExaminedConsumer, last: Observation | undefined, clock: number): Observation {
  const { has, health, awaited, instances, restarts = 0, unexplainedExits = 0 } = consumer;
  const changes = instances.map((each) => [each.createRevision, each.healthChangedAtMs, each.statusChangedAtMs]);
  const fingerprint = `${restarts} ${unexplainedExits} ${changes}`;
  const isRunning = has && health.kind === 'running' && awaited === '';
  const wasRunning = last?.since !== undefined;
  if (isRunning && wasRunning && last.fingerprint === fingerprint) return last;
  const wasInterrupted = wasRunning || last?.wasInterrupted === true;
  const isUnexplained = has && unexplainedExits > 0;
  return { fingerprint, since: isRunning ? clock : undefined, wasInterrupted, isCanary: has, isUnexplained };
}
