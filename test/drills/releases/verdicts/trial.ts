/** Follows one release, and checks its result against the backend's record of which server used which value. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Release } from '../../../../src/client/index.js';
import type { Verdict } from '../../drill.js';
import type { Shop } from '../outcomes/shop.js';

type Rollout = Parameters<Shop['site']['admin']['config']['release']>[2];

/** The time in which the service shows what is normal. */
const baselineMs = 75_000;

export class Trial {
  /** How long the release may run. The default steps take 10 minutes. */
  limitMs = 690_000;
  /** The analysis results so far, which explain a failed cell. */
  private readonly history: string[] = [];
  private lastResult = '';

  private constructor(
    private readonly shop: Shop,
    private latest: Release,
  ) {}

  static async start(shop: Shop, rollout?: Rollout): Promise<Trial> {
    const { config } = shop.site.admin;
    await config.policies.put(shop.document, { requireTraffic: true });
    await pause(baselineMs);
    return new Trial(shop, await config.releases.get(await config.release(shop.document, 'new', rollout)));
  }

  async canary(): Promise<string> {
    await this.until(() => this.shop.reached.size > 0);
    return [...this.shop.reached][0] ?? '';
  }

  /** Returns false if the release stops running first, or the time is up. */
  async until(holds: (release: Release) => boolean): Promise<boolean> {
    while (!holds(this.latest)) {
      if (this.latest.state !== 'RUNNING' || Date.now() > this.latest.beganAtMs + this.limitMs) return false;
      this.latest = await pause(2_000).then(() => this.shop.site.admin.config.releases.get(this.latest));
      const { state, why, judgement } = this.latest;
      const text = `${state}: ${state === 'RUNNING' ? (judgement?.why ?? why) : why}`;
      const result = text.replace(/\d+/g, '');
      if (result !== this.lastResult) this.history.push(`  ${this.seconds}s ${text}`);
      this.lastResult = result;
    }
    return true;
  }

  async expectPromotion(): Promise<Verdict> {
    const { site, holding, ports } = this.shop;
    if (!(await this.until(({ state }) => state === 'FOR_ALL'))) return this.failure('it was not promoted');
    const verdict = this.success('promoted');
    await site.until('every server has the new value', () => holding.size === ports.length);
    return verdict;
  }

  async expectRollback(reason: RegExp, maxServers = 1): Promise<Verdict> {
    const { site, holding, reached } = this.shop;
    if (!(await this.until(({ state }) => state === 'TAKEN_BACK'))) return this.failure('it was not rolled back');
    if (!reason.test(this.latest.why)) return this.failure(`the reason does not match ${reason}`);
    if (reached.size > maxServers) return this.failure(`the value reached ${reached.size} servers`);
    const verdict = this.success('back');
    await site.until('every server has the stable value', () => holding.size === 0);
    return verdict;
  }

  success(result: string): Verdict {
    return { summary: `${result} ${this.seconds}s` };
  }

  failure(violation: string): Verdict {
    return { summary: `${this.latest.state} ${this.seconds}s`, violation: [violation, ...this.history].join('\n') };
  }

  private get seconds(): number {
    return Math.round((Date.now() - this.latest.beganAtMs) / 1_000);
  }
}
