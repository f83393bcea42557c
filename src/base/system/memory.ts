/** Derives a member's heap size and data quota from the available memory. */
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { ownCgroups, readIfPresent } from './cgroups.js';

const MiB = 1024 * 1024;

/** From this size on, no budget is scaled down. A host with 2 GiB reports less, because the kernel takes some. */
export const fullSizeMemoryBytes = 1_792 * MiB;

/** Share of a member's memory given to the V8 heap. The rest is for buffers, the database and the OS page cache. */
const heapShare = 0.6;
/** The minimum heap size that a member needs to start. */
const minHeapBytes = 128 * MiB;
/** V8's default heap is half of the memory that Node sees, but no less than this. */
const minDefaultHeapBytes = 256 * MiB;

/** The part of `heapLimit()` that stands for the young generation, which holds no long-lived data. */
const youngGenerationBytes = 48 * MiB;
/** Heap reserved for code, caches, connections and in-flight requests: a third of the heap, clamped to these bounds. */
const minOverheadBytes = 40 * MiB;
const maxOverheadBytes = 384 * MiB;
/**
 * Share of the heap left after fixed reserves that is available for data. Installing a Raft snapshot briefly holds two
 * copies of the data and its history, and the GC thrashes without headroom.
 */
const dataShare = 0.4;
/**
 * Maximum data size at startup, as a share of the heap left after fixed reserves. It covers one or two copies of the
 * state, and exceeds 1 because data size is overestimated and overhead is low at startup.
 */
const startupShare = 1.05;

/** V8 garbage collector flags for the member process (see docs/operations/tuning.md). */
export const memberGcFlags = [
  // Waking V8's helper threads for each small young collection costs more than they save.
  '--no-parallel-scavenge',
  // V8 would allocate all requests in the old generation once a few have outlived a collection while waiting for a
  // commit.
  '--no-allocation-site-pretenuring',
  // Fixes V8's heap growth factor at the value that it uses under heavy allocation. With smaller factors, large values
  // and responses cause a full GC every few MiB.
  '--heap-growing-percent=300',
];

/**
 * Returns the bytes of memory available to this process: the host's total, or its container's limit (cgroup v1 and v2).
 */
export function availableMemory(total = totalmem(), constrained = cgroupMemoryLimit()): number {
  // A constraint of 0, or one larger than physical memory, means that there is no limit.
  return constrained > 0 && constrained < total ? constrained : total;
}

/**
 * Returns the smallest memory limit of this process's cgroup and its ancestors, or Infinity. Node's own figure is only a
 * fallback. It ignores the ancestors, and takes two other things for a limit: the soft limit of v1, which is a
 * reservation, and in later versions `ulimit -v` and `-d`, which count address space.
 */
export function cgroupMemoryLimit(read = readIfPresent): number {
  const values = ownCgroups('memory', read).flatMap(({ directory, version }, depth) => {
    if (version === 2) return [read(`${directory}/memory.max`), read(`${directory}/memory.high`)];
    // This also covers the ancestors that a container cannot see, such as its ECS task.
    const stat = depth === 0 ? read(`${directory}/memory.stat`) : undefined;
    return [read(`${directory}/memory.limit_in_bytes`), /^hierarchical_memory_limit (\d+)$/m.exec(stat ?? '')?.[1]];
  });
  if (values.length === 0) return process.constrainedMemory() || Number.POSITIVE_INFINITY;
  return Math.min(...values.map(Number).filter((bytes) => bytes > 0));
}

/** Returns the heap size per member, in bytes, when this many members share the memory. */
export function heapPerMember(members: number, memory = availableMemory()): number {
  return Math.max(minHeapBytes, Math.floor((memory * heapShare) / members / MiB) * MiB);
}

