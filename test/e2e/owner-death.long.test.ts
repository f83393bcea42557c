/** How quickly consumers learn of instances whose owner crashed, with the default timers. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Health } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { type Observer, ViewObserver, WatchObserver } from '../support/observers.js';
import { ProviderProcess } from '../support/provider-process.js';
import { until } from '../support/until.js';

const ttlMs = 2_000;
/** The delay allowed beyond the TTL. */
const graceMs = 1_000;

describe('an instance whose owner is killed', () => {
  let cluster: TestCluster;
  const providers: ProviderProcess[] = [];
  const observers: Observer[] = [];
  beforeAll(async () => {
    cluster = await TestCluster.start({ timers: 'default' });
  });
  afterAll(async () => {
    await Promise.all(providers.map((provider) => provider.kill()));
    await Promise.all(observers.map((onlooker) => onlooker.close()));
    await cluster?.stop();
  });

  async function provide(id: string): Promise<ProviderProcess> {
    const provider = await ProviderProcess.start(cluster.endpoints, { service: 'mortal', ids: [id], ttlMs });
    providers.push(provider);
    return provider;
  }

  it('disappears from every view, watch and selection on every member within its TTL plus one second', async () => {
    const [dies] = await Promise.all([provide('dies'), provide('lives')]);
    const healths: readonly Health[] = ['PASSING'];
    for (const { name } of cluster.members) {
      const client = cluster.pinned(name);
      observers.push(
        await ViewObserver.of(client, 'mortal'),
        await ViewObserver.of(client, 'mortal', { healths }),
        new WatchObserver(client, 'mortal'),
      );
    }
    for (const { history } of observers) await until('it is listed', () => Object.hasOwn(history.at(-1) ?? {}, 'dies'));
    // The last renewal happened before this point.
    const start = performance.now();
    await dies.kill();
    const delays = await Promise.all(
      observers.map(async ({ history }) => {
        await until('it is gone', () => !Object.hasOwn(history.at(-1) ?? {}, 'dies'), 3 * ttlMs);
        return performance.now() - start;
      }),
    );
    expect(Math.max(...delays)).toBeLessThan(ttlMs + graceMs);
    for (const { history } of observers) expect(history.at(-1)).toEqual({ lives: 'PASSING' });
  });
});
