/** How quickly consumers learn of instances whose owner crashed, with the default timers. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Health } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { type Onlooker, ViewingOnlooker, WatchingOnlooker } from '../support/onlookers.js';
import { ProviderProcess } from '../support/provider-process.js';
import { until } from '../support/until.js';

const ttlMs = 2_000;
/** The delay allowed beyond the TTL. */
const graceMs = 1_000;

describe('an instance whose owner is killed', () => {
  let cluster: TestCluster;
  const providers: ProviderProcess[] = [];
  const onlookers: Onlooker[] = [];
  beforeAll(async () => {
    cluster = await TestCluster.start({ timers: 'default' });
  });
  afterAll(async () => {
    await Promise.all(providers.map((provider) => provider.kill()));
    await Promise.all(onlookers.map((onlooker) => onlooker.close()));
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
      onlookers.push(
        await ViewingOnlooker.of(client, 'mortal'),
        await ViewingOnlooker.of(client, 'mortal', { healths }),
        new WatchingOnlooker(client, 'mortal'),
      );
    }
    for (const { looks } of onlookers) await until('it is listed', () => Object.hasOwn(looks.at(-1) ?? {}, 'dies'));
    // The last renewal happened before this point.
    const start = performance.now();
    await dies.kill();
    const heard = await Promise.all(
      onlookers.map(async ({ looks }) => {
        await until('it is gone', () => !Object.hasOwn(looks.at(-1) ?? {}, 'dies'), 3 * ttlMs);
        return performance.now() - start;
      }),
    );
    expect(Math.max(...heard)).toBeLessThan(ttlMs + graceMs);
    for (const { looks } of onlookers) expect(looks.at(-1)).toEqual({ lives: 'PASSING' });
  });
});
