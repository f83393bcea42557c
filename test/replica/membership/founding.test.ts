import { afterEach, expect, it } from 'vitest';
import { KNOWN_LEVEL, MIN_LEVEL } from '../../../src/base/levels.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { MemoryCluster, type TestMember } from '../harness.js';

const enableAuth = (): Command => ({
  kind: 'changeAuth',
  change: { action: 'enable', signingKey: 'key', admin: { user: 'root', passwordHash: 'hash' } },
});
const noHash = (): Command => {
  throw new Error('no hash');
};

let cluster: MemoryCluster;
afterEach(() => cluster.stop());

const serves = ({ running }: TestMember) => !running.isBehind;
const allServe = () => cluster.until('all members serve', () => cluster.running.every(serves));

it('enables authentication once, before anything is served, wherever the first leader dies', async () => {
  const survivingLogs = new Set<number>();
  for (let delivered = 0, isFounded = false; !isFounded; delivered++) {
    // Each message then holds one entry.
    cluster = new MemoryCluster({ bounds: { appendBytes: 1 } });
    const servedOpen: string[] = [];
    const check = ({ name, running }: TestMember, isServed = !running.isEmpty) => {
      if (isServed && !running.machine.auth.enabled) servedOpen.push(name);
    };
    let sent = 0;
    cluster.passes = ({ from }) => {
      for (const member of cluster.running) check(member);
      return from !== cluster.leader?.id || ++sent <= delivered;
    };
    const writes = [];
    for (const member of cluster.members) {
      await Object.assign(member, { enableAuth }).start();
      member.running.readBarrier(60_000, (error) => check(member, !error));
      member.running.readBarrierAtAnyLevel(60_000, (error) => check(member, !error));
      writes.push(member.put('anonymous'));
    }
    await cluster.until('the leader is cut off', () => sent > delivered);
    const first = cluster.leader;
    isFounded = cluster.running.every(serves);
    for (const { running } of cluster.followers) survivingLogs.add(running.status().lastIndex);
    await first?.crash();
    cluster.heal();
    await allServe();
    await first?.start();
    await allServe();
    await cluster.converged();

    expect(servedOpen).toEqual([]);
    for (const { outcome } of writes) expect(outcome?.result.kind ?? 'error').toBe('error');
    for (const { running, fatal } of cluster.members) {
      const { auth, level, era } = running.machine;
      expect([fatal, auth.enabled, auth.revision, auth.users.get('root')?.roles]).toEqual([
        undefined,
        true,
        2,
        ['root'],
      ]);
      expect([level >= MIN_LEVEL, era.id > 0]).toEqual([true, true]);
    }
    await cluster.stop();
  }
  // The first entry, the no-op, the founding level, the command and the minimum level.
  expect([...survivingLogs]).toEqual(expect.arrayContaining([0, 1, 2, 3, 4, 5]));
});

it('stops a leader without the hash, and the cluster stays closed', async () => {
  cluster = new MemoryCluster({ size: 1 });
  const member = Object.assign(cluster.member(1), { enableAuth: noHash });
  await member.start();
  await cluster.until('the member stops', () => member.fatal !== undefined);
  expect(member.running.isEmpty).toBe(true);
  await member.crash();
  await Object.assign(member, { enableAuth }).start();
  await allServe();
  expect(member.running.machine.auth.enabled).toBe(true);
});

it.each([
  ['that has never had a command', {}, false],
  ['that has served below the minimum level, without a command', { minLevel: 23, knownLevel: 23 }, false],
  ['below the minimum level', { minLevel: 1, knownLevel: 1 }, true],
])('leaves an existing cluster %s open, and needs no hash', async (_what, release, hasData) => {
  cluster = await MemoryCluster.start(release);
  if (hasData) cluster.member(1).put('old');
  await cluster.tick(5);
  await cluster.converged();
  for (const member of cluster.members) await member.stop();
  for (const member of cluster.members)
    await Object.assign(member, { enableAuth: noHash, minLevel: MIN_LEVEL, knownLevel: KNOWN_LEVEL }).start();
  await allServe();
  for (const { fatal, running } of cluster.members)
    expect([fatal, running.machine.auth.enabled]).toEqual([undefined, false]);
});
