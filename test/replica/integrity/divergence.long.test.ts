/** Tests divergence detection with real replicas on simulated time, disks and network. */
import { afterEach, describe, expect, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import type { DiskBatch } from '../../../src/storage/disk.js';
import { RecordBuffer } from '../../../src/storage/record-buffer.js';
import { beginRecord, versionKey } from '../../../src/storage/schema.js';
import { writeVersion } from '../../../src/storage/version-record.js';
import { version } from '../../storage/samples.js';
import { MemoryCluster, type TestMember, tickMs } from '../harness.js';

let cluster: MemoryCluster;
afterEach(() => cluster.stop());

/** Makes the member write a wrong value for every key version from now on. */
function misapply(member: TestMember, value = 'other'): void {
  const { machine } = member.running;
  const apply = machine.apply.bind(machine);
  machine.apply = (batch, own) => {
    const applied = apply(batch, own);
    const writes = applied.writes.map((write) =>
      write.kind === 'version' ? { ...write, version: { ...write.version, value: Buffer.from(value) } } : write,
    );
    return { ...applied, writes };
  };
}

const alarms = (): string[] =>
  cluster.running.map(({ running }) => running.alarms.map(({ kind, member }) => `${kind} ${member}`).join());

const soonTicks = (3 * limits.compareMs) / tickMs;

test('all members report a diverged follower until it is wiped and has caught up', async () => {
  cluster = await MemoryCluster.start({ keepLogBytes: 0 });
  const [diverged] = cluster.followers;
  if (!diverged) throw new Error('there are followers');
  cluster.leader?.put('a');
  await cluster.tick(soonTicks);
  expect(alarms()).toEqual(['', '', '']);
  misapply(diverged);
  cluster.leader?.put('b');
  await cluster.tick(soonTicks);
  expect(alarms()).toEqual(Array.from({ length: 3 }, () => `corrupt ${diverged.id}`));
  expect(cluster.running.filter(({ running }) => running.differsFromMajority)).toEqual([diverged]);
  expect(diverged.running.alarms[0]?.message).toMatch(
    /has diverged from the majority .* save it first.* move its data directory/,
  );
  // A restart alone does not fix the divergence.
  await diverged.stop();
  await diverged.start();
  await cluster.tick(soonTicks);
  expect(diverged.running.differsFromMajority).toBe(true);
  await diverged.crash();
  diverged.loseData();
  await diverged.start();
  await cluster.until('alarm cleared', () => alarms().every((text) => text === ''));
  expect(diverged.get('b')?.value).toEqual(new Uint8Array(Buffer.from('b')));
});

test('without an agreeing majority, the operator picks a member and the others resync from it one by one', async () => {
  cluster = await MemoryCluster.start();
  const [right, ...wrong] = cluster.members;
  if (!right) throw new Error('there are members');
  for (const member of wrong) misapply(member, `of ${member.id}`);
  cluster.leader?.put('a');
  await cluster.tick(soonTicks);
  expect(alarms()).toEqual(Array.from({ length: 3 }, () => 'corrupt 1,corrupt 2,corrupt 3'));
  expect(right.running.alarms[0]?.message).toMatch(
    /no group has a majority: n1 versus n2 versus n3; .*transfer-leader/,
  );
  right.running.transferLeadership(right.id).catch(() => undefined);
  await cluster.until('it leads', () => cluster.leader === right);
  for (const member of wrong) {
    await member.crash();
    member.loseData();
    await member.start();
    await cluster.until('it agrees', () => !right.running.alarms.some((alarm) => alarm.member === member.id));
  }
  await cluster.tick(soonTicks);
  expect(alarms()).toEqual(['', '', '']);
});

describe('the disk comparison', () => {
  const bounds = { comparePauseMs: 5_000, compareBytes: 500 };

  /** Modifies a member's disk directly, with valid checksums. */
  function tamper(member: TestMember, change: (batch: DiskBatch, record: RecordBuffer) => void): void {
    const { disk } = member;
    const batch = disk.batch();
    change(batch, new RecordBuffer());
    disk.write(batch, true, () => {});
  }

  test.each([
    [
      'changed',
      (batch: DiskBatch, record: RecordBuffer) => {
        beginRecord.version(record, 1, 5, 0);
        writeVersion(record, version(5));
        record.finish();
        batch.put(record.key, record.value);
      },
    ],
    ['removed', (batch: DiskBatch) => batch.del(versionKey(1, 5, 0))],
  ])('detects a record that was %s, and clears the alarm after a resync', async (_what, change) => {
    cluster = await MemoryCluster.start({ keepLogBytes: 0, bounds });
    for (let i = 0; i < 30; i++) cluster.leader?.put(`key ${i}`);
    await cluster.converged();
    await cluster.tick((bounds.comparePauseMs + 20 * limits.compareMs) / tickMs);
    expect(alarms()).toEqual(['', '', '']);
    const [diverged] = cluster.followers;
    if (!diverged) throw new Error('there are followers');
    tamper(diverged, change);
    await cluster.until('it is found', () => alarms().every((text) => text === `corrupt ${diverged.id}`), 1_000);
    await diverged.crash();
    diverged.loseData();
    await diverged.start();
    await cluster.until('alarm cleared', () => alarms().every((text) => text === ''), 1_000);
  });

  test('compares all disks at the same log index under load', async () => {
    cluster = await MemoryCluster.start({ bounds: { ...bounds, comparePauseMs: 0 } });
    for (let i = 0; i < 300; i++) {
      for (const member of cluster.members) member.put(`key ${i % 40}`, `${i}`);
      await cluster.tick();
    }
    expect(alarms()).toEqual(['', '', '']);
    const passed = cluster.leader?.running.components.consistencyCheck['scanPacer']['from'];
    expect(passed?.length).toBeGreaterThan(0);
  });
});

test('a diverged leader transfers leadership', async () => {
  cluster = await MemoryCluster.start();
  const diverged = await cluster.elected();
  misapply(diverged);
  diverged.put('a');
  await cluster.until('another one leads', () => cluster.leader !== undefined && cluster.leader !== diverged);
  await cluster.tick(soonTicks);
  expect(alarms()).toEqual(Array.from({ length: 3 }, () => `corrupt ${diverged.id}`));
});
