/** Znodes of the largest size must survive every way in which data is copied, whatever the members' settings. */
import { readFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { TestCluster } from '../../support/cluster.js';
import { quorate } from '../../support/command.js';
import { until } from '../../support/until.js';
import { Client, sendFourLetterWord } from './client.js';

const setting = 'limits: { zookeeperRequest: 3MiB }';
/** Together more than a connection's write queue holds. */
const paths = Array.from({ length: 14 }, (_, at) => `/large-${at + 10}`);
/** Fills a setData request to the ceiling. */
const dataOf = (path: string) => path.padEnd(limits.zookeeperMaxRequestBytes - 20 - path.length, path);

let cluster: TestCluster;
const addressOf = (name: string) => cluster.member(name).client;

async function expectAllAt(address = ''): Promise<void> {
  const client = await Client.openWithRetry(address);
  for (const path of paths) expect((await client.must('getData', path)).data === dataOf(path), path).toBe(true);
  const bytes = paths.length * (limits.zookeeperMaxRequestBytes - 20);
  expect(await sendFourLetterWord(address, 'mntr')).toContain(`zk_approximate_data_size\t${bytes}\n`);
  await client.wire.close();
}

beforeAll(async () => {
  // Only n1 has the setting.
  cluster = await TestCluster.prepare({ settings: `retention: { log: 1MiB }\n${setting}` });
  cluster.boot('n1');
  await until('n1 has read its settings', () => sendFourLetterWord(addressOf('n1'), 'ruok').catch(() => undefined));
  await writeFile(cluster.settingsPath, (await readFile(cluster.settingsPath, 'utf8')).replace(setting, ''));
  for (const name of ['n2', 'n3']) cluster.boot(name);
  await (await Client.openWithRetry(addressOf('n3'))).wire.close();
  await cluster.client().cluster.transferLeadership('n2');
  await cluster.kill('n3');
  await Promise.all(
    paths.map(async (path) => {
      const client = await Client.openWithRetry(addressOf('n1'), { timeoutMs: 300_000 });
      await client.must('create', path);
      await client.must('setData', path, { data: dataOf(path) });
      await client.wire.close();
    }),
  );
});
afterAll(() => cluster?.stop());

test('a leader with the default limit replicates and serves them, but accepts none itself', async () => {
  await expectAllAt(addressOf('n2'));
  const client = await Client.openWithRetry(addressOf('n2'));
  await expect(client.request('setData', '/', { data: 'x'.repeat(2_000_000) })).rejects.toThrow();
});

test('a member gets them in a Raft snapshot, and all members agree', async () => {
  await until('the log is trimmed', async () => (await cluster.pinned('n2').cluster.status()).firstIndex > 1);
  cluster.boot('n3');
  await expectAllAt(addressOf('n3'));
  expect(cluster.output('n3')).toContain('installed a Raft snapshot');
  expect(await quorate(cluster, 'status', '--hash')).toMatchObject({ code: 0 });
});

test("etcd's JSON gateway reads and watches them", async () => {
  const [path = ''] = paths;
  const [key, value] = [path, dataOf(path)].map((text) => Buffer.from(text).toString('base64'));
  const post = (route: string, body: object) =>
    fetch(`http://${addressOf('n3')}/v3/${route}`, { method: 'POST', body: JSON.stringify(body) });
  expect((await (await post('kv/range', { key })).text()).includes(`"${value}"`)).toBe(true);
  const watch = await post('watch', { create_request: { key, start_revision: 1 } });
  let received = '';
  for await (const chunk of watch.body ?? []) {
    received += Buffer.from(chunk).toString();
    if (received.includes(`"${value}"`)) break;
  }
  expect(received.includes(`"${value}"`)).toBe(true);
});

test('a backup restores them to a cluster with the default limit', async () => {
  expect(await quorate(cluster, 'snapshot', 'save', 'saved')).toMatchObject({ code: 0 });
  const restored = await TestCluster.prepare({ members: 1, cluster: 'restored' });
  onTestFinished(() => restored.stop());
  expect(await quorate(restored, 'snapshot', 'restore', `${cluster.directory}/saved`)).toMatchObject({ code: 0 });
  restored.boot('n1');
  await expectAllAt(restored.endpoints[0]);
});

test('an export can be imported by a cluster with the setting, and another one names the setting', async () => {
  const file = `${cluster.directory}/export.jsonl`;
  const { code, output } = await quorate(cluster, 'export');
  expect(code).toBe(0);
  await writeFile(file, output);
  const [usual, generous] = await Promise.all([
    TestCluster.start({ members: 1 }),
    TestCluster.start({ members: 1, settings: setting }),
  ]);
  onTestFinished(() => usual.stop());
  onTestFinished(() => generous.stop());
  const rejected = await quorate(usual, 'import', file);
  expect(rejected).toMatchObject({ code: 1, errors: expect.stringContaining('limits.zookeeperRequest') });
  expect(await quorate(generous, 'import', file)).toMatchObject({ code: 0 });
  await expectAllAt(generous.endpoints[0]);
});
