import { expect, it, onTestFinished } from 'vitest';
import { type Key, NO_LEASE } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import { currentVersion } from '../../../src/core/machine/kv/range-query.js';
import { RecordTxn } from '../../../src/server/call/record-txn.js';
import { runCli } from '../../cli/run-cli.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { register } from '../../support/registered.js';
import { until } from '../../support/until.js';
import { startApi } from '../api-client.js';

const nodeKey = (name: string) => `/quorate/consul/node/${name}` as Key;

/** A member whose state holds nodes with `"Address":5`, as 0.2.0 stored them. */
async function poisoned(...names: string[]) {
  const replica = new FakeReplica();
  Object.assign(replica, { members: replica.members.slice(0, 1) });
  replica.advance(0);
  const storeNode = (name: string, address: unknown, meta = {}) => {
    const txn = new RecordTxn(replica.machine);
    txn.put(nodeKey(name), JSON.stringify({ name, address, meta, external: true }), NO_LEASE);
    replica.apply(txn.command(true));
  };
  for (const name of names) storeNode(name, 5);
  storeNode('good', '10.0.0.1');
  register(replica);
  const api = await startApi(silentLog, { alarms: { set: (kind, alarms) => replica.raise(kind, alarms) } }, replica);
  onTestFinished(() => api.stop());
  const endpoint = `127.0.0.1:${api.server.port}`;
  Object.assign(replica, { members: [{ ...replica.members[0], clientAddress: endpoint }] });
  const quorate = async (...words: string[]) => {
    const { code, output, errors } = await runCli(words, { endpoints: endpoint });
    return { code, output: output + errors };
  };
  const listed = async () => JSON.parse((await quorate('cluster', 'invalid-records', '-o', 'json')).output);
  return { replica, storeNode, quorate, listed };
}

it('raises an alarm for invalid records and clears it once they are replaced', async () => {
  const { replica, storeNode } = await poisoned('db1');
  await until('the alarm is raised', () => replica.alarms.some(({ kind }) => kind === 'record'));
  expect(replica.alarms[0]?.message).not.toContain('db1');
  storeNode('db1', '10.0.0.2');
  await until('alarm cleared', () => replica.alarms.length === 0);
});

it('doctor lists invalid records, including those stored after the first scan', async () => {
  const { storeNode, quorate, listed } = await poisoned('db2');
  expect(await listed()).toEqual({
    records: [{ key: nodeKey('db2'), problem: 'address is not a string', unusable: true }],
    total: 1,
  });
  storeNode('db1', ['x']);
  const { code, output } = await quorate('doctor');
  expect(code).toBe(4);
  expect(output).toMatch(/failure +records .*node\/db1: address is not a string\n.*node\/db2: address is not/);
  expect(output).toContain('quorate cluster invalid-records --delete');
});

it('deletes invalid records, and never a valid one', async () => {
  const { replica, quorate, listed } = await poisoned('db1', 'db2', 'db3');
  const remove = (...keys: string[]) => quorate('cluster', 'invalid-records', '--delete', ...keys);
  expect(await remove(nodeKey('db1'), nodeKey('good'))).toMatchObject({ code: 3 });
  expect((await listed()).total).toBe(3);
  expect(await remove(nodeKey('db1'))).toMatchObject({ code: 0, output: expect.stringContaining('deleted 1 invalid') });
  expect((await remove()).output).toContain('deleted 2 invalid records');
  expect(await listed()).toEqual({ records: [], total: 0 });
  expect(replica.alarms).toEqual([]);
  expect(currentVersion(replica.machine, nodeKey('good'))).toBeDefined();
});

it('warns about an invalid record that is still served, and deletes it only by explicit key', async () => {
  const { replica, storeNode, quorate, listed } = await poisoned('db2');
  storeNode('db1', '10.0.0.2', { rack: 1 });
  expect((await listed()).records).toMatchObject([{ key: nodeKey('db2') }, { key: nodeKey('db1'), unusable: false }]);
  expect((await quorate('cluster', 'invalid-records', '--delete')).output).toContain('node/db2\ndeleted 1 invalid');
  expect(replica.alarms).toEqual([]);
  expect((await quorate('doctor')).output).toMatch(/warning +records .*node\/db1: meta .* \(still served\)/);
  await quorate('cluster', 'invalid-records', '--delete', nodeKey('db1'));
  expect((await listed()).total).toBe(0);
});

it('lists the first 1,000 invalid records and deletes all of them', async () => {
  const { quorate, listed } = await poisoned(...Array.from({ length: 1_005 }, (_, i) => `db${i}`));
  const { records, total } = await listed();
  expect([records.length, total]).toEqual([1_000, 1_005]);
  expect((await quorate('cluster', 'invalid-records', '--delete')).output).toContain('deleted 1005 invalid records');
});
