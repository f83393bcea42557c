import { afterEach, expect, it, vi } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { Directory } from '../../../src/protocols/eureka/directory.js';
import { chosenSeeds } from '../../support/seeds.js';
import { startMember } from './member.js';

afterEach(() => vi.restoreAllMocks());

it("an application's or VIP address's list is rebuilt only for its own changes, and no list but the full one walks all", async () => {
  const { rest } = await startMember();
  const readAll = async () => {
    for (const path of ['apps/WEB', 'vips/shop', 'svips/shop', 'apps/delta']) await rest.must(`GET ${path}`);
  };
  await rest.register('WEB', 'a', { vipAddress: 'shop', secureVipAddress: 'shop' });
  await readAll();
  await rest.register('DB', 'b');
  const all = vi.spyOn(Directory.prototype, 'all', 'get');
  await readAll();
  expect(all).not.toHaveBeenCalled();
  const group = vi.spyOn(Directory.prototype, 'group');
  await rest.register('DB', 'c');
  await readAll();
  expect(group).not.toHaveBeenCalled();
});

it.each(chosenSeeds([1, 2]))(
  'the partial lists and the hash code agree with the full registry: seed %i',
  async (seed) => {
    const random = seededRandom(seed);
    const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)] as T;
    const { rest, registry } = await startMember();
    const many = `x,${[...'123456789']}`;
    for (let step = 0; step < 30; step++) {
      const [app, id] = [pick(['WEB', 'DB']), pick(['a', 'b', 'c'])];
      const fields = {
        vipAddress: pick(['x', 'y', 'x,y', 'y,y', many]),
        status: pick(['UP', 'UP', 'DOWN']),
        metadata: { version: pick(['v1', 'v2']) },
      };
      const split = [{ version: pick(['v1', 'v2']), percent: 100 }];
      await pick([
        () => rest.register(app, id, fields),
        () => rest.register(app, id, fields),
        () => rest.register(app, id, fields),
        () => rest.request(`DELETE apps/${app}/${id}`),
        () => registry.putService('default', app.toLowerCase(), { routing: { split } }),
      ])();
      const { apps__hashcode } = await rest.applications();
      expect((await rest.applications('apps/delta')).apps__hashcode).toBe(apps__hashcode);
      const all = await rest.instances('apps');
      const web = await rest.request('GET apps/WEB');
      expect(web.status === 404 ? [] : JSON.parse(web.text).application.instance).toEqual(
        all.filter((each) => each.app === 'WEB'),
      );
      // A VIP address whose instances are all withheld by a split lists them anyway.
      for (const vip of 'xy') {
        const hasVip = ({ vipAddress }: { vipAddress?: unknown }) => String(vipAddress).split(',').includes(vip);
        const listed = await rest.instances(`vips/${vip}`);
        expect(listed).toEqual(expect.arrayContaining(all.filter(hasVip)));
        expect(listed.every(hasVip)).toBe(true);
        for (const { app, instanceId, status } of listed)
          expect(await rest.instance(`apps/${app}/${instanceId}`)).toMatchObject({ status });
      }
    }
  },
);
