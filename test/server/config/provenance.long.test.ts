/** The history records who really wrote each version, whichever way it was written. */

import { expect, it, onTestFinished } from 'vitest';
import { connectWith } from '../../../src/client/client.js';
import type { ConfigClient, QuorateClient } from '../../../src/client/index.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { document, publish, rollback } from '../../core/machine/builders.js';
import { startMember } from '../../protocols/nacos/member.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { Users } from '../../support/users.js';
import { startApi } from '../api-client.js';

const name = 'prod/a.json';
const commit = '0123456789abcdef0123456789abcdef01234567';
const asBob = { author: 'bob', commit };

function clientOf(endpoints: string[], token?: string): QuorateClient {
  const client = connectWith({ endpoints, token, anonymous: !token }, { membersMs: Number.POSITIVE_INFINITY });
  onTestFinished(() => client.close());
  return client;
}

async function start() {
  const member = await startMember();
  const users = new Users(member.replica).enable();
  const colleague = () => {
    const { name, secret } = users.with('config write *', 'config approve *');
    const client = clientOf(member.endpoints, secret);
    return { name, secret, client, config: client.config };
  };
  const root = clientOf(member.endpoints, users.session('root')).config;
  await root.put(name, '{"n":1}');
  return { member, root, ann: colleague(), cy: colleague() };
}

const newest = async (config: ConfigClient, of = name) => (await config.history(of))[0];
const manual = { steps: [{ percent: 100 }], manual: true } as const;

const writes: Record<string, (client: QuorateClient) => Promise<unknown>> = {
  put: ({ config }) => config.put(name, '{}', asBob),
  delete: ({ config }) => config.delete(name, asBob),
  publish: ({ config }) => config.publish([{ name, put: '{}' }], asBob),
  rollback: ({ config }) => config.rollback(name, 1, asBob),
  release: ({ config }) => config.release(name, '{}', { ...manual, ...asBob }),
  proposal: ({ config }) => config.proposals.propose([{ name, put: '{}' }], { until: '+1h', ...asBob }),
  async copy({ config }) {
    await config.put('staging/a.json', '{}');
    await config.copy('staging', 'prod', [{ key: 'a.json' }], asBob);
  },
  async bulk(client) {
    const bulk = client.bulk(asBob);
    await bulk.publish(name, '{}');
    await bulk.end();
  },
  async layer({ config }) {
    await config.put('prod/base.json', '{}');
    await config.put(name, '{}', { layers: ['prod/base.json'] });
    await config.put('prod/base.json', '{"b":1}', asBob);
  },
};

it('records the user beside the stated author and commit for every kind of write', async () => {
  for (const [kind, write] of Object.entries(writes)) {
    const { root, ann } = await start();
    await write(ann.client);
    const { author, user, commit, rollbackTo } = (await newest(root)) ?? {};
    expect({ kind, author, user, commit, rollbackTo }).toEqual({
      kind,
      ...asBob,
      user: ann.name,
      rollbackTo: kind === 'rollback' ? 1 : undefined,
    });
  }
});

it('makes the user the author if none is stated', async () => {
  const { root } = await start();
  expect(await root.get(name)).toMatchObject({ author: 'root', user: 'root' });
});

it('records the user of HTTP and Nacos writes', async () => {
  const { member, ann } = await start();
  const http = async (method: string, route: string, body?: object) => {
    const headers = { authorization: `Bearer ${ann.secret}`, 'content-type': 'application/json' };
    const url = `http://${member.endpoints[0]}/api/v1/${route}/${name}`;
    return (await fetch(url, { method, headers, body: JSON.stringify(body) })).json();
  };
  await http('PUT', 'documents', { value: { text: '{}' }, commit });
  await http('POST', 'rollback', { toVersion: 1 });
  expect(await http('GET', 'history')).toMatchObject({
    versions: [{ user: ann.name, rollbackTo: 1 }, { user: ann.name, commit }, { user: 'root' }],
  });
  const form = { dataId: 'b', group: 'DEFAULT_GROUP', content: '1', src_user: 'bob', accessToken: ann.secret };
  await member.http('POST', 'v1/cs/configs', form);
  expect(await ann.config.get('default/b')).toMatchObject({ author: 'bob', user: ann.name });
});

it('attributes a proposal to its proposer, and its undo to the user who withdraws it', async () => {
  const { root, ann, cy } = await start();
  await root.putNamespace('prod', { approvals: 1 });
  const first = await ann.config.proposals.propose([{ name, put: '{}' }], { until: '+1h', commit });
  const { id } = await ann.config.proposals.propose([], { replaces: first.id });
  expect(await cy.config.proposals.approve(id)).toMatchObject({ state: 'TEMPORARY', commit });
  expect(await newest(root)).toMatchObject({ author: ann.name, user: ann.name, commit });
  await cy.config.proposals.withdraw(id);
  expect(await newest(root)).toMatchObject({ user: cy.name, rollbackTo: 1 });
  expect(await newest(root)).not.toHaveProperty('commit');
});

it('records who promotes a release, and keeps the provenance of its version', async () => {
  const { root, ann, cy } = await start();
  const release = await ann.config.release(name, '{}', { ...manual, ...asBob });
  const promoted = await cy.config.releases.promote(release, { author: 'bob' });
  expect(promoted).toMatchObject({ user: ann.name, commit, movedBy: 'bob', movedByUser: cy.name });
  expect(await root.get(name)).toMatchObject({ version: 2, user: ann.name, commit });
});

it('does not mark the dependents of a layer that is rolled back', async () => {
  const { root } = await start();
  await root.put('prod/b.json', '{}', { layers: [name] });
  await root.put(name, '{"n":2}');
  await root.rollback(name, 1);
  expect(await root.get('prod/b.json')).toMatchObject({ version: 3, user: 'root' });
  expect(await root.get('prod/b.json')).not.toHaveProperty('rollbackTo');
});

it('rejects a commit that is no hash', async () => {
  const { root } = await start();
  for (const commit of ['main', 'abc', 'a'.repeat(65), 'abcdef1\n', 'abcdef1-dirty-dirty'])
    await expect(root.put(name, '{}', { commit })).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
});

it('reads versions that were stored without their provenance', async () => {
  const replica = new FakeReplica({ level: replaySince.provenance - 1 });
  replica.apply({ ...publish([document(name, '{}')]), commit: 'a'.repeat(40) });
  replica.apply(rollback(name, 1));
  replica.upgrade();
  const api = await startApi(undefined, {}, replica);
  onTestFinished(() => api.stop());
  const history = await clientOf([`127.0.0.1:${api.server.port}`]).config.history(name);
  expect(history.flatMap((each) => [each.commit, each.rollbackTo])).toEqual(Array(4).fill(undefined));
});
