/**
 * Divides a member's memory into byte budgets. A small member gives each budget its minimum, plus the same fraction of
 * the rest of its full size, so that the sum fits.
 */
import { KiB, MiB } from '../limits/units.js';
import { limits } from '../limits.js';
import { fullSizeMemoryBytes, quotaOf } from '../system/memory.js';

/** The smallest supported memory. The minimums and the default quota fit in it. */
export const minMemoryBytes = 256 * MiB;
/** An idle member, with its compiled code and threads. */
const runtimeBytes = 64 * MiB;

interface Rule {
  readonly min: number;
  readonly full: number;
  /** The memory that one byte of the budget takes. Defaults to 1. */
  readonly copies?: number;
  /** Shrinks while the member is short of memory, which makes requests wait or fail. */
  readonly shrinks?: true;
  /** The largest share of a small member's memory. */
  readonly maxShare?: number;
}

function rulesFor(heapBytes: number) {
  const heapShare = (divisor: number) => Math.floor(heapBytes / divisor / MiB) * MiB;
  const cache = (maxBytes: number) => Math.min(maxBytes, Math.floor(heapBytes / 16));
  return {
    requestBufferBytes: { min: 8 * MiB, full: Math.min(256 * MiB, heapShare(4)), shrinks: true },
    // Responses and stream messages each get this much. Once they shrink, both together take less.
    responseBufferBytes: { min: 8 * MiB, full: heapShare(4), shrinks: true },
    watchMemoryBytes: { min: 24 * MiB, full: heapShare(4) },
    // A queued write holds its request and its encoded command.
    pendingBytes: { min: 8 * MiB, full: limits.pendingBytes, copies: 2, shrinks: true },
    // Each of three members forwards this much to the leader.
    forwardBytes: { min: MiB, full: limits.forwardBytes, copies: 3, shrinks: true },
    // Entries are encoded for each of two followers.
    inflightBytes: { min: 2 * MiB, full: limits.inflightBytes, copies: 2 },
    logTailBytes: { min: 4 * MiB, full: Math.max(2 * limits.inflightBytes, cache(limits.logTailBytes)) },
    // LevelDB has two memtables, and malloc keeps the memory of earlier ones for the threads that wrote them.
    memtableBytes: { min: 2 * MiB, full: limits.memtableBytes, copies: 4 },
    // Buffers and LevelDB batches that only a full garbage collection frees (see member/memory-monitor.ts).
    garbageBytes: { min: 24 * MiB, full: 64 * MiB },
    valueCacheBytes: { min: 4 * MiB, full: cache(limits.valueCacheBytes) },
    recentChangesBytes: { min: 2 * MiB, full: cache(limits.recentChangesBytes) },
    contentWaitingBytes: { min: 4 * MiB, full: limits.contentWaitingBytes },
    // Each of the two content threads has its own cache.
    contentCacheBytes: { min: 256 * KiB, full: limits.contentCacheBytes, copies: 2 },
    delayedRejectionBytes: { min: 2 * MiB, full: limits.delayedRejectionBytes },
    auditBufferBytes: { min: 2 * MiB, full: limits.auditBufferBytes },
    pollerBytes: { min: 4 * MiB, full: limits.pollerBytes },
    exitHistoryBytes: { min: MiB, full: limits.exitHistoryBytes },
    apolloCacheBytes: { min: 2 * MiB, full: limits.apolloCacheBytes },
    consulCacheBytes: { min: 2 * MiB, full: limits.consulCacheBytes },
    instanceCacheBytes: { min: 2 * MiB, full: limits.instanceCacheBytes },
    // The rest bound memory that is counted above: a part of the write queue, and references to entries and commands.
    queueBytes: { min: 4 * MiB, full: limits.queueBytes, copies: 0, shrinks: true },
    peerQueueBytes: { min: limits.peerMessageBytes + MiB, full: limits.peerQueueBytes, copies: 0 },
    // A single response, which then counts as a response buffer.
    etcdResponseBytes: { min: 8 * MiB, full: limits.etcdResponseBytes, copies: 0, maxShare: 1 / 16 },
    consulTxnResultBytes: { min: 4 * MiB, full: limits.consulTxnResultBytes, copies: 0, maxShare: 1 / 32 },
    gatewayResponseBytes: { min: 4 * MiB, full: Math.min(256 * MiB, heapShare(32)), copies: 0 },
  } satisfies Record<string, Rule>;
}

export type BudgetName = keyof ReturnType<typeof rulesFor>;
export type BudgetSizes = Readonly<Record<BudgetName, number>>;

export interface MemoryFacts {
  /** The memory of the host or container. */
  readonly hostBytes: number;
  /** How many members share it. Defaults to 1. */
  readonly members?: number;
  /** See `plannedHeap()`. */
  readonly heapBytes: number;
  /** The operator's settings, which are kept as they are, and do not change the other budgets. */
  readonly configured?: { readonly [Name in BudgetName | 'quotaBytes']?: number | undefined };
}

export interface MemoryPlan {
  readonly hostBytes: number;
  /** This member's share of the host. */
  readonly memoryBytes: number;
  /** True if the host is large enough that no budget is scaled down. */
  readonly isFullSize: boolean;
  readonly normal: BudgetSizes;
  /** The budgets while the member is short of memory. */
  readonly short: BudgetSizes;
  /** The memory in use if the quota and every budget are full. */
  readonly totalBytes: number;
}

export function planMemory({ hostBytes, members = 1, heapBytes, configured = {} }: MemoryFacts): MemoryPlan {
  const memoryBytes = Math.floor(hostBytes / members);
  const rules = Object.entries(rulesFor(heapBytes)) as [BudgetName, Rule][];
  const sum = (sizeOf: (rule: Rule, name: BudgetName) => number): number =>
    rules.reduce((total, [name, rule]) => total + (rule.copies ?? 1) * sizeOf(rule, name), runtimeBytes);
  const sizes = (sizeOf: (rule: Rule, name: BudgetName) => number): BudgetSizes =>
    Object.fromEntries(rules.map(([name, rule]) => [name, configured[name] ?? sizeOf(rule, name)])) as BudgetSizes;
  const minOf = ({ min, full }: Rule): number => Math.min(min, full);

  const spareBytes = memoryBytes - quotaOf(heapBytes) - sum(minOf);
  const fraction = Math.min(1, Math.max(0, spareBytes) / Math.max(1, sum(({ full }) => full) - sum(minOf)));
  const scaled = (rule: Rule): number => roundDown(minOf(rule) + fraction * (rule.full - minOf(rule)));
  const isFullSize = hostBytes >= fullSizeMemoryBytes;
  const normal = sizes((rule) =>
    isFullSize ? rule.full : Math.min(scaled(rule), roundDown((rule.maxShare ?? 1) * memoryBytes)),
  );
  return {
    hostBytes,
    memoryBytes,
    isFullSize,
    normal,
    short: sizes((rule, name) => (rule.shrinks ? Math.max(minOf(rule), roundDown(normal[name] / 4)) : normal[name])),
    totalBytes: (configured.quotaBytes ?? quotaOf(heapBytes)) + sum((_rule, name) => normal[name]),
  };
}

const roundDown = (bytes: number): number => Math.floor(bytes / (64 * KiB)) * 64 * KiB;

/** The budgets that are constants of `limits` at full size, and so have a size outside a member too. */
export type FixedBudgetName = BudgetName & keyof typeof limits;
