import type { Browser, Page } from 'playwright-core';
import type { InstanceRef, QuorateClient } from '../../src/client/index.js';
import { Visitor } from '../../test/console/browser.js';
import type { TestCluster } from '../../test/support/cluster.js';
import { inParallel } from '../in-parallel.js';

export type Figures = AsyncIterable<{ name: string; value: number; limit: number; unit: string; note: string }>;

export const instances = 10_000;
const services = 2000;
export const callsAtOnce = 200;

export function instanceOf(n: number): InstanceRef {
  return { namespace: 'bench', service: `service-${n % services}`, id: `i-${n % instances}` };
}

/** A populated registry, and browser pages that view it through the first member. */
export class World {
  readonly client: QuorateClient;

  private constructor(
    readonly cluster: TestCluster,
    readonly browser: Browser,
  ) {
    this.client = cluster.client();
  }

  static async of(cluster: TestCluster, browser: Browser): Promise<World> {
    const world = new World(cluster, browser);
    await world.register(instanceOf);
    return world;
  }

  /** Registers instances with long leases, so that nothing changes unless a measurement causes it. */
  register(nameOf: (n: number) => InstanceRef): Promise<void> {
    return inParallel(instances, callsAtOnce, async (n) => {
      const place = { address: `10.0.${n >> 8}.${n & 255}`, port: 8080, zone: 'abc'.charAt(n % 3) };
      await this.client.registry.grant(
        { ...nameOf(n), ...place, version: '1.4.2' },
        { ttlMs: 3_600_000, timeoutMs: 60_000 },
      );
    });
  }

  /** Opens a page with an empty cache. */
  async newPage(): Promise<Page> {
    return (await Visitor.of(this.browser, this.cluster.endpoints)).context.newPage();
  }

  async open(path: string): Promise<Page> {
    const page = await this.newPage();
    await page.goto(path);
    await page.locator('tbody a').first().waitFor();
    return page;
  }

  async closePages(): Promise<void> {
    await Promise.all(this.browser.contexts().map((context) => context.close()));
  }
}

/**
 * Returns page code for a promise that resolves to `clock` once a frame is painted in which `condition` holds. Both
 * arguments are JavaScript expressions.
 */
export function whenPainted(condition: string, clock: string): string {
  return `new Promise((resolve) => new MutationObserver((_, observer) => {
    if (!(${condition})) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => resolve(${clock})));
  }).observe(document, { subtree: true, childList: true, characterData: true }))`;
}
