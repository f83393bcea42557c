/** The budgets that are in force in this process. They are global, as the memory itself is. */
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
  /** The bytes handed to native objects that the garbage collector frees, but whose size it does not know. */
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
