import { afterEach, expect, it, vi } from 'vitest';
import { seededRandom } from '../../../../src/base/random.js';
import { startApi } from '../../../server/api-client.js';
import { consulRequest } from '../../../support/agent.js';
import { HttpApi } from '../../../support/http-api.js';
import { chosenSeeds } from '../../../support/seeds.js';
import { http, publish, replica, users, withMember } from './member.js';

withMember();
afterEach(() => vi.restoreAllMocks());

it('a new version of a document is added to the recent changes without a scan', async () => {
  for (let n = 0; n < 30; n++) publish('prod', `d${n}`);
  await http.call('GET /changes', {});
  const walks = vi.spyOn(replica.machine, 'keysAt');
  publish('prod', 'd7');
  expect((await http.call('GET /changes', {})).changes[0]).toMatchObject({ key: 'd7' });
  expect(walks).not.toHaveBeenCalled();
});

it.each(chosenSeeds([1]))('the recent changes agree with a scan, for each caller: seed %i', async (seed) => {
  const random = seededRandom(seed);
  users.enable();
  const [root, narrow] = [users.session('root'), users.with('config read prod/*').secret];
  for (let step = 0; step < 60; step++) {
    const name = { namespace: random() < 0.7 ? 'prod' : 'test', key: `d${Math.floor(random() * 40)}` };
    publish(name.namespace, name.key);
    if (step % 25 === 24) await http.as(root).call('DELETE /documents/{namespace}/{key...}', name);
    if (step % 6 > 0) continue;
    // Another member has nothing cached.
    const other = await startApi(undefined, {}, replica);
    const fresh = new HttpApi(`127.0.0.1:${other.server.port}`);
    try {
      for (const secret of [root, narrow])
        expect((await http.as(secret).call('GET /changes', {})).changes).toEqual(
          (await fresh.as(secret).call('GET /changes', {})).changes,
        );
    } finally {
      await other.stop();
    }
  }
});

it("a host's page parses no unchanged node", async () => {
  const register = (n: number) =>
    consulRequest(http.endpoint, 'PUT catalog/register', { Node: `node-${n}`, Address: `127.0.0.${n}` });
  const read = () => http.call('GET /host', { address: '127.0.0.1' });
  for (let n = 1; n <= 5; n++) await register(n);
  await read();
  await register(6);
  const parse = vi.spyOn(JSON, 'parse');
  expect((await read()).host.nodes).toMatchObject([{ name: 'node-1' }]);
  expect(parse.mock.calls.filter(([text]) => /node-[2-5]/.test(text))).toEqual([]);
});
