/** The znode tree stays consistent, whichever protocols write it. */
import { expect, test } from 'vitest';
import { clusterTime, type Key } from '../../../src/base/ids.js';
import { seededRandom } from '../../../src/base/random.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { EventType, type ZnodeOperation } from '../../../src/core/model/znode.js';
import { OPEN_ACL } from '../../../src/core/model/znode-acl.js';
import { ROOT } from '../../../src/core/model/znode-path.js';
import { writesOf } from '../../../src/replica/codec/bulk-codec.js';
import { decodeCommand, encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { decodeZnode, encodeZnode } from '../../../src/storage/znode-record.js';
import { RandomCalls } from '../../protocols/zookeeper/random-calls.js';
import { chosenSeeds, noteSeed } from '../../support/seeds.js';
import { compact, del, key, leaseId, put, revoke } from './builders.js';
import { batchFor, Driver, WALL } from './driver.js';

const session = leaseId('5e');
const open: Command = { kind: 'znodeSession', id: session, epoch: 0, ttlMs: 900_000, passwordHash: 'hash' };
const write = (...transactions: ZnodeOperation[][]): Command => ({
  kind: 'znodeWrite',
  session,
  epoch: 1,
  identities: [],
  transactions,
});

function operationBy(dice: RandomCalls): ZnodeOperation {
  const path = key(dice.path());
  const data = dice.pick([null, Buffer.alloc(0), Buffer.from('v')]);
  const acl = dice.pick([OPEN_ACL, [...OPEN_ACL, { permissions: -1, scheme: 'user', id: 'é' }]]);
  const history = { ctime: 1, mtime: 2, version: -3, aversion: 4, childrenEver: 5 };
  const floor = dice.pick([7, 2 ** 32, 2 ** 42]);
  return dice.pick<ZnodeOperation>([
    { kind: 'create', path, data, acl, flags: dice.pick([0, 1, 3, 4]), ttlMs: 0 },
    { kind: 'create', path, data, acl, flags: 0, ttlMs: 30_000 },
    { kind: 'delete', path, version: -1 },
    { kind: 'delete', path, version: 0 },
    { kind: 'setData', path, data, version: -1 },
    { kind: 'setAcl', path, acl, version: -1 },
    { kind: 'restore', path, data, acl, history },
    { kind: 'restore', path, data, acl, history, zxids: { czxid: 6, mzxid: floor - 1, pzxid: floor, floor } },
  ]);
}

function commandBy(dice: RandomCalls): Command {
  if (dice.random() < 0.5) return write(...dice.some(4, () => dice.some(3, () => operationBy(dice))));
  const path = dice.path();
  return dice.pick([
    open,
    open,
    revoke(session),
    compact(0),
    put(path, 'v'),
    put(path, 'w'),
    del(path),
    del(path, '/c'),
  ]);
}

function pathsOf(machine: StateMachine, path = ROOT): Key[] {
  return [path, ...[...machine.znodes.children.of(path)].flatMap((child) => pathsOf(machine, child))].sort();
}

test.each(chosenSeeds([0, 1, 2]))(
  'the events describe the znode tree, and commands and records survive their codecs (seed %i)',
  (seed) => {
    noteSeed(seed);
    const dice = new RandomCalls(seededRandom(seed), '');
    const driver = new Driver();
    const { machine } = driver;
    driver.level = replaySince.znodes;
    driver.run(open);
    const byEvents = new Set(pathsOf(machine));
    for (let step = 1; step < 200; step++) {
      const requests = dice.some(3, () => ({ command: commandBy(dice), requestId: '' }));
      expect(requests.map(({ command }) => decodeCommand(encodeCommand(command, '')))).toMatchObject(
        requests.map((request) => (request.command.kind === 'put' ? {} : request)),
      );
      const batch = { ...batchFor(machine, requests), clock: clusterTime(step * 10_000), wallMs: WALL + step };
      const applied = driver.apply(batch);
      for (const { type, path } of applied.znodeEvents) {
        expect(byEvents.has(path), path).toBe(type !== EventType.created);
        if (type === EventType.deleted) byEvents.delete(path);
        else byEvents.add(path);
      }
      expect([...byEvents].sort()).toEqual(pathsOf(machine));
      for (const record of driver.storage.znodes.values()) expect(decodeZnode(encodeZnode(record))).toEqual(record);
    }
  },
);

test('rejects sessions below the required feature level, and builds no tree without a session', () => {
  const driver = new Driver();
  driver.level = replaySince.znodes - 1;
  expect(driver.rejected(open).reason).toBe('LEVEL_NOT_KNOWN');
  driver.run(put('/a/b', 'v'));
  expect(driver.machine.znodes.memoryBytes).toBe(0);
});

test('counts the operations of a command without decoding it', () => {
  const check = { kind: 'check', path: ROOT, version: 0 } as const;
  expect(writesOf(encodeCommand(write(Array(300).fill(check), [check]), ''))).toBe(301);
});
