/** Checks that the state machine's memory estimate is never below its actual V8 heap usage. */
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { assert } from '../../../src/base/assert.js';
import { clusterTime, index, type MemberId, NO_LEASE, term } from '../../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import { boundsAt } from '../../../src/core/machine/bounds.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { StateMachine } from '../../../src/core/machine/state-machine.js';
import { type Acl, OPEN_ACL } from '../../../src/core/model/znode-acl.js';
import { decodeCommand, encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { basePath, setBasePaths } from '../../protocols/zookeeper/curator-nodes.js';
import { compact, del, document, grant, key, leaseId, publish, put, revoke } from './builders.js';
import { Driver, WALL } from './driver.js';

setFlagsFromString('--expose-gc');
// V8 flushes bytecode that has not run for a few GC cycles, which would be subtracted from the state being measured.
setFlagsFromString('--no-flush-bytecode');
// The optimizing compiler keeps garbage alive until its background thread finishes.
setFlagsFromString('--no-opt');
const collect: unknown = runInNewContext('gc');

function heapBytes(): number {
  assert(typeof collect === 'function', 'the collector can be called');
  collect();
  collect();
  return process.memoryUsage().heapUsed;
}

/** Large enough that a few hundred KB of heap noise does not affect the result. */
const count = 40_000;
/** The code that a workload compiles and the change log's last entries, which do not grow with the count. */
const fixedBytes = 400_000;
const spread = (i: number): string => String((i * 7_919) % 1_000_003).padStart(7, '0');
const json = Buffer.from(JSON.stringify({ address: '10.0.0.1', port: 80, metadata: { text: 'x'.repeat(800) } }));
const register = (i: number, service: string): Command => ({
  kind: 'register',
  namespace: 'prod',
  service,
  instance: `i${i}`,
  json,
  lease: NO_LEASE,
  ttlMs: 60_000,
});
const session = leaseId('1');
const openSession: Command = { kind: 'znodeSession', id: session, epoch: 0, ttlMs: 1, passwordHash: '' };
const createZnode = (path: string, acl: Acl = OPEN_ACL): Command => ({
  kind: 'znodeWrite',
  session,
  epoch: 1,
  identities: [],
  transactions: [[{ kind: 'create', path: key(path), data: null, acl, flags: 0, ttlMs: 1 }]],
});
const largeAcl = (i: number): Acl =>
  Array.from({ length: 64 }, (_, k) => ({ permissions: 31, scheme: 'digest', id: `${i}-${k}:`.padEnd(100, 'x') }));
const largeRole = (i: number): Command => {
  const grants = Array.from({ length: 100 }, (_, k) => key(`${i}-${k}`.padEnd(200, 'k')));
  return {
    kind: 'changeAuth',
    change: {
      action: 'addRole',
      role: `r${i}`,
      grants: grants.map((name) => ({ kind: 'key', verb: 'read', key: name })),
    },
  };
};
/** Large records need fewer samples. */
const few = (i: number, command: () => Command): Command[] => (i % 40 === 1 ? [command()] : []);
const workloads: Record<string, (i: number) => readonly Command[]> = {
  'short keys': (i) => [put(spread(i), '')],
  'long keys': (i) => [put(spread(i).padEnd(300, 'k'), '')],
  'large values': (i) => [put(spread(i), 'v'.repeat(1_000))],
  'few versions of many keys': (i) => [put(spread(i % (count / 4)), 'v')],
  'many versions of few keys': (i) => [put(spread(i % 40), 'v')],
  'keys that are deleted': (i) => [put(spread(i), 'v'), del(spread(i))],
  leases: (i) => [grant(`${i + 1}`, 60_000)],
  'keys on leases of their own': (i) => [
    grant(`${i + 1}`, 60_000),
    put(spread(i), 'v', { lease: leaseId(`${i + 1}`) }),
  ],
  znodes: (i) => [i === 0 ? openSession : createZnode(i % 2 ? `/${spread(i)}` : `/${spread(i - 1)}/child`)],
  'znodes with long paths': (i) => (i === 0 ? [openSession] : few(i, () => createZnode(`/${i}`.padEnd(15_000, 'p')))),
  'znodes with large ACLs': (i) => (i === 0 ? [openSession] : few(i, () => createZnode(`/${i}`, largeAcl(i)))),
  'roles with many grants': (i) => few(i, () => largeRole(i)),
  instances: (i) => [register(i, `s${i % 50}`)],
  'instances with derived znodes': (i) => {
    if (i === 0) return [setBasePaths(...['/a', '/b', '/c'].map((path) => basePath(path)))];
    return i < count / 5 ? [register(i, `s${i % 50}`)] : [];
  },
  'instances of services of their own': (i) => [register(i, `service-${i}`)],
  documents: (i) => [publish([document(`prod/apps/${spread(i)}`, 'v')])],
  'versions of documents': (i) => [publish([document(`prod/apps/${spread(i % (count / 20))}`, 'v')])],
};

/** The references are weak, because every collection would otherwise mark all earlier state machines. */
const measured: WeakRef<StateMachine>[] = [];

test.each(Object.entries(workloads))('the memory estimate covers the heap usage of %s', async (_name, commandsOf) => {
  // A weak reference keeps its target until the event loop turns.
  await setImmediate();
  const reader = {
    read(): never {
      throw new Error('nothing is read');
    },
  };
  // The change log has its own bounds, outside the quota.
  const bounds = { ...boundsAt(KNOWN_LEVEL), changeLogEntries: 100, usablePoints: 100 };
  const machine = new StateMachine({ reader, cacheBytes: 0, boundsAt: () => bounds });
  machine.finishLoad(undefined);
  measured.push(new WeakRef(machine));
  const before = heapBytes();
  // Freeing an earlier one from here on would skew the measurement. deref() keeps any survivor until this test returns.
  for (const each of measured) each.deref();
  let sequence = 1;
  for (let i = 0; i < count; ) {
    const requests = [];
    for (const end = i + 200; i < end; i++)
      for (const command of commandsOf(i)) requests.push(decodeCommand(encodeCommand(command, '')));
    const run = { member: 1 as MemberId, incarnation: 1, firstSequence: sequence, requests };
    sequence += requests.length;
    const at = index(machine.appliedIndex + 1);
    machine.apply(
      { index: at, term: term(1), clock: clusterTime(0), wallMs: WALL, runs: [run], level: KNOWN_LEVEL },
      () => false,
    );
    machine.persisted(at);
  }
  const taken = heapBytes() - before;
  const charged = machine.memoryBytes + machine.surchargeBytes;
  expect(taken - fixedBytes).toBeLessThan(charged);
  // The estimate must not be far too high either.
  expect(charged).toBeLessThan(taken * 8);
  if (process.env.SHOW_BYTES) process.stdout.write(`${_name} ${taken / count} ${charged / count}\n`);
});

test('a deletion uses no extra memory, and compaction frees the deleted keys', () => {
  const driver = new Driver();
  const { machine } = driver;
  const compactAll = () => {
    // Compaction keeps the changes made at the compacted revision itself.
    driver.outcome(put('last', 'v'));
    driver.outcome(compact(machine.revision));
  };
  compactAll();
  const empty = machine.memoryBytes;
  driver.outcome(grant('a', 60_000));
  for (let i = 0; i < 10; i++) driver.outcome(put(`k${i}`, 'v', { lease: leaseId('a') }));
  const full = machine.memoryBytes;
  driver.outcome(put('k0', 'w', { lease: leaseId('a') }));
  expect(machine.memoryBytes).toBeGreaterThan(full);
  expect(machine.historyBytes).toBe(machine.memoryBytes - full);
  driver.outcome(compact(machine.revision));
  expect(machine.memoryBytes).toBe(full);
  expect(machine.historyBytes).toBe(0);
  driver.outcome(del('k0', 'k5'));
  expect(machine.memoryBytes).toBeLessThanOrEqual(full);
  driver.outcome(revoke('a'));
  expect(machine.memoryBytes).toBeLessThanOrEqual(full);
  compactAll();
  expect(machine.memoryBytes).toBe(empty);
});
