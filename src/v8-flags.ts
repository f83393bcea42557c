/** What V8's compiler and its collector of garbage are told in a member. */
import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

/** A heap of which less is alive may always grow fourfold, which is V8's own choice when much is allocated. With a larger one it has time enough. */
const smallHeapBytes = 64 * 1024 * 1024;
const growthPercent = 300;
/** Bytes of bytecode that a function runs between two looks at whether it is hot: a fifth of V8's own. */
const interruptBudget = 13_000;

/** To be called once, when the member has loaded what it has. */
export function tuneV8(): void {
  tuneCompiler();
  tuneCollector();
}

/**
 * Node 20 has no compiler between the baseline and the optimizing one, and waits long for that: what runs once a turn of the loop would stay slow for the first tens
 * of thousands of turns. Later versions have one, and not this flag.
 */
function tuneCompiler(): void {
  if (process.versions.node.startsWith('20.')) setFlagsFromString(`--interrupt-budget=${interruptBudget}`);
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