const heapFlag = /(?:^|[\s"])--max[-_](?:old[-_]space|heap)[-_]size/;

/**
 * Adds a heap size flag to the Node.js options, unless the options or the environment already set one. V8 accepts flags
 * with either dashes or underscores.
 */
export function withHeap(options: readonly string[], heapBytes: number, environment: string): readonly string[] {
  const isSpecified = [...options, environment].some((option) => heapFlag.test(option));
  return isSpecified ? options : [...options, `--max-old-space-size=${heapBytes / MiB}`];
}

/** The facts about a process that determine the size of its heap. */
interface Runtime {
  /** V8's `heap_size_limit`: the sum of both generations. */
  readonly limit: number;
  /** NODE_OPTIONS, followed by the options on the command line. */
  readonly options: string;
  readonly nodeMajor: number;
  readonly memory: number;
}

function thisRuntime(): Runtime {
  return {
    limit: getHeapStatistics().heap_size_limit,
    options: [process.env.NODE_OPTIONS ?? '', ...process.execArgv].join(' '),
    nodeMajor: Number.parseInt(process.versions.node, 10),
    memory: availableMemory(),
  };
}

/**
 * Returns the heap limit, on the same scale for every Node.js version. V8's own figure includes a young generation of up
 * to 192 MiB, so it can be more than twice the space for long-lived data.
 */
export function heapLimit(runtime = thisRuntime()): number {
  return heapLimitFor(Math.min(runtime.limit, oldGenerationOf(runtime)));
}

/**
 * Returns the part of `heapLimit()` that a member may plan to fill. That is all of it, unless Node has chosen a default
 * for more memory than there is, as it does if the limit is on a parent cgroup.
 */
export function plannedHeap(runtime = thisRuntime()): number {
  const fitting = heapPerMember(1, runtime.memory);
  const isOversized =
    !heapFlag.test(runtime.options) && oldGenerationOf(runtime) > Math.max(fitting, minDefaultHeapBytes);
  return isOversized ? heapLimitFor(fitting) : heapLimit(runtime);
}

/** Returns the `heapLimit()` of a process that is started with this --max-old-space-size, in bytes. */
export function heapLimitFor(oldGenerationBytes: number): number {
  return oldGenerationBytes + youngGenerationBytes;
}

/** V8 does not report the limit of either generation, so this follows the flags in their order of precedence. */
function oldGenerationOf({ limit, options, nodeMajor, memory }: Runtime): number {
  const flag = (name: string): number => {
    const uses = options.replaceAll('_', '-').matchAll(new RegExp(`--${name}[= ]"?([\\d.]+)`, 'g'));
    return Number([...uses].at(-1)?.[1] ?? 0);
  };
  const oldMiB = Math.floor((flag('max-old-space-size-percentage') * memory) / 100 / MiB) || flag('max-old-space-size');
  if (oldMiB > 0) return oldMiB * MiB;
  // The young generation is three semi-spaces, whose size V8 may round up to a power of two.
  const semiSpaceMiB = flag('max-semi-space-size');
  if (semiSpaceMiB > 0) return limit - 3 * 2 ** Math.ceil(Math.log2(semiSpaceMiB)) * MiB;
  if (nodeMajor <= 22) return limit - youngGenerationBytes;
  // Later versions size the young generation in proportion to the heap. This is an upper bound.
  return limit - Math.max(youngGenerationBytes, Math.min(192 * MiB, limit / 5));
}

/** Returns the data quota in bytes (see core/machine/footprint.ts) for a given `heapLimit()`. */
export function quotaOf(heapBytes: number): number {
  return Math.max(MiB, Math.floor(usableHeap(heapBytes) * dataShare));
}

/** Returns the largest data size, in bytes, with which a member can still start on this heap. */
export function maxStartupDataOf(heapBytes: number): number {
  return Math.floor(usableHeap(heapBytes) * startupShare);
}

/** Returns the --max-old-space-size value whose data quota fits `dataBytes`. */
export function heapMiBFor(dataBytes: number): number {
  const rest = dataBytes / dataShare;
  return Math.ceil((rest + Math.max(minOverheadBytes, Math.min(maxOverheadBytes, rest / 2))) / MiB / 64) * 64;
}

function usableHeap(heapBytes: number): number {
  const oldGeneration = heapBytes - youngGenerationBytes;
  return Math.max(0, oldGeneration - Math.max(minOverheadBytes, Math.min(maxOverheadBytes, oldGeneration / 3)));
}
