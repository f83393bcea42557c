/** What V8's compiler and its collector of garbage are told in a member. */
import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

/** A heap of which less is alive may always grow fourfold, which is V8's own choice when much is allocated. With a larger one it has time enough. */
const smallHeapBytes = 64 * 1024 * 1024;
const growthPercent = 300;
/** Bytes of bytecode that a function runs between two looks at whether it is hot; the usual one is V8's own. */
const interruptBudget = { usual: 67_584, eager: 13_000 };
/** Writes are steady while so many entries were applied in the last few seconds. */
const steadyEntries = 250;
const steadySeconds = 5;

/** To be called once, when the member has loaded what it has. */
export function tuneV8(appliedIndex: () => number): void {
  // Later versions have a compiler between the baseline and the optimizing one, and not this flag.
  if (process.versions.node.startsWith('20.')) tuneCompiler(appliedIndex, setFlagsFromString);
  tuneCollector();
}

/**
 * Node 20 waits long before it optimizes: what runs once a turn of the loop would stay slow for tens of thousands of turns. So it is told to hurry while writes are
 * steady. Not always: a burst, such as the answers to a thousand blocked queries, would make so much hot at once that the compiler held it up.
 */
export function tuneCompiler(appliedIndex: () => number, setFlags: (flags: string) => void): void {
  const seen = [appliedIndex()];
  let budget = interruptBudget.usual;
  setInterval(() => {
    const now = appliedIndex();
    const wanted = now - (seen[0] ?? now) >= steadyEntries ? interruptBudget.eager : interruptBudget.usual;
    if (seen.push(now) > steadySeconds) seen.shift();
    if (wanted !== budget) setFlags(`--interrupt-budget=${wanted}`);
    budget = wanted;
  }, 1_000).unref();
}

/**
 * While little is allocated V8 lets a small heap grow by a few MiB only until it marks all of it again: every few seconds, for some 50 ms, on all processors at
 * once, and the calls of that time wait.
 */
function tuneCollector(): void {
  // Loaded, a member allocates little between two collections of young garbage: waking helper threads for them costs more than they do.
  setFlagsFromString('--no-parallel-scavenge');
  // Calls that wait for a commit outlive a collection now and then. V8 would make all later ones in the old generation, where they keep their buffers alive.
  setFlagsFromString('--no-allocation-site-pretenuring');
  allowGrowth();
  new PerformanceObserver((collections) => {
    if (collections.getEntries().some(isOfWholeHeap)) allowGrowth();
  }).observe({ entryTypes: ['gc'] });
}

/** The collector asks for this when it has ended, so it counts from the next time on: what is alive changes slowly. */
function allowGrowth(): void {
  const isSmall = getHeapStatistics().used_heap_size < smallHeapBytes;
  setFlagsFromString(`--heap-growing-percent=${isSmall ? growthPercent : 0}`);
}

function isOfWholeHeap(entry: PerformanceEntry): boolean {
  const { detail } = entry as { readonly detail?: unknown };
  return (
    typeof detail === 'object' &&
    detail !== null &&
    'kind' in detail &&
    detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR
  );
}
