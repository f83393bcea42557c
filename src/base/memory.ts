/** How much memory a member may use, and how much data it can hold with that. */
import { totalmem } from 'node:os';

const MiB = 1024 * 1024;

/** V8's heap has this share of what a member may use: the rest is for buffers, the database and the system's cache of its files. */
const heapShare = 0.6;
/** With less a member does not start. */
const leastHeap = 128 * MiB;

/** Of V8's limit this is for young objects, and what is kept never lies there. */
const young = 48 * MiB;
/** What a heap has to hold beside the data: the program, caches, connections and what is under way. A third within these bounds. */
const leastBeside = 40 * MiB;
const mostBeside = 384 * MiB;
/**
 * The rest holds the data twice while an image takes the place of the state, with history each time, and a collector that has no room to spare does nothing but
 * collect: so this share of it is for the data.
 */
const dataShare = 0.4;
/** Up to this share there may be data in memory, of one state or two: they take less than is reckoned, and what is beside them is small at a start. */
const startShare = 1.05;

/** Options of Node.js with which members are started (docs/operations/runbook.md#memory). */
export const memberGcFlags = [
  // Waking V8's helper threads for each small young collection costs more than they save.
  '--no-parallel-scavenge',
  // V8 would allocate all requests in the old generation once a few have outlived a collection while waiting for a commit.
  '--no-allocation-site-pretenuring',
  // V8's own factor under heavy allocation. With its smaller ones, large values and responses cause a full collection every few MiB.
  '--heap-growing-percent=300',
];

/** Bytes that this process may use: of the machine, or of its container (cgroup v1 and v2). */
export function memoryThere(total = totalmem(), constrained = process.constrainedMemory()): number {
  // 0, or a number beyond all memory: there is no limit.
  return constrained > 0 && constrained < total ? constrained : total;
}

/** The heap of each of so many members that share the memory, bytes. */
export function heapOfEach(members: number, memory = memoryThere()): number {
  return Math.max(leastHeap, Math.floor((memory * heapShare) / members / MiB) * MiB);
}

/**
 * Options of Node.js for a member with such a heap, unless somebody has said how large it is to be: in these options, or in the environment. V8 takes both
 * spellings of its own.
 */
export function withHeap(options: readonly string[], heapBytes: number, environment: string): readonly string[] {
  const isSaid = [...options, environment].some((option) =>
    /(?:^|[\s"])--max[-_](?:old[-_]space|heap)[-_]size/.test(option),
  );
  return isSaid ? options : [...options, `--max-old-space-size=${heapBytes / MiB}`];
}

/** Bytes of data (core/machine/footprint.ts) that a member takes with such a heap: V8's limit. */
export function quotaOf(heapBytes: number): number {
  return Math.max(MiB, Math.floor(roomIn(heapBytes) * dataShare));
}

/** Bytes of data with which it still starts. */
export function mostDataOf(heapBytes: number): number {
  return Math.floor(roomIn(heapBytes) * startShare);
}

/** The heap whose quota holds so much, as a number for --max-old-space-size. */
export function heapMiBFor(dataBytes: number): number {
  const rest = dataBytes / dataShare;
  return Math.ceil((rest + Math.max(leastBeside, Math.min(mostBeside, rest / 2))) / MiB / 64) * 64;
}

function roomIn(heapBytes: number): number {
  const kept = heapBytes - young;
  return Math.max(0, kept - Math.max(leastBeside, Math.min(mostBeside, kept / 3)));
}
