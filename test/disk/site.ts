/** A cluster in which some members have a small file system. The writes arrive at n2. */
import { execFile } from 'node:child_process';
import { mkdir, rm, statfs, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { expect, type TestContext } from 'vitest';
import { readManifest } from '../../src/storage/leveldb-files/manifest.js';
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { clusterService } from '../../src/wire/proto/gen/quorate.js';
import { ApiClient, type WireError } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

const run = promisify(execFile);
export const MiB = 2 ** 20;
export const key = Buffer.from('key');
export const value = Buffer.alloc(500_000, 'x');

async function freeBytesOf(directory: string): Promise<number> {
  const { bavail, bsize } = await statfs(directory);
  return bavail * bsize;
}

/** Writes a file that leaves at most `freeBytes` free on the directory's disk. Returns a function that deletes it. */
export async function fillDisk(directory: string, freeBytes: number): Promise<() => Promise<void>> {
  const filler = path.join(directory, 'filler');
  await writeFile(filler, Buffer.alloc(Math.max(0, (await freeBytesOf(directory)) - freeBytes)));
  return () => rm(filler);
}

/** Waits until a member whose keys were deleted and compacted has replaced the tables that held them. */
export async function untilRewritten(directory: string): Promise<void> {
  const liveBytes = async () =>
    [...((await readManifest(directory))?.tables.values() ?? [])].reduce((sum, { bytes }) => sum + bytes, 0);
  await until('the tables are replaced', async () => (await liveBytes()) < 20 * MiB, 50_000, 100);
}

export class Site {
  private constructor(
    readonly cluster: TestCluster,
    readonly client: ApiClient,
    /** The data directory of the first member with a small file system. */
    private readonly disk: string,
  ) {}

  /** @param small the members with a small file system, which must still be running when the test ends */
  static async start(
    { onTestFinished }: TestContext,
    sizeMiB: number,
    settings = '',
    small: readonly [string, ...string[]] = ['n3'],
  ): Promise<Site> {
    const cluster = await TestCluster.prepare({ settings });
    onTestFinished(async () => {
      const exited = small.filter((name) => !cluster.isRunning(name)).map((name) => cluster.output(name));
      for (const name of small) {
        await cluster.kill(name);
        await run('umount', [cluster.dataDirectory(name)]);
      }
      await cluster.stop();
      expect(exited).toEqual([]);
    });
    for (const directory of small.map((name) => cluster.dataDirectory(name))) {
      await mkdir(directory, { recursive: true });
      await run('mount', ['-t', 'tmpfs', '-o', `size=${sizeMiB}m,mode=0700`, 'none', directory]);
    }
    for (const { name } of cluster.members) cluster.boot(name);
    await cluster.leader();
    await cluster.client().cluster.transferLeadership('n1');
    const client = new ApiClient(Number(cluster.member('n2').client.split(':')[1]));
    onTestFinished(() => client.close());
    return new Site(cluster, client, cluster.dataDirectory(small[0]));
  }

  /** Starts a cluster whose quorum needs the small disk, because another voter is down. */
  static async startDegraded(context: TestContext, sizeMiB: number, settings = ''): Promise<Site> {
    const site = await Site.start(context, sizeMiB, settings);
    await site.cluster.client().cluster.transferLeadership('n2');
    await site.cluster.kill('n1');
    return site;
  }

  /** Fills the small disk to well below its reserve, as another program would. Returns a function that undoes this. */
  fillDisk(): Promise<() => Promise<void>> {
    return fillDisk(this.disk, 40 * MiB);
  }

  freeBytes(): Promise<number> {
    return freeBytesOf(this.disk);
  }

  async alarms(): Promise<string> {
    const { alarms } = await this.client.call(clusterService.status, {});
    return alarms
      .map(({ kind, member }) => `${kind} ${member}`)
      .sort()
      .join();
  }

  async untilAlarms(wanted: string, deadlineMs = 60_000): Promise<void> {
    let found = '';
    const matches = async (): Promise<boolean> => {
      found = await this.alarms();
      return found === wanted;
    };
    await until(`the alarms are "${wanted}"`, matches, deadlineMs, 100).catch(async (cause: unknown) => {
      throw new Error(`the alarms are "${found}", with ${Math.round((await this.freeBytes()) / MiB)} MiB free`, {
        cause,
      });
    });
  }

  /** Resolves to false if the put is rejected for lack of space. */
  put(name = key): Promise<boolean> {
    return this.client.call(kvService.put, { key: name, value }).then(
      () => true,
      (error: WireError) => {
        if (error.text === 'etcdserver: too many requests') return this.put(name);
        expect(error.text).toBe('etcdserver: mvcc: database space exceeded');
        return false;
      },
    );
  }
}
