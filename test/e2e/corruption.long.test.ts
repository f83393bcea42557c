/**
 * Disk corruption in a running cluster must never be served, must produce one clear error, and must be repairable as
 * that error says.
 */
import { open, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Code, ExitCode } from '../../src/base/errors.js';
import { configService } from '../../src/wire/proto/gen/quorate.js';
import { ApiClient } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { expectEqualStates } from '../support/equal-states.js';
import { fatalMessageOf } from '../support/member-run.js';
import { until } from '../support/until.js';
import { Workload } from '../support/workload.js';

const marker = 'a value that is easy to find';

describe('a flipped byte', () => {
  let cluster: TestCluster;
  let follower: string;
  beforeEach(async () => {
    cluster = await TestCluster.start();
    follower = cluster.others(await cluster.leader())[0] as string;
    const client = cluster.client();
    for (let i = 0; i < 100; i++) await client.config.put(`many/key-${i}`, `${i} is ${marker} `.repeat(20));
    await expectEqualStates(cluster);
  });
  afterEach(() => cluster.stop());

  /** Flips a bit in one value, or in all, in the member's files with this extension. */
  async function flip(extension: 'log' | 'ldb', all = false): Promise<void> {
    const directory = cluster.dataDirectory(follower);
    let flipped = 0;
    for (const name of await readdir(directory)) {
      if (!name.endsWith(`.${extension}`)) continue;
      const file = path.join(directory, name);
      const content = await readFile(file);
      const places: number[] = [];
      for (let at = content.indexOf(marker); at >= 0; at = content.indexOf(marker, at + 1)) places.push(at);
      const handle = await open(file, 'r+');
      for (const place of all ? places : places.slice(places.length >> 1).slice(0, 1)) {
        await handle.write(Buffer.of(content.readUInt8(place) ^ 0x10), 0, 1, place);
        flipped++;
      }
      await handle.close();
      if (flipped > 0 && !all) return;
    }
    expect(flipped).toBeGreaterThan(0);
  }

  const othersThan = (member: string) => cluster.others(member).map((name) => cluster.client(name));

  /** Restarts the member, which makes LevelDB convert its log file into a table. */
  async function restart(): Promise<void> {
    expect(await cluster.signal(follower, 'SIGTERM')).toBe(ExitCode.OK);
    cluster.boot(follower);
    await expectEqualStates(cluster);
  }

  /** Asserts that the member recovers automatically, even under load, and keeps the corrupt directory. */
  async function expectRecovery(load?: Workload): Promise<void> {
    const aside = `${cluster.dataDirectory(follower)}.damaged`;
    const saysSo = () => cluster.output(follower).includes(`moved the data directory to ${aside}`);
    await until('it puts its directory aside', saysSo);
    await until('the member has recovered', () => cluster.output(follower).includes('this member has recovered'));
    await load?.stop();
    await expectEqualStates(cluster);
    expect(await readdir(aside)).toContain('CURRENT');
    const local = cluster.client(follower);
    for (const i of [0, 50, 99])
      expect((await local.config.get(`many/key-${i}`, { version: 1 }))?.text()).toBe(`${i} is ${marker} `.repeat(20));
  }

  it('in a table is detected at startup', async () => {
    await restart();
    expect(await cluster.signal(follower, 'SIGTERM')).toBe(ExitCode.OK);
    await flip('ldb');
    const load = new Workload(othersThan(follower), 2, 'load', 60_000);
    cluster.boot(follower);
    await expectRecovery(load);
    expect(load.failures).toEqual([]);
    expect(await load.violations(cluster.client(follower))).toEqual([]);
  });

  it('in a write-ahead log loses the later entries, which are restored from the other members', async () => {
    expect(await cluster.signal(follower, 'SIGTERM')).toBe(ExitCode.OK);
    await flip('log');
    const load = new Workload(othersThan(follower), 2, 'load', 60_000);
    cluster.boot(follower);
    const directory = cluster.dataDirectory(follower);
    await until('the damaged log is put aside', async () => (await readdir(directory)).includes('aside'));
    await until('the member has recovered', () => cluster.output(follower).includes('this member has recovered'));
    await load.stop();
    expect(load.failures).toEqual([]);
    await expectEqualStates(cluster);
    expect(await load.violations(cluster.client(follower))).toEqual([]);
  });

  it('stops a running member on the first read that hits it, and another member responds', async () => {
    const client = cluster.client();
    const first = await client.config.listPage('many', { pageSize: 1 });
    for (let i = 0; i < 100; i++) await client.config.put(`many/key-${i}`, 'new');
    await restart();
    await flip('ldb', true);
    const printed = cluster.output(follower).length;

    // The latest values are in memory, but the revision of the first page must be read from disk.
    const pageToken = first.nextPageToken ?? '';
    const address = cluster.members.find(({ name }) => name === follower)?.client ?? '';
    const api = new ApiClient(Number(address.split(':')[1]));
    const error = await api.failure(configService.list, { namespace: 'many', pageToken });
    api.close();
    // The reason is MEMBER_STOPPING, unless the process exits before it responds.
    expect(error.code).toBe(Code.UNAVAILABLE);
    const { documents } = await cluster.client().config.listPage('many', { pageToken });
    expect(documents.map(({ key }) => key)).toHaveLength(99);
    for (const document of documents) expect(document.text()).toContain(marker);
    const message = await fatalMessageOf(cluster, follower, ExitCode.DATA, printed);
    expect(message).toContain(cluster.dataDirectory(follower));
    expect(message).toMatch(/corrupt/);
    cluster.boot(follower);
    await expectRecovery();
  });
});

describe('a data directory that is deleted under a running member', () => {
  it('stops the member, which then recovers from the others', async () => {
    const cluster = await TestCluster.start();
    try {
      const lost = cluster.others(await cluster.leader())[0] as string;
      const others = cluster.client(...cluster.others(lost));
      await others.config.put('test/x', '1');
      await cluster.removeData(lost);
      expect(await cluster.exitCode(lost)).toBe(ExitCode.DISK);
      expect(cluster.output(lost)).toMatch(/disappeared while this member was running/);
      await others.config.put('test/x', '2');
      cluster.boot(lost);
      await expectEqualStates(cluster);
    } finally {
      await cluster.stop();
    }
  });
});
