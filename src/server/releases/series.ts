/** Members keep only a few report intervals of each consumer, so the leader collects those of a group over time. */
import { type CallCounts, sumOfCounts } from '../../base/documents/outcomes.js';
import { limits } from '../../base/limits.js';
import { isAFifth } from './cohort.js';
import { type Bursts, burstsIn } from './comparison.js';
import type { ReleaseConsumer } from './consumer-list.js';
import { type Share, sumOfShares } from './shares.js';

type Counted = CallCounts & Pick<ReleaseConsumer, 'intervals'>;
type Member = Counted & Pick<ReleaseConsumer, 'name' | 'enteredAt'>;

const { reportEveryMs, reportedCallsMs } = limits;
const windowLength = reportedCallsMs / reportEveryMs;
const maxLength = 3_600_000 / reportEveryMs;

/** Adds up the last 30 s of several consumers or watches, interval by interval and oldest first. */
export function intervalsOf(group: readonly Counted[]): CallCounts[] {
  const counted = group.filter(({ calls }) => calls > 0);
  return Array.from({ length: windowLength }, (_, at) =>
    sumOfCounts(counted.map((each) => each.intervals?.[at] ?? evenPart(each, at))),
  );
}

/** Stands in for an interval if a member has sent only their sum. */
function evenPart({ calls, errors, outcomes }: CallCounts, at: number): CallCounts {
  const part = (count: number) => Math.floor((count + at) / windowLength);
  return {
    calls: part(calls),
    errors: part(errors),
    outcomes: outcomes && {
      calls: part(outcomes.calls),
      refused: part(outcomes.refused),
      hung: part(outcomes.hung),
      durations: outcomes.durations.map(part),
    },
  };
}

/** Returns the last 10, 20 and 30 s. */
export function recentSpans(window: readonly CallCounts[]): CallCounts[][] {
  return window.map((_, at) => window.slice(at));
}

export class Series {
  private intervals: CallCounts[] = [];
  private burstsByInterval: Share[] = [];
  private window: readonly CallCounts[] = [];
  private members = new Set<string>();
  private addedAt = Number.NEGATIVE_INFINITY;

  /** Call this in every round. The series starts over if it is no longer about the same consumers and version. */
  update(group: readonly Member[], clock: number): this {
    const members = new Set(group.map(({ name, enteredAt }) => `${enteredAt} ${name}`));
    const kept = [...members].filter((each) => this.members.has(each)).length;
    if (members.size > 0 && isAFifth(members.size + this.members.size - 2 * kept, members.size)) {
      this.clear();
      this.members = members;
    }
    this.window = intervalsOf(group);
    const due = Math.floor((clock - this.addedAt) / reportEveryMs);
    if (due > 0) {
      this.intervals = [...this.intervals, ...this.window.slice(-due)].slice(-maxLength);
      const bursts = sumOfShares(group.map(({ intervals = [] }) => burstsIn(intervals, due)));
      this.burstsByInterval = [...this.burstsByInterval, bursts].slice(-maxLength);
      this.addedAt = clock;
    }
    return this;
  }

  clear(): void {
    this.intervals = [];
    this.burstsByInterval = [];
    this.addedAt = Number.NEGATIVE_INFINITY;
  }

  get total(): CallCounts {
    return sumOfCounts(this.intervals);
  }

  /** Counted for each consumer, because the sum of a large group hides them. */
  get bursts(): Bursts {
    return {
      ...sumOfShares(this.burstsByInterval),
      times: this.burstsByInterval.filter(({ hits }) => hits > 0).length,
    };
  }

  last(length: number): CallCounts[] {
    return this.intervals.slice(-length);
  }

  /** Short spans show sudden harm, and long ones slight harm. Their lengths double up to that of the whole series. */
  get spans(): CallCounts[][] {
    const spans = recentSpans(this.window);
    for (let length = windowLength + 1; length < 2 * this.intervals.length; length *= 2)
      spans.push(this.intervals.slice(-length));
    return spans;
  }
}
