/** Opens the files in `recorded`, which 0.1.0 wrote: data directories, backups and an export. */

import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { untilSucceeds } from '../../../support/until.js';
import { type Checks, expectEqual } from '../../checks.js';
import { differenceOf } from '../../difference.js';
import { type Dump, dump, type Event } from '../../dump.js';
import type { Play } from '../../group.js';
import { type MemberSettings, MixedCluster, memberAt, membersAt } from '../../mixed-cluster.js';
import { hasEnded, run } from '../../processes.js';
import type { Raw } from '../../raw.js';
import { recorded, recordedBytes } from '../../recorded.js';
import { expectDump } from './expect-dump.js';
import { exported, snapshotFile } from './recorded-files.js';

/** The first ports of the recorded members. */
const wholeAt = 23_300;
const killedAt = 23_310;

/** The expectations recorded with the data directories that contain every kind of record. */
export interface Whole {
  readonly dump: Dump;
  /** An acknowledged write, which must be deduplicated when it is sent again. */
  readonly remembered: { readonly request: { readonly value: string }; version: string; revision: string };
  readonly bulk: { readonly refused: number };
  /** The key of the lock holder. */
  readonly lock: string;
  readonly election: string;
}

/**
 * The recording of members killed under load: the kind, key, value, version and revision of each acknowledged write.
 */
interface Killed {
  readonly acknowledged: readonly (readonly ['document' | 'key', string, string, number, number])[];
  readonly history: readonly Event[];
}

export async function recordedData(play: Play): Promise<void> {
  const whole: Whole = JSON.parse(recordedBytes('data-whole.json.gz').toString());
  await wholeDirectories(play, whole);
  await killedDirectories(play);
  if (play.short) return;
  for (const file of ['snapshot', 'etcdctl']) await snapshotFile(play, file, whole.dump);
  await exported(play);
}

async function unpack({ versions }: Play, name: string, members: readonly MemberSettings[]): Promise<MixedCluster> {
  const directory = path.join(versions.work, name);
  mkdirSync(directory);
  const { code, errors } = await run(['tar', 'xzf', recorded(`${name}.tgz`), '-C', directory]);
  expectEqual(code, 0, `${errors} exit code of tar`);
  return new MixedCluster(versions, directory, members);
}

/** Checks data directories with every kind of record, from three members of which one joined later. */
async function wholeDirectories(play: Play, expected: Whole): Promise<void> {
  const { checks } = play;
  const [n1, n3, n4] = [memberAt('n1', wholeAt), memberAt('n3', wholeAt + 2), memberAt('n4', wholeAt + 3)];
  const cluster = await unpack(play, 'data-whole', [n1, n3, n4]);
  const opened = await checks.check('data directories with every kind of record open', async () => {
    cluster.start('n1', 'new');
    cluster.start('n3', 'new');
    // This member joined with command-line flags, so it must always be started with them.
    const own = ['--client', n4.client, '--peer', n4.peer, '--settings', 'cluster.yml'];
    cluster.start('n4', 'new', ['--join', n1.client, ...own]);
    for (const { name } of cluster.members) await cluster.ready(name);
    return true;
  });
  if (opened) {
    for (const { name } of cluster.members)
      await expectDump(checks, `data directory of ${name}`, expected.dump, cluster.raw(name));
    await expectResumable(checks, expected, cluster.raw('n1'));
    await checks.check('a removed member cannot rejoin', async () => {
      const removed = cluster.start('n2', 'new');
      await untilSucceeds('n2 exits', () => hasEnded(removed));
    });
  }
  await cluster.down();
}

