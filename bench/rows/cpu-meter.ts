import { usage } from '../usage.js';
import type { Setting } from './row.js';

/** Measures the CPU use of the members and the load generator during a load, in percent of one core. */
export class CpuMeter {
  private before: number[] = [];
  private used: number[] = [];
  private driver = process.cpuUsage();
  private driverSeconds = 0;
  private began = 0;
  private seconds = 0;

  constructor(private readonly setting: Pick<Setting, 'cluster' | 'onBegin' | 'onEnd'>) {}

  async begin(): Promise<void> {
    await this.setting.onBegin?.();
    this.before = await this.read();
    this.driver = process.cpuUsage();
    this.began = performance.now();
  }

  async end(): Promise<void> {
    const { user, system } = process.cpuUsage(this.driver);
    this.seconds = (performance.now() - this.began) / 1_000;
    this.driverSeconds = (user + system) / 1e6;
    const after = await this.read();
    await this.setting.onEnd?.();
    this.used = after.map((seconds, i) => seconds - (this.before[i] ?? 0));
  }

  get shares(): { membersCpu: number; loadCpu: number } {
    const members = this.used.reduce((sum, seconds) => sum + seconds, 0);
    return { membersCpu: (100 * members) / this.seconds, loadCpu: (100 * this.driverSeconds) / this.seconds };
  }

  private read(): Promise<number[]> {
    const { cluster } = this.setting;
    return Promise.all(cluster.running.map(async (member) => (await usage(cluster.pid(member))).cpuSeconds));
  }
}
