/**
 * Measures how much of the time this member is ready to run but gets no CPU, and logs a shortage. A starved member is
 * late for everything, so without this figure its disk or the network would be blamed.
 */
import { type CpuReport, cpuAdvice, cpuWaitText, isStarved } from '../../base/cpu-shortage.js';
import type { Cpu, CpuQuota } from '../../base/system/cpu.js';
import type { ReplicaOptions } from '../options.js';

const sampleMs = 1_000;
/** The worse window counts, so that a shortage shows soon, and still shows when someone looks. */
const windowsMs = { short: 10_000, long: 30_000 };
const warnIntervalMs = 60_000;
/** A longer gap between ticks is more likely a suspended process than a starved one. */
const maxLateMs = 1_000;
/** Time keeps counting against a disk at least at this rate, so that a starved member still detects a stall. */
const minRunShare = 0.1;

interface Sample {
  readonly at: number;
  readonly waitedMs: number;
  readonly quota: CpuQuota | undefined;
}

export class CpuWait {
  /** The total wait since the first tick. */
  waitedMs = 0;
  /** How much of the last tick the process was able to run. */
  runMs: number;
  private samples: Sample[] = [];
  private tickedAt: number | undefined;
  /** The lateness of the ticks since the last sample. */
  private lateMs = 0;
  /** The operating system's counters at the last sample. */
  private counters: { readonly usedMs: number; readonly waitedMs: number | undefined } | undefined;
  /** The share of waiting between the last two samples. */
  private latestShare = 0;
  private warnedAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: Pick<ReplicaOptions, 'cpu' | 'tickMs' | 'log'>) {
    this.runMs = options.tickMs;
  }

  /** Undefined until there are two samples. */
  get report(): CpuReport | undefined {
    const last = this.samples.at(-1);
    if (!last || this.samples.length < 2) return undefined;
    const [short, long] = [this.reportOver(windowsMs.short, last), this.reportOver(windowsMs.long, last)];
    return short.waitShare >= long.waitShare ? short : long;
  }

  /** True if the member was starved during the last second or so. */
  get isStarvedNow(): boolean {
    return isStarved({ waitShare: this.latestShare, throttledShare: this.report?.throttledShare ?? 0 });
  }

  tick(now: number): void {
    const { cpu, tickMs } = this.options;
    if (!cpu) return;
    const gapMs = now - (this.tickedAt ?? now);
    this.tickedAt = now;
    this.lateMs += Math.min(maxLateMs, Math.max(0, gapMs - tickMs - cpu.timerSlackMs));
    const last = this.samples.at(-1);
    if (!last || now - last.at >= sampleMs) this.sample(cpu, now, last);
    this.runMs = Math.min(tickMs, gapMs * Math.max(minRunShare, 1 - this.latestShare));
  }

  private sample(cpu: Cpu, now: number, last: Sample | undefined): void {
    const [before, after] = [this.counters, { usedMs: cpu.usedMs(), waitedMs: cpu.waitedMs() }];
    if (before && last) {
      // Without the kernel's figure, count the lateness that this process's own work does not explain.
      const waitedMs =
        before.waitedMs === undefined || after.waitedMs === undefined
          ? Math.max(0, this.lateMs - (after.usedMs - before.usedMs))
          : after.waitedMs - before.waitedMs;
      this.waitedMs += waitedMs;
      this.latestShare = waitedMs / (now - last.at);
    }
    this.counters = after;
    this.lateMs = 0;
    this.samples.push({ at: now, waitedMs: this.waitedMs, quota: cpu.quota() });
    while (now - (this.samples[1]?.at ?? now) >= windowsMs.long) this.samples.shift();
    if (now - this.warnedAt >= warnIntervalMs) this.warnIfStarved(now);
  }

  private reportOver(windowMs: number, last: Sample): CpuReport {
    const first = this.samples.findLast(({ at }) => last.at - at >= windowMs) ?? this.samples[0] ?? last;
    const { quota } = last;
    // The quota may have been set during the window.
    const before = this.samples.find((each) => each.at >= first.at && each.quota)?.quota;
    const counted = (field: 'periods' | 'throttledPeriods') =>
      before && quota ? Math.max(0, quota[field] - before[field]) : 0;
    return {
      // A new member is judged by a whole window too, because starting takes a burst of CPU time.
      waitShare: Math.min(1, (last.waitedMs - first.waitedMs) / Math.max(windowMs, last.at - first.at)),
      estimated: this.counters?.waitedMs === undefined,
      quotaCores: quota?.cores ?? 0,
      throttledShare: Math.min(1, counted('throttledPeriods') / Math.max(1, counted('periods'))),
    };
  }

  private warnIfStarved(now: number): void {
    const { report } = this;
    if (!report || !isStarved(report) || !this.isStarvedNow) return;
    this.warnedAt = now;
    this.options.log.warn(
      { runbook: 'docs/operations/runbook.md#cpu-starvation' },
      `this member is short of CPU time: it ${cpuWaitText(report)}. To fix this, ${cpuAdvice(report)}`,
    );
  }
}
