/** Write amplification: the bytes written to disk per byte of user data. */
import { readdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import type { Cluster } from '../cluster/cluster.js';
import { runClosedLoop } from '../loads/closed-loop.js';
import { puts } from './calls.js';
import type { Measured, Row } from './row.js';

/** Run for several periods, so that the measurement includes some of LevelDB's compactions. */
const windows = 3;
/** The size of a put's key and value. */
const bytesPerPut = 'bench/00000000'.length + 256;

/** Returns a directory's disk usage, recursively. Files deleted meanwhile count as 0. */
export async function bytesOnDisk(directory: string): Promise<number> {
  const names = await readdir(directory, { recursive: true }).catch(() => []);
  const sizes = await Promise.all(
    names.map(async (name) => {
      const found = await stat(path.join(directory, name)).catch(() => undefined);
      return found?.isFile() ? found.blocks * 512 : 0;
    }),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}

/** Returns the bytes that the members have written to disk since they started, as counted by the kernel. */
async function written(cluster: Cluster): Promise<number> {
  const counts = await Promise.all(
    cluster.members.map(async (member) => {
      const io = await readFile(`/proc/${cluster.pid(member)}/io`, 'utf8');
      return Number(/^write_bytes: (\d+)/m.exec(io)?.[1]);
    }),
  );
  return counts.reduce((sum, count) => sum + count, 0);
}

export const diskBytes: Row = {
  name: 'disk-bytes',
  about: 'bytes that a member writes to disk per byte of key and value, with puts from 512 callers',
  unit: 'bytes',
  better: 'lower',
  async measure({ cluster, ms, warmUpMs }): Promise<Measured> {
    const { addresses } = cluster;
    const before = await written(cluster);
    const record = await runClosedLoop({ addresses, callers: 512, requests: puts, warmUpMs, ms: windows * ms });
    const bytes = (await written(cluster)) - before;
    return {
      value: bytes / cluster.members.length / (record.writes * bytesPerPut),
      details: { writes: record.writes, bytes },
      failures: record.failureMessages(),
    };
  },
};
