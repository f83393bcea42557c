import { minCalls } from '../../../core/model/canary-analysis.js';
import { sumOfCounts } from '../../../replica/watch/reports.js';
import type { ReleaseConsumer } from './consumer-list.js';

/** Traffic varies, so a group must expect this many requests before a release waits for `minCalls` of them. */
const expectedCalls = 2 * minCalls;

/**
 * Drops request counts that are too small to compare, if libraries collected them by default. The release then relies
 * on its other signals, where it would otherwise wait forever. Errors of the canaries are never dropped, and an idle
 * canary still waits if the others are busy.
 */
export function withoutSparseCounts(consumers: readonly ReleaseConsumer[]): readonly ReleaseConsumer[] {
  if (!consumers.every(({ isAutomatic }) => isAutomatic)) return consumers;
  const canaries = consumers.filter(({ has }) => has);
  const control = consumers.filter(({ has, enteredAt }) => !has && enteredAt === undefined);
  const [now, others] = [sumOfCounts(canaries), sumOfCounts(control)];
  const before = sumOfCounts(canaries.flatMap((each) => each.before ?? []));
  const expected = control.length > 0 ? (others.calls * canaries.length) / control.length : before.calls;
  const isCanaryQuiet = now.calls < minCalls && expected < expectedCalls;
  const isControlQuiet = control.length > 0 && others.calls < minCalls;
  const keepsCounts = now.errors > 0 || !(isCanaryQuiet || isControlQuiet);
  // The state machine keeps a baseline for the rest of the release.
  const keepsBaseline = before.calls >= expectedCalls;
  return consumers.map((each) => ({
    ...each,
    ...(!keepsCounts && { calls: 0, errors: 0 }),
    ...(!keepsBaseline && { before: undefined }),
  }));
}
