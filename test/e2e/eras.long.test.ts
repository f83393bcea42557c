/** What clients see when their cluster is restored from a backup, or re-created, at the same address. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { QuorateClient } from '../../src/client/index.js';
import { Client as ZooKeeper } from '../protocols/zookeeper/client.js';
import { consulRequest } from '../support/agent.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, RunningCommand } from '../support/command.js';
import { recreate, restoreInPlace, saveBackup } from '../support/restore.js';
import { until } from '../support/until.js';

async function lineageAt(address: string): Promise<string | null> {
  const response = await fetch(`http://${address}/api/v1/processes/p/poll`, {
    method: 'POST',
    body: '{"consumer":"c"}',
  });
  return response.headers.get('quorate-cluster');
}

describe('a backup that is restored twice', () => {
  let cluster: TestCluster;
  let address: string;
  let client: QuorateClient;
  let etcd: Etcd3;
  let session: ZooKeeper;
  const states: string[] = [];
  /** What clients got from the original cluster and from the first restore. */
  const abandoned: Awaited<ReturnType<typeof write>>[] = [];
  let now: (typeof abandoned)[number];

  const poll = (etag = '', key = 'mode') =>
    fetch(`http://${address}/api/v1/config/prod/${key}?consumer=poller`, { headers: { 'if-none-match': etag } });

  /** Makes the same writes in each era, so that plain counters would repeat. */
  async function write(value: string) {
    const { version } = await client.config.put('prod/mode', value);
    const lease = (await etcd.leaseClient.leaseGrant({ TTL: 600 })).ID;
    const fence = Number((await etcd.put('lock').value(value)).header.revision);
    const settings = await client.registry.putService('prod', 'db', {});
    const etagOf = async (key: string) => (await poll('', key)).headers.get('etag') ?? '';
    const versions = [
      (await client.config.put('prod/new', 'first', { ifVersion: 0 })).version,
      (await client.config.put('prod/new', value, { ifVersion: 1 })).version,
      (await client.registry.putService('prod', 'new', {})).version,
    ];
    const created = { versions, etag: await etagOf('new') };
    const lineage = await lineageAt(address);
    return { lineage, version, lease, fence, settings: settings.version, etag: await etagOf('mode'), created };
  }

  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    address = cluster.member('n1').client;
    client = cluster.client();
    etcd = new Etcd3({ hosts: address });
    await client.config.put('prod/mode', 'good');
    await client.registry.putService('prod', 'db', {});
    await consulRequest(address, 'PUT kv/flag', 'good');
    session = await ZooKeeper.openWithRetry(address, { timeoutMs: 300_000 });
    const instance = { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 9 };
    const registration = await client.registry.register(instance, {
      ttlMs: 3_000,
      shared: false,
      onStateChange: (state) => states.push(state),
    });
    await saveBackup(cluster, 'backup');
    abandoned.push(await write('bad'));
    await consulRequest(address, 'PUT kv/flag', 'bad');
    await session.must('create', '/lost');
    await registration.update({ version: 'after the backup' });
    await restoreInPlace(cluster, 'backup');
    etcd.close();
    etcd = new Etcd3({ hosts: address });
    abandoned.push(await write('worse'));
    await quorate(cluster, 'config', 'pull', 'pulled', 'prod');
    await until('the instance has registered again', () => states.includes('reregistered'), 20_000).catch(() => {});
    await restoreInPlace(cluster, 'backup');
    etcd.close();
    etcd = new Etcd3({ hosts: address });
    now = await write('fixed');
  });
  afterAll(async () => {
    etcd?.close();
    await cluster?.stop();
  });

  it('gives a poller the fix, and does not list it as current before', async () => {
    for (const { etag } of abandoned) {
      const response = await poll(etag);
      expect([response.status, await response.text()]).toEqual([200, 'fixed']);
      expect((await client.config.consumers('prod/mode')).consumers).toMatchObject([{ current: false }]);
    }
    expect((await poll(now.etag)).status).toBe(304);
    expect((await client.config.consumers('prod/mode')).consumers).toMatchObject([{ current: true }]);
  });

  it('is the same cluster to caches, unlike another one with its name', async () => {
    expect(abandoned.map(({ lineage }) => lineage)).toEqual([now.lineage, now.lineage]);
    const other = await TestCluster.start({ members: 1 });
    onTestFinished(() => other.stop());
    await other.client().config.put('prod/mode', 'other');
    const lineage = await lineageAt(other.member('n1').client);
    expect(lineage).toMatch(/^[0-9a-f]+-[0-9a-f]+$/);
    expect(lineage).not.toBe(now.lineage);
  });

  it('keeps fencing tokens and versions increasing, and repeats no lease ID', async () => {
    const all = [...abandoned, now];
    for (const counter of ['fence', 'version', 'settings'] as const) {
      const values = all.map((each) => each[counter]);
      expect(values, counter).toEqual([...new Set(values)].sort((a, b) => a - b));
    }
    expect(new Set(all.map(({ lease }) => lease)).size).toBe(3);
    for (const { version } of abandoned)
      await expect(client.config.put('prod/mode', 'x', { ifVersion: version })).rejects.toMatchObject({
        reason: 'VERSION_MISMATCH',
      });
    expect((await client.config.history('prod/mode')).map(({ version }) => version)).toEqual([now.version, 1]);
  });

  it('starts a new document and new service settings at version 1, under an ETag of its own', async () => {
    const all = [...abandoned, now].map(({ created }) => created);
    expect(all.map(({ versions }) => versions)).toEqual(all.map(() => [1, 2, 1]));
    expect(new Set(all.map(({ etag }) => etag)).size).toBe(3);
    expect((await poll(now.created.etag, 'new')).status).toBe(304);
    for (const { created } of abandoned) expect((await poll(created.etag, 'new')).status).toBe(200);
  });

  it('cancels an etcd watch that resumes, as compacted', async () => {
    for (const { fence } of abandoned) {
      const stream = await etcd.watchClient.watch();
      const responses: object[] = [];
      stream.on('data', (response) => responses.push(response)).on('error', () => {});
      stream.write({ create_request: { key: Buffer.from('lock'), start_revision: fence + 1 } });
      const compacted = { canceled: true, compact_revision: expect.stringMatching(/^[1-9]/) };
      await expect.poll(() => responses.at(-1), { timeout: 20_000 }).toMatchObject(compacted);
      stream.cancel();
    }
  });

  it("ends Consul's blocking queries with a higher index, and rejects a check-and-set", async () => {
    for (const { fence } of abandoned) {
      const { text, index } = await consulRequest(address, `GET kv/flag?raw&stale&wait=20s&index=${fence}`);
      expect([text, Number(index) > fence]).toEqual(['good', true]);
      expect((await consulRequest(address, `PUT kv/flag?cas=${fence}`, 'x')).json).toBe(false);
    }
  });

  it('expires a ZooKeeper session that has seen a lost write', async () => {
    await client.config.put('prod/other', 'x');
    const resumed = await session.moveTo(address);
    onTestFinished(() => void resumed.wire.socket.destroy());
    expect(resumed.terms.timeoutMs).toBe(0);
  });

  it('has an instance register again, once, with its latest data', async () => {
    await expect
      .poll(() => client.registry.listInstances('prod', 'web'), { timeout: 20_000 })
      .toMatchObject([{ version: 'after the backup' }]);
    expect(states).toEqual(['registered', 'lost', 'reregistered', 'lost', 'reregistered']);
  });

  it('keeps `config pull` from overwriting what may be the only copy', async () => {
    const { code, errors } = await quorate(cluster, 'config', 'pull', 'pulled');
    expect([code, errors]).toEqual([4, expect.stringContaining('it is new, restored')]);
    expect(readFileSync(path.join(cluster.directory, 'pulled/mode'), 'utf8')).toBe('worse');
  });
});

