/** The budgets that are in force in this process. They are global, as the memory itself is. */
import { mebibytes } from '../bytes.js';
import { QuorateError } from '../errors.js';
import { MiB } from '../limits/units.js';
import { limits } from '../limits.js';
import { heapLimit } from '../system/memory.js';
import {
  type BudgetName,
  type BudgetSizes,
  type FixedBudgetName,
  type MemoryFacts,
  type MemoryPlan,
  planMemory,
} from './budgets.js';

export interface MemoryReport {
  /** The member's share of its host or container. */
  readonly limitBytes: number;
  /** The memory of the host or container when the member started. */
  readonly startupLimitBytes: number;
  /** The memory that the kernel cannot reclaim, if it reports that. */
  readonly usedBytes: number | undefined;
  /** See `ProcessMemory.rejections`. The recent ones are those of the last minute. */
  readonly rejections: number;
  readonly recentRejections: number;
  /** The garbage collections that the member has forced. */
  readonly collections: number;
}

export class ProcessMemory {
  /** True while the member is close to its memory limit. The memory monitor sets it. */
  isShort = false;
  /** The memory that responses may still take. The memory monitor measures it, and each `ResponseClaim` lowers it. */
  spareBytes = Number.POSITIVE_INFINITY;
  /** Measures `spareBytes` now. The memory monitor sets it. */
  measure = (): void => {};
  /** The bytes claimed since the last call of `measure`. */
  unmeasuredBytes = 0;
  /** The total size of the responses under construction. */
  claimedBytes = 0;
  /** Garbage that does not show as growth of V8's sizes: native objects of unknown size, and abandoned responses. */
  untrackedBytes = 0;
  /** The number of requests rejected by a budget that would be larger with more memory. */
  rejections = 0;
  /** Called while the member is about to run out of memory. Each must free what it can. */
  readonly exhaustionListeners = new Set<() => void>();
  private plan: MemoryPlan | undefined;
  private unreduced: BudgetSizes | undefined;

  /** Called when a member starts. Until then, and in other programs, every budget has its full size. */
  start(facts: MemoryFacts): MemoryPlan {
    this.plan = planMemory(facts);
    this.unreduced = planMemory({ ...facts, hostBytes: Number.POSITIVE_INFINITY }).normal;
    return this.plan;
  }

  /** True in a member whose budgets are scaled down. */
  get isSmall(): boolean {
    return this.plan?.isFullSize === false;
  }

  budget(name: BudgetName): number {
    const { plan } = this;
    if (plan) return (this.isShort ? plan.short : plan.normal)[name];
    if (isFixed(name)) return limits[name];
    this.unreduced ??= planMemory({ hostBytes: Number.POSITIVE_INFINITY, heapBytes: heapLimit() }).normal;
    return this.unreduced[name];
  }

  /** Records that a request was rejected because this budget is full. */
  onRejected(name: BudgetName): void {
    if (this.plan && this.budget(name) !== this.unreduced?.[name]) this.rejections++;
  }
}

const isFixed = (name: BudgetName): name is FixedBudgetName => name in limits;

export const processMemory = new ProcessMemory();

/** Responses are never rejected below this total, so a member that stays close to its limit still serves lists. */
const guaranteedBytes = 8 * MiB;
/** Building a response also makes garbage of twice its size, faster than the monitor's own checks would notice. */
const measureEveryBytes = 2 * MiB;
/**
 * glibc's malloc maps a block of this size separately, and so returns it to the kernel, whatever its settings. The many
 * parts of a large response would otherwise stay resident after they are freed. Unused pages of a slab cost nothing.
 */
const slab = { bytes: 32 * MiB, fromBytes: 4 * MiB };

/**
 * The memory of a response under construction whose size nothing bounds, because its protocol has no pages. It may take
 * whatever the member has free, since a client that is rejected cannot ask for less.
 */
export class ResponseClaim {
  private bytes = 0;
  /** The unused rest of the current slab. */
  private free: Buffer | undefined;

  constructor(private readonly memory = processMemory) {}

  /** @throws QuorateError OVERLOADED, after releasing the claim */
  add(bytes: number): void {
    const { memory } = this;
    memory.unmeasuredBytes += bytes;
    if (memory.unmeasuredBytes >= measureEveryBytes) {
      memory.unmeasuredBytes = 0;
      memory.measure();
    }
    this.bytes += bytes;
    memory.claimedBytes += bytes;
    memory.spareBytes -= bytes;
    if (memory.spareBytes >= 0 || memory.claimedBytes <= guaranteedBytes) return;
    const message = `this member has too little free memory for a response of ${mebibytes(this.bytes)} or more; try again, read less at once, or give it more memory`;
    // The other responses can use this one's memory, so that they do not all fail together.
    memory.spareBytes += this.bytes;
    memory.untrackedBytes += this.bytes;
    memory.rejections++;
    this.release();
    throw new QuorateError('OVERLOADED', message);
  }

  /** Converts a part of the response to UTF-8, and adds it. */
  encode(text: string): Buffer {
    const length = Buffer.byteLength(text);
    this.add(length);
    if (!this.memory.isSmall || this.bytes < slab.fromBytes) return Buffer.from(text);
    if (!this.free || this.free.length < length) this.free = Buffer.allocUnsafeSlow(Math.max(slab.bytes, length));
    const part = this.free.subarray(0, this.free.write(text));
    this.free = this.free.subarray(length);
    return part;
  }

  /** Call when the response is complete or abandoned. */
  release(): void {
    this.memory.claimedBytes -= this.bytes;
    this.bytes = 0;
    this.free = undefined;
  }
}
