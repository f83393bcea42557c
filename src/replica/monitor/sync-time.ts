/**
 * Measures how long the disk itself has recently taken to sync. The time until a write's callback runs also includes
 * waiting for a CPU, the CPU time of the write, and whatever else the event loop was doing.
 *
 * A few syncs per second are watched with a short timer, which shows the pauses of the process. That gives two lower
 * bounds, and the higher one counts:
 * - The time in which the process was neither paused nor computing. This works for writes of any size, but shrinks as
 *   the member gets busier.
 * - The duration without the pauses at its start and end, when a thread must run to start the write and to notice that it
 *   is done. This works on a busy member, but only for small writes, and only for the faster ones: the others may have
 *   waited for LevelDB's own work.
 */
import { afterUnref } from '../../base/async/timers.js';
import type { Cpu } from '../../base/system/cpu.js';
import type { Entry } from '../../core/raft/types.js';
import type { ReplicaOptions } from '../options.js';

const sampleEveryMs = 250;
const watchEveryMs = 5;
/** Samples count until they are this much older than the newest one. */
const recent = { ms: 30_000, samples: 16 };
/** The share of the slowest samples that is ignored, so that a single hiccup is not a slow disk. */
const outlierShare = 1 / 8;
/** A write of this size needs next to no CPU time. */
const smallBytes = 64 * 1024;
const minSmallSamples = 3;
/** The status reports 0 for "not measured". */
const minMs = 0.01;

interface Sample {
  readonly at: number;
  readonly idleMs: number;
  /** Undefined for a large write. */
  readonly unpausedMs: number | undefined;
}

type Options = Pick<ReplicaOptions, 'cpu'> & { readonly scheduler: Pick<ReplicaOptions['scheduler'], 'now' | 'after'> };

export class SyncTime {
  private samples: Sample[] = [];
  private sampledAt = Number.NEGATIVE_INFINITY;
  private endWatch: (() => void) | undefined;

  constructor(private readonly options: Options) {}

  /** Undefined before the first sync. */
  get recentMs(): number | undefined {
    const idle = this.samples.map(({ idleMs }) => idleMs).sort((a, b) => a - b);
    if (idle.length === 0) return undefined;
    const usual = idle.slice(0, Math.max(1, Math.floor(idle.length * (1 - outlierShare))));
    const small = this.samples.flatMap(({ unpausedMs }) => unpausedMs ?? []).sort((a, b) => a - b);
    const quartileMs = small.length >= minSmallSamples ? (small[Math.floor(small.length / 4)] ?? 0) : 0;
    return Math.max(minMs, quartileMs, usual.reduce((sum, ms) => sum + ms) / usual.length);
  }

  /** Called for each synced write of the Raft log. */
  onSyncing(entries: readonly Pick<Entry, 'data'>[], now: number): void {
    if (now - this.sampledAt < sampleEveryMs) return;
    this.endWatch = this.watch(entries.reduce((bytes, { data }) => bytes + data.length, 0));
  }

  onWritten(): void {
    this.endWatch?.();
    this.endWatch = undefined;
  }

  /** Call this when a synced write has been handed to the store, and call the result when it completes. */
  watch(bytes: number): () => void {
    const { cpu, scheduler } = this.options;
    const startedAt = scheduler.now();
    this.sampledAt = startedAt;
    const pauses = cpu && new Pauses(cpu, scheduler);
    return () => {
      pauses?.stop();
      const at = scheduler.now();
      const unpausedMs = bytes <= smallBytes ? at - startedAt - (pauses?.atEdgesMs ?? 0) : undefined;
      this.samples.push({ at, idleMs: pauses?.idleMs ?? at - startedAt, unpausedMs });
      this.samples = this.samples.filter((each) => at - each.at <= recent.ms).slice(-recent.samples);
    };
  }
}

/** Divides the time until stop() into steps. A step that ends late is a pause. */
class Pauses {
  /** The time of the other steps, less the CPU time that the process used in them. */
  idleMs = 0;
  /** The pauses in the first step and in the last two, since a late timer runs just before the write's callback. */
  private readonly edges: number[] = [];
  private steppedAt: number;
  private usedMs: number;
  private cancel: () => void;

  constructor(
    private readonly cpu: Cpu,
    private readonly scheduler: Options['scheduler'],
  ) {
    this.steppedAt = scheduler.now();
    this.usedMs = cpu.usedMs();
    this.cancel = this.schedule();
  }

  get atEdgesMs(): number {
    return this.edges.reduce((sum, ms) => sum + ms, 0);
  }

  stop(): void {
    this.cancel();
    this.step();
  }

  private schedule(): () => void {
    return (this.scheduler.after ?? afterUnref)(watchEveryMs, () => {
      this.step();
      this.cancel = this.schedule();
    });
  }

  private step(): void {
    const [now, usedMs] = [this.scheduler.now(), this.cpu.usedMs()];
    const ms = now - this.steppedAt;
    const isPause = ms > watchEveryMs + this.cpu.timerSlackMs;
    if (!isPause) this.idleMs += Math.max(0, ms - (usedMs - this.usedMs));
    if (this.edges.push(isPause ? ms : 0) > 3) this.edges.splice(1, 1);
    this.steppedAt = now;
    this.usedMs = usedMs;
  }
}
