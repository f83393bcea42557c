import type { Cpu, CpuQuota } from '../../../src/base/system/cpu.js';

/** An operating system's counters, which the test advances. */
export class FakeCpu implements Cpu {
  readonly timerSlackMs = 3;
  used = 0;
  /** Undefined on a system that does not report it. */
  waited: number | undefined = 0;
  limit: CpuQuota | undefined;

  usedMs = () => this.used;
  waitedMs = () => this.waited;
  quota = () => this.limit;

  wait(ms: number): void {
    if (this.waited !== undefined) this.waited += ms;
  }
}
