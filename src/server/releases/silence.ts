/**
 * Judges canaries that have almost no requests. Their requests may hang, which not every program reports, or the release
 * may drive their callers away. But a few callers with long-lived connections also leave instances idle at random.
 */
import { type CallCounts, sumOfCounts } from '../../base/documents/outcomes.js';
import { limits } from '../../base/limits.js';
import { type Cohort, thatWorked } from './cohort.js';
import type { ExaminedConsumer } from './consumer-health.js';
import type { CanaryComparison } from './degradations.js';
import type { Failure } from './failure.js';
import type { Observations } from './observations.js';
import type { RequestMemory } from './requests.js';

const { reportEveryMs, reportedCallsMs } = limits;
/** An instance counts as silent only if it had at least this many requests before. With fewer, it may be idle by chance. */
const minBusyCalls = 30;
/** Silence shows once the last report with requests has left the window. */
const promptMs = reportedCallsMs + 2 * reportEveryMs;
/** Callers may reach a canary briefly before the release drives them away. */
const keptMs = 60_000;

export function isSilent({ calls }: Pick<CallCounts, 'calls'>, before: Pick<CallCounts, 'calls'>): boolean {
  return before.calls >= minBusyCalls && 10 * calls < before.calls;
}

/** Returns true if a consumer on the stable version is silent, compared with the rest of its service. */
export function hasIdlePeer({ consumers }: Cohort, observations: Observations): boolean {
  const average = { calls: sumOfCounts(consumers).calls / consumers.length };
  return consumers.some((each) => !each.has && isSilent(each, average) && isSettled(each, observations));
}

export function silentCanaries({ cohort, setAside, memory, unwanted, observations }: CanaryComparison): Failure[] {
  const average = averageOf(memory);
  const isControlIdle = 3 * sumOfCounts(cohort.control).calls < average.calls * cohort.control.length;
  // In a service of two, a substitute's only peer is the canary that was set aside.
  const haveCallersLeft = (canary: ExaminedConsumer) => {
    if (cohort.control.length > 0) return isControlIdle;
    return setAside.length > 0 ? hasLostMostCallers(cohort, memory) : observations.hasServed(canary);
  };
  // The requests that the service as a whole has lost, apart from chance.
  const [usual, current] = [memory.baseline.calls, sumOfCounts(cohort.consumers).calls];
  const lost = usual - current - 3 * Math.sqrt(usual + current);
  const earlier = setAside.flatMap(({ silence }) => silence ?? []);
  return thatWorked(cohort.canaries).flatMap((canary): Failure | [] => {
    const own = observations.beforeOf(canary);
    const wasBusy = own !== undefined && own.calls >= minBusyCalls;
    const before = own && (wasBusy || canary.calls > 0) ? own : average;
    if (canary.job || !isSilent(canary, before) || !isSettled(canary, observations)) return [];
    // Callers that wait for each response send fewer requests to a slower service.
    if (canary.calls > 0 && !unwanted.includes('slowdown')) return [];
    const isPrompt = wasBusy && observations.versionAge(canary.name).ms <= promptMs;
    const haveCallersMoved = lost < before.calls / 2;
    const mayBeChance = haveCallersMoved && !(isPrompt && earlier.some((each) => each.isPrompt));
    if (earlier.length > 0 && haveCallersMoved ? mayBeChance && memory.hasIdled : haveCallersLeft(canary)) return [];
    return {
      consumer: canary,
      why: `${canary.name}: only ${canary.calls} requests were completed, against ${before.calls} before`,
      isCertain: false,
      seenIn: 'degradation',
      outcome: 'silence',
      reference: { counts: before, isOwnPast: true },
      silence: { isPrompt, mayBeChance },
    };
  });
}

/**
 * Where instances are idle on the stable version too, a silent substitute proves nothing either way. The step then waits for
 * it to have callers, and a person decides if that never happens.
 */
export function awaitedCallers({ cohort, canaries, setAside, memory, observations }: CanaryComparison): string {
  if (!setAside.some(({ silence }) => silence) || !memory.hasIdled || hasLostMostCallers(cohort, memory)) return '';
  // A trickle, such as a monitor's requests, does not show that callers stay.
  const busyBefore = (own: CallCounts | undefined) => (own && own.calls >= minBusyCalls ? own : averageOf(memory));
  const before = sumOfCounts(thatWorked(cohort.canaries).map((each) => busyBefore(observations.beforeOf(each))));
  const isQuiet = ({ calls }: CallCounts) => isSilent({ calls: (calls * reportedCallsMs) / reportEveryMs }, before);
  return canaries.last(keptMs / reportEveryMs).some(isQuiet)
    ? `waiting until the canaries of ${cohort.name} have kept their callers for a minute, because the release may drive them away`
    : '';
}

function hasLostMostCallers({ consumers }: Cohort, { baseline }: RequestMemory): boolean {
  return 3 * sumOfCounts(consumers).calls < baseline.calls;
}

function averageOf({ baseline }: RequestMemory): CallCounts {
  return { calls: Math.round(baseline.calls / Math.max(1, baseline.consumers)), errors: 0 };
}

/** Returns true if the consumer's counts cover a whole window with its current version. */
function isSettled({ name }: ExaminedConsumer, observations: Observations): boolean {
  return observations.runningMs(name) >= reportedCallsMs;
}
