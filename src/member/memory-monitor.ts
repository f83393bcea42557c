/**
 * Keeps a member within its memory limit, which V8 does not know. V8 lets 64 MiB of dead buffers accumulate, does not
 * count LevelDB's batches at all, and lets the heap grow to four times its live size. So the monitor collects that
 * garbage in time, and shrinks the budgets for requests when the member is close to the limit anyway.
 */

import { mebibytes } from '../base/bytes.js';
import { MiB } from '../base/limits/units.js';
import type { Log } from '../base/log.js';
import type { MemoryPlan } from '../base/memory/budgets.js';
import type { MemoryReport, ProcessMemory } from '../base/memory/process-memory.js';
import type { MemoryGauges } from '../base/system/memory-use.js';

/** Shares of the member's memory. The rest is for its code, which is mapped, and for the kernel's socket buffers. */
const collectShare = 0.7;
const relievedShare = 0.75;
const shortShare = 0.8;
/** Memory is exhausted when less than this is free, since a burst can take most of it between two checks. */
const minFree = { bytes: 80 * MiB, share: 0.1 };
/** Large responses must leave this much free, or this share if that is less. */
const responseMargin = { bytes: 128 * MiB, share: 0.125 };
/**
 * The pause between collections near the limit while nothing is allocated. It grows with the heap, as a collection's
 * cost does, and with each repetition.
 */
const idle = { ms: 1_000, perHeapBytes: 64 * MiB, maxFactor: 8 };
/** A member that uses less than half of its memory, and has budgets of full size, is measured only this often. */
const relaxedMs = 1_000;
const warnEveryMs = 60_000;
const rejectionWindowMs = 60_000;

export class MemoryMonitor {
  private usedBytes = 0;
  private measuredAt = Number.NEGATIVE_INFINITY;
  private warnedAt = Number.NEGATIVE_INFINITY;
  /** The smallest sizes since the last full collection. Anything above them may be garbage. */
  private floor = { heapBytes: Number.POSITIVE_INFINITY, externalBytes: Number.POSITIVE_INFINITY };
  private untrackedFloor = 0;
  private collections = 0;
  private collectedAt = Number.NEGATIVE_INFINITY;
  private idleFactor = 1;
  /** True if the member has been near its limit since the last collection that found it idle. */
  private wasNearLimit = false;
  /** The count of rejections, once a second, oldest first. */
  private readonly history: { readonly at: number; readonly rejections: number }[] = [];

  constructor(
    private readonly plan: MemoryPlan,
    private readonly memory: ProcessMemory,
    private readonly gauges: MemoryGauges,
    private readonly log: Log,
  ) {
    gauges.onCollected(() => this.resetFloor());
    memory.measure = () => this.tick(this.measuredAt);
  }

  get report(): MemoryReport {
    const { rejections } = this.memory;
    return {
      limitBytes: this.plan.memoryBytes,
      startupLimitBytes: this.plan.hostBytes,
      usedBytes: this.gauges.unreclaimableBytes(),
      rejections,
      recentRejections: rejections - (this.history[0]?.rejections ?? 0),
      collections: this.collections,
    };
  }

  tick(now: number): void {
    const { memoryBytes, isFullSize, normal } = this.plan;
    if (isFullSize && 2 * this.usedBytes < memoryBytes && now - this.measuredAt < relaxedMs) return;
    this.measuredAt = now;
    this.recordRejections(now);
    const { heapBytes, externalBytes } = this.gauges.v8();
    const { floor } = this;
    floor.heapBytes = Math.min(floor.heapBytes, heapBytes);
    floor.externalBytes = Math.min(floor.externalBytes, externalBytes);
    this.usedBytes = this.gauges.unreclaimableBytes() ?? heapBytes + externalBytes;
    // Before any collection, because the kernel enforces the limit at the peaks.
    this.updateShortage(now);

    // A collection stops the member for a time in proportion to its heap, so a large one needs more garbage.
    const offHeapGarbage = externalBytes - floor.externalBytes + this.memory.untrackedBytes - this.untrackedFloor;
    const isWorthwhile = !isFullSize && offHeapGarbage >= Math.max(normal.garbageBytes, floor.heapBytes / 2);
    const isUrgent =
      this.usedBytes >= (isFullSize ? shortShare : collectShare) * memoryBytes &&
      offHeapGarbage + heapBytes - floor.heapBytes >= Math.max(normal.garbageBytes, floor.heapBytes / 4);
    if (isWorthwhile || isUrgent) {
      this.idleFactor = 1;
      this.collect(now);
    } else if (this.wasNearLimit && now - this.collectedAt >= this.idleMs) {
      // Data that was live at the last collection, such as a large response, dies without any growth to show it.
      this.idleFactor = Math.min(2 * this.idleFactor, idle.maxFactor);
      this.wasNearLimit = false;
      this.collect(now);
    }
    // On a small member, the thread that validates documents must still fit below the point at which it is stopped.
    const roomBytes = (isFullSize ? 1 : 2) * normal.garbageBytes;
    this.wasNearLimit ||= this.usedBytes + roomBytes >= Math.min(this.exhaustedBytes, shortShare * memoryBytes);
    this.memory.spareBytes =
      memoryBytes - this.usedBytes - Math.min(responseMargin.bytes, responseMargin.share * memoryBytes);
  }

  private get idleMs(): number {
    return this.idleFactor * idle.ms * Math.max(1, this.floor.heapBytes / idle.perHeapBytes);
  }

  /** Members that are far too small still validate documents while they are idle. */
  private get exhaustedBytes(): number {
    const { memoryBytes } = this.plan;
    return memoryBytes - Math.min(memoryBytes / 3, Math.max(minFree.bytes, minFree.share * memoryBytes));
  }

  private collect(now: number): void {
    this.gauges.collect();
    this.collections++;
    this.collectedAt = now;
    this.resetFloor();
    this.usedBytes = this.gauges.unreclaimableBytes() ?? this.floor.heapBytes + this.floor.externalBytes;
  }

  private resetFloor(): void {
    this.floor = this.gauges.v8();
    this.untrackedFloor = this.memory.untrackedBytes;
  }

  /** Writes never stop altogether, because malloc may keep freed memory, and then the shortage would never end. */
  private updateShortage(now: number): void {
    const { usedBytes, memory } = this;
    const { memoryBytes } = this.plan;
    memory.isShort = usedBytes >= (memory.isShort ? relievedShare : shortShare) * memoryBytes;
    if (usedBytes > this.exhaustedBytes) for (const listener of memory.exhaustionListeners) listener();
    if (!memory.isShort || now - this.warnedAt < warnEveryMs) return;
    this.warnedAt = now;
    this.log.warn(
      {},
      `this member uses ${mebibytes(usedBytes)} of its ${mebibytes(memoryBytes)} of memory, so it accepts fewer requests at a time: give it more memory`,
    );
  }

  private recordRejections(now: number): void {
    const { history } = this;
    if (now - (history.at(-1)?.at ?? Number.NEGATIVE_INFINITY) < relaxedMs) return;
    history.push({ at: now, rejections: this.memory.rejections });
    while (history[0] && now - history[0].at > rejectionWindowMs) history.shift();
  }
}