it('a paused client resyncs with a cluster that was re-created under its name', async () => {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const client = cluster.client();
  const publish = async (value: string, ...keys: string[]) => {
    for (const key of ['same', ...keys]) await client.config.put(`prod/${key}`, value);
  };
  await publish('old', 'x', 'y', 'z');
  const viewer = spawnViewer(cluster);
  await expect.poll(viewer.view).toBe('same=old x=old y=old z=old');
  viewer.signal('SIGSTOP');
  await recreate(cluster);
  await publish('new', 'a', 'b', 'c', 'd', 'e');
  viewer.signal('SIGCONT');
  await expect.poll(viewer.view, { timeout: 20_000 }).toBe('a=new b=new c=new d=new e=new same=new');
});

/** Runs a view in a process of its own, so that it can be paused. */
function spawnViewer({ endpoints }: TestCluster) {
  const program = `
    const { connect } = await import(${JSON.stringify(new URL('../../dist/client/index.js', import.meta.url).href)});
    const view = connect({ endpoints: ${JSON.stringify(endpoints)} }).config.view({ namespace: 'prod' });
    view.onChange(() => console.log([...view.current].map(([key, each]) => key + '=' + each.text()).sort().join(' ')));`;
  const viewer = new RunningCommand(spawn(process.execPath, ['--input-type=module', '--eval', program]));
  onTestFinished(() => viewer.signal('SIGKILL'));
  return { view: () => viewer.output.trimEnd().split('\n').at(-1), signal: viewer.signal.bind(viewer) };
}
