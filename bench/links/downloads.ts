/** The rows in which a distant client receives large responses. The members are next to each other. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { Etcd3 } from 'etcd3';
import { errorMessage } from '../../src/base/thrown.js';
import { buildEtcdctl } from '../../test/support/etcd-programs.js';
import { inParallel } from '../in-parallel.js';
import type { DistantCluster } from './distant-cluster.js';
import { type Reader, readersOf } from './reader.js';
import type { Load, Row, Store } from './row.js';

export const clientRoundTripMs = 80;
const layout = { voters: 3 };
const writers = 4;
const backupData = { keys: 200, bytes: 500_000 };

interface Documents {
  readonly count: number;
  readonly bytes: number;
}

/** Starts the calls of one sample. Each one checks its response. */
type Calls = (reader: Reader, documents: Documents) => Promise<void>[];

export const downloadRows: readonly Row[] = [
  reading('bind', { count: 500, bytes: 4_000 }, (reader, { count }) => [expectResult(reader.bind(), count)]),
  reading('view', { count: 1_000, bytes: 20_000 }, (reader, { count }) => [expectResult(reader.view(), count)]),
  reading('large-gets', { count: 20, bytes: 500_000 }, (reader, { count, bytes }) =>
    Array.from({ length: count }, (_, n) => expectResult(reader.get(keyOf(n)), bytes)),
  ),
  { name: 'backup', unit: 'MB/s', layout, prepare: backingUp },
];

/** A sample is the time from a new client's first call until its last response. */
function reading(name: string, documents: Documents, calls: Calls): Row {
  return {
    name,
    unit: 's',
    layout,
    async prepare(cluster, store) {
      const open = await readersOf(store, await addressesOf(cluster));
      const writer = open();
      await inParallel(documents.count, writers, async (n) => void (await writer.put(keyOf(n), json(documents.bytes))));
      // Warms up the member and the client.
      await Promise.all(calls(writer, documents));
      await writer.close();
      cluster.delay('client', clientRoundTripMs);
      return {
        async measure() {
          const reader = open();
          const start = performance.now();
          const results = await Promise.allSettled(calls(reader, documents));
          const value = (performance.now() - start) / 1_000;
          const failovers = reader.failovers();
          await reader.close();
          const failures = results.flatMap((each) => (each.status === 'rejected' ? [errorMessage(each.reason)] : []));
          return [{ value, failovers, failures }];
        },
      };
    },
  };
}

/** A sample is the file's size divided by the command's whole run time. */
async function backingUp(cluster: DistantCluster, { checkout }: Store): Promise<Load> {
  const [address = ''] = await addressesOf(cluster);
  // Both stores get the same raw keys, through etcd's API.
  const writer = new Etcd3({ hosts: address });
  await inParallel(backupData.keys, writers, async (n) => {
    await writer.put(keyOf(n)).value(randomBytes(backupData.bytes));
  });
  writer.close();
  const file = path.join(cluster.directory, 'backup');
  const [program, command] =
    checkout === undefined
      ? [buildEtcdctl(), ['snapshot']]
      : [process.execPath, [path.join(checkout, 'dist/cli/main.js'), 'backup']];
  cluster.delay('client', clientRoundTripMs);
  return {
    async measure() {
      const start = performance.now();
      await promisify(execFile)(program, [...command, 'save', file, '--endpoints', address]);
      const seconds = (performance.now() - start) / 1_000;
      const { size } = await stat(file);
      assert.ok(size >= backupData.keys * backupData.bytes, `the backup has only ${size} bytes`);
      await rm(file);
      return [{ value: size / 1e6 / seconds }];
    },
  };
}

async function addressesOf(cluster: DistantCluster): Promise<string[]> {
  return (await cluster.members()).map(({ address }) => address);
}

async function expectResult(call: Promise<number | undefined>, expected: number): Promise<void> {
  assert.equal(await call, expected);
}

function keyOf(n: number): string {
  return `document-${n}`;
}

/** Returns a JSON string of random characters, whose length includes the quotes. */
function json(bytes: number): string {
  return JSON.stringify(
    randomBytes(bytes)
      .toString('base64')
      .slice(0, bytes - 2),
  );
}
