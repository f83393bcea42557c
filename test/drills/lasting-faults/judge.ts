/**
 * Three rules are judged while the fault lasts:
 *
 * 1. The majority commits, and loses no lease that a reader can renew there.
 * 2. Every reader has recent data or its true age, and has recent data if it can reach a fresh member.
 * 3. `doctor` names the member at fault, and reports no fault that does not involve it.
 *
 * Afterward, every reader must be current and registered again.
 */
import * as z from 'zod';
import type { Verdict } from '../drill.js';
import { names, type Place } from './cluster.js';
import { type FaultEvent, hasQuorum } from './events.js';
import type { History, Reading } from './history.js';
import type { Reader, Running } from './readers.js';

/** The longest time for which a reader may be behind without saying so, or take to recover. It allows for a busy host. */
const limitMs = 15_000;
/** The longest time without a commit: an election, on a busy host. */
export const commitLimitMs = 8_000;

interface Timed {
  readonly atMs: number;
}

interface Sample extends Timed {
  /** Undefined if the read failed. */
  readonly reading?: Reading;
  readonly error?: string;
}

/** What the drill has seen of a reader. */
export interface Observed {
  readonly reader: Reader;
  readonly place: Place;
  readonly running: Running;
  readonly samples: Sample[];
  /** The lease of its instance, which is empty for an agent's, and undefined while it has no healthy one. */
  readonly leases: (Timed & { readonly lease: string | undefined })[];
}

interface Times {
  readonly startMs: number;
  readonly endMs: number;
  /** When all members were ready again, and the last change was acknowledged. */
  readonly backMs: number;
}

const seconds = (ms: number) => (ms / 1_000).toFixed(0);

export class Judge {
  constructor(
    private readonly history: History,
    private readonly event: FaultEvent,
    private readonly times: Times,
  ) {}

  commits(): Verdict {
    const pauseMs = this.history.longestPause(this.times.startMs, this.times.endMs);
    const summary = seconds(pauseMs);
    return { summary, violation: pauseMs > commitLimitMs ? `no write succeeded for ${summary} s` : undefined };
  }

  isRecovering(observed: Observed): boolean {
    return this.recoveryOf(observed) === undefined && performance.now() < this.deadlineOf(observed);
  }

  reader(observed: Observed): Verdict {
    const { reader, place, samples, leases } = observed;
    const { startMs } = this.times;
    const first = leases.find(({ lease }) => lease !== undefined);
    const lost =
      place === 'free' && first && leases.find(({ atMs, lease }) => atMs > first.atMs && lease !== first.lease);
    const readyMs = Math.max(startMs, samples.find(({ reading }) => reading)?.atMs ?? startMs);
    const failed = reader.keepsData && samples.find(({ atMs, error }) => atMs >= readyMs && error);
    const delayMs =
      place === 'free' ? this.delayOf(samples) : reader.hasNoAge ? undefined : this.understatementOf(samples);
    const recoveryMs = this.recoveryOf(observed);
    const delay = delayMs === undefined ? '-' : seconds(delayMs);
    const violations = [
      lost && `its lease was lost after ${seconds(lost.atMs - startMs)} s`,
      failed && `a read failed: ${failed.error}`,
      (delayMs ?? 0) > limitMs + (this.event.graceMs ?? 0) &&
        `it was ${delay} s ${place === 'free' ? 'behind' : 'older than it reported'}`,
      recoveryMs === undefined && `it did not recover: ${JSON.stringify([samples.at(-1), leases.at(-1)])}`,
    ];
    return {
      summary: `${delay}/${recoveryMs === undefined ? 'stuck' : seconds(recoveryMs)}`,
      violation: violations.filter(Boolean).join('; ') || undefined,
    };
  }

  /**
   * Returns the highest true age of a reader's data during the fault. It holds a reading until the next one succeeds.
   * The wait for the first one also counts, if the reader starts during the fault.
   */
  private delayOf(samples: readonly Sample[]): number {
    const { startMs, endMs } = this.times;
    const succeeded = samples.flatMap(({ atMs, reading }) => (reading && atMs < endMs ? { atMs, reading } : []));
    const ages = succeeded.map(({ reading }, i) => this.history.ageOf(reading, succeeded[i + 1]?.atMs ?? endMs));
    return Math.max((succeeded[0]?.atMs ?? endMs) - Math.max(startMs, samples[0]?.atMs ?? 0), ...ages);
  }

  /** Returns the most by which a reading was older than the reader reported. A failed read misleads nobody. */
  private understatementOf(samples: readonly Sample[]): number {
    const errors = samples.map(({ atMs, reading }) =>
      reading && atMs < this.times.endMs ? this.history.ageOf(reading, atMs) - (reading.ageMs ?? 0) : 0,
    );
    return Math.max(0, ...errors);
  }

  /** Returns how long the reader took to be current and registered after the fault, or undefined if it is not. */
  private recoveryOf(observed: Observed): number | undefined {
    const { backMs } = this.times;
    const isInTime = ({ atMs }: Timed) => atMs >= backMs && atMs < this.deadlineOf(observed);
    const isCurrent = ({ reading, atMs }: Sample) =>
      reading && (!reading.ageMs || observed.reader.overstatesAge) && this.history.ageOf(reading, atMs) === 0;
    const read = observed.samples.filter(isInTime).find(isCurrent);
    const leases = observed.leases.filter(isInTime);
    const registered = observed.running.instance ? leases.find(({ lease }) => lease !== undefined) : read;
    return read && registered && Math.max(read.atMs, registered.atMs) - backMs;
  }

  private deadlineOf({ reader }: Observed): number {
    return this.times.backMs + limitMs + (this.event.moves ? (reader.lookupCacheMs ?? 0) : 0);
  }
}

const Finding = z.object({
  check: z.string(),
  of: z.string(),
  state: z.string(),
  found: z.string(),
  advice: z.string().default(''),
});

/** @param report the output of `doctor --json` */
export function judgeDoctor(report: unknown, event: FaultEvent): Verdict {
  const { faulty } = event;
  const { findings } = z.object({ findings: z.array(Finding) }).parse(report);
  // The other findings are about the production checklist, or about the host that all members share.
  const faults = findings.filter(
    ({ check, of, state, found }) =>
      /^(members|ports)$/.test(check) && of !== 'cluster' && state !== 'ok' && found !== 'alarm overload',
  );
  // The alarm for a broken link is raised at one end, and names the other.
  const namedBy = faults.map(({ of, advice }) =>
    names.filter((name) => RegExp(`\\b${name}\\b`).test(`${of} ${advice}`)),
  );
  const summary = faulty.filter((name) => namedBy.flat().includes(name)).join() || 'nobody';
  // Without a quorum, the remaining member has no leader either.
  const blamesOthers = hasQuorum(event) && namedBy.some((named) => !named.some((name) => faulty.includes(name)));
  const isRight = summary === faulty.join() && !blamesOthers;
  return { summary, violation: isRight ? undefined : `its findings are ${JSON.stringify(faults)}` };
}
