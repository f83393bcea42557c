/** HTTP consumers of a real cluster. */
import { expect, it, onTestFinished } from 'vitest';
import { present } from '../../src/base/assert.js';
import { HttpConsumer } from '../server/config/http-consumer.js';
import { TestCluster } from '../support/cluster.js';

const name = 'prod/limit';

it('counts a consumer once as it moves between members and outlives one, and takes its rejection', async () => {
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster.stop());
  const leader = await cluster.leader();
  const { config } = cluster.client(...cluster.others(leader));
  const addresses = [leader, ...cluster.others(leader)].map((each) => cluster.member(each).client);
  await config.put(name, '1');
  const all = ['a', 'b'].map((each) => new HttpConsumer('', name, each));
  const pollAt = async (member: number, params = {}, some = all) => {
    for (const each of some) {
      each.endpoint = present(addresses[member], 'the member exists');
      await expect.poll(() => each.poll({ ttl: '5m', ...params }), { timeout: 30_000 }).toBeOneOf([200, 304]);
    }
  };
  for (const member of [0, 1, 2]) await pollAt(member);
  expect(await config.consumers(name, { waitMs: 20_000 })).toMatchObject({ total: 2, current: 2 });

  const release = await config.release(name, '2', { steps: [{ count: 1 }] });
  expect([release.chosen, release.of]).toEqual([1, 2]);
  await pollAt(1);
  await pollAt(0);
  expect(await config.consumers(name, { waitMs: 20_000 })).toMatchObject({ total: 2, current: 2 });

  await cluster.kill(leader);
  await pollAt(2);
  expect(await config.consumers(name, { waitMs: 30_000 })).toMatchObject({ total: 2, current: 2 });
  const canaries = all.filter(({ value }) => value === '2');
  await pollAt(1, { rejected: 'too high' }, canaries);
  expect(await release.ended()).toMatchObject({ state: 'TAKEN_BACK', why: expect.stringContaining('too high') });

  await pollAt(2, { leaving: '' }, canaries);
  expect([canaries[0]?.value, (await config.consumers(name)).total]).toEqual(['1', 1]);
}, 120_000);