/** Checks that work in progress at the time of the recording can continue. */
async function expectResumable(checks: Checks, expected: Whole, raw: Raw): Promise<void> {
  const bytes = (text: string) => Buffer.from(text);
  const range = (key: string) =>
    raw.call<{ header: { revision: string }; kvs: { mod_revision: string }[] }>('etcdserverpb.KV/Range', {
      key: bytes(key),
    });
  await checks.check('an acknowledged request is deduplicated', async () => {
    const { request, version, revision } = expected.remembered;
    const again = { ...request, value: bytes(request.value) };
    const response = await raw.call<{ version: string }>('quorate.v1.ConfigService/Put', again);
    expectEqual(response.version, version, 'version of the repeated write');
    const { document } = await raw.call<{ document: { version: string; revision: string } }>(
      'quorate.v1.ConfigService/Get',
      request,
    );
    expectEqual([document.version, document.revision], [version, revision], 'version and revision');
  });
  await checks.check('a bulk write stream is deduplicated', async () => {
    const before = await range('bulk/1');
    const operations = [
      { action: 'PUT', key: bytes('bulk/1'), value: bytes('1') },
      { action: 'PUBLISH', namespace: 'test', key: bytes('bulk'), value: bytes('2') },
      { action: 'UNPUBLISH', namespace: 'test', key: bytes('none') },
    ];
    const responses = await raw.stream<{ up_to: string; refusals: unknown[] }>(
      'quorate.v1.BulkService/Write',
      { stream: 'compat-stream', first: 1, operations },
      (all) => Number(all.at(-1)?.up_to) === operations.length,
    );
    expectEqual(
      responses[0]?.refusals.length,
      expected.bulk.refused,
      'the number of rejections in the retransmitted packet',
    );
    expectEqual((await range('bulk/1')).kvs, before.kvs, 'its key');
  });
  await checks.check('a lock is still held and can be released', async () => {
    const waiting = raw.call<{ key: Buffer }>('v3lockpb.Lock/Lock', { name: bytes('the lock'), lease: 4343 });
    const first = await Promise.race([waiting.then(() => 'locked'), delay(1_000, 'waits')]);
    expectEqual(first, 'waits', 'another caller');
    await raw.call('v3lockpb.Lock/Unlock', { key: bytes(expected.lock) });
    expectEqual((await waiting).key.length > 0, true, 'whether the other caller acquired the lock');
  });
  await checks.check('an election still has its leader', async () => {
    const name = bytes('the election');
    const { kv } = await raw.call<{ kv: { key: Buffer } }>('v3electionpb.Election/Leader', { name });
    expectEqual(kv.key.toString(), expected.election, 'key');
  });
  await checks.check('leases can be kept alive and revoked', async () => {
    const keepAlive = 'etcdserverpb.Lease/LeaseKeepAlive';
    const [kept] = await raw.stream<{ TTL: string }>(keepAlive, { ID: 4242 }, (all) => all.length === 1);
    expectEqual(kept?.TTL, '900000', 'TTL');
    await raw.call('etcdserverpb.Lease/LeaseRevoke', { ID: 4242 });
    expectEqual((await range('leased/1')).kvs.length, 0, 'the number of attached keys');
  });
  await checks.check('writes continue at the next revision and version', async () => {
    const { header } = await range('x');
    const put = { namespace: 'prod', key: 'db/url', value: bytes('next') };
    const response = await raw.call<{ version: string; header: { revision: string } }>(
      'quorate.v1.ConfigService/Put',
      put,
    );
    const next = ['107', String(Number(header.revision) + 1)];
    expectEqual([response.version, response.header.revision], next, 'version and revision');
  });
}

/** Checks the data directories of three members that were killed with SIGKILL under load. */
async function killedDirectories(play: Play): Promise<void> {
  const { checks } = play;
  const { acknowledged, history }: Killed = JSON.parse(recordedBytes('data-killed.json.gz').toString());
  const cluster = await unpack(play, 'data-killed', membersAt(killedAt));
  const opened = await checks.check('data directories of killed members open', async () => {
    await cluster.up('new');
    return true;
  });
  const actual = opened && (await checks.check('killed: can be read', () => dump(cluster.raw('n1'))));
  if (actual) {
    await checks.check('killed: every acknowledged write exists at its revision', () => {
      const events = new Map(actual.history.map(([, key, value, , revision]) => [`${revision} ${key}`, value]));
      const lost = acknowledged.filter(([kind, key, value, , revision]) => {
        const got = events.get(`${revision} ${kind === 'key' ? key : `/quorate/config/load/${key}`}`);
        return got === undefined || (value.length <= 80 && got !== value);
      });
      expectEqual(lost, [], `the list of lost writes (out of ${acknowledged.length})`);
    });
    await checks.check('killed: the history up to the last acknowledged write matches that of 0.1.0', () => {
      const last = Math.max(...acknowledged.map(([, , , , revision]) => revision));
      const before = (events: readonly Event[]) => events.filter(([, , , , revision]) => revision <= last);
      const difference = differenceOf(before(actual.history), before(history), 'history');
      if (difference !== undefined) throw new Error(difference);
    });
    await checks.check('killed: all members have the same state', () => cluster.expectSameState());
  }
  await cluster.down();
}
