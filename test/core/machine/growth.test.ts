/** Tests the memory accounting of records and the growth estimates used for admission control. */
import { describe, expect, test } from 'vitest';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import type { SingleCommand } from '../../../src/core/machine/commands/all.js';
import type { AuthChange } from '../../../src/core/machine/commands/change-auth.js';
import { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { Operation } from '../../../src/core/machine/types.js';
import type { ZnodeOperation } from '../../../src/core/model/znode.js';
import { type Acl, OPEN_ACL } from '../../../src/core/model/znode-acl.js';
import { encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { maxGrowthOf } from '../../../src/replica/writes/quota-gate.js';
import { basePath, curatorNode, setBasePaths } from '../../protocols/zookeeper/curator-nodes.js';
import { del, deregister, document, key, leaseId, publish, put, putService, register, txn } from './builders.js';
import { Driver } from './driver.js';

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const session = { kind: 'znodeSession', id: leaseId('1'), epoch: 0, ttlMs: 60_000, passwordHash: '' } as const;
const znodes = (...operations: ZnodeOperation[]): SingleCommand => ({
  kind: 'znodeWrite',
  session: session.id,
  epoch: 1,
  identities: [],
  transactions: [operations],
});
const create = (path: string, acl: Acl = OPEN_ACL): ZnodeOperation => ({
  kind: 'create',
  path: key(path),
  data: null,
  acl,
  flags: 0,
  ttlMs: 0,
});
const largeAcl: Acl = times(64, (i) => ({ permissions: 31, scheme: 'digest', id: `${i}:`.padEnd(500, 'x') }));
const records = (...operations: Operation[]): SingleCommand => ({ ...txn([], operations), ownsRecords: true });
const auth = (change: AuthChange): SingleCommand => ({ kind: 'changeAuth', change });
const grants = (from: number) =>
  times(30, (i) => ({ kind: 'key', verb: 'read', key: key(`${from + i}`.padEnd(500, 'k')) }) as const);
const metadata = (entries: number, length: number) => ({
  metadata: Object.fromEntries(times(entries, (i) => [`key${i}`, 'x'.repeat(length)])),
});
const node = (record: object) => put('/quorate/consul/node/a', JSON.stringify(record));
const checks = (count: number) => times(count, (i) => ({ id: `c${i}`, definition: { ttlMs: 1_000 } }));
const deepPath = `/${'p'.repeat(100)}`.repeat(128);

function driverAfter(commands: readonly SingleCommand[]): Driver {
  const driver = new Driver();
  driver.level = KNOWN_LEVEL;
  for (const command of commands) expect(driver.run(command).kind).not.toBe('error');
  return driver;
}

const usageOf = (machine: StateMachine): number => machine.memoryBytes - machine.historyBytes + machine.surchargeBytes;

/** The last command is measured; those before it set the state up. */
const cases: Record<string, readonly SingleCommand[]> = {
  'a long key': [put('k'.repeat(100_000), '')],
  'a key with many implied znodes': [session, put(deepPath, '')],
  'a txn': [
    txn(
      [],
      times(128, (i) => put(`k${i}`, '')),
    ),
  ],
  'a txn that renames a key to a long one': [put('a', ''), txn([], [del('a'), put('k'.repeat(100_000), '')])],
  'a publication': [publish(times(128, (i) => document(`prod/${i}`, 'v')))],
  'an instance with large metadata': [register('i', metadata(64, 250), '')],
  'an instance that grows': [register('i', {}, ''), register('i', metadata(64, 250), '')],
  'large settings of a service': [putService(metadata(64, 250))],
  'a Consul node with many checks': [records(node({ checks: checks(100) }))],
  'a role with many grants': [auth({ action: 'addRole', role: 'r', grants: grants(0) })],
  'more grants': [
    auth({ action: 'addRole', role: 'r', grants: grants(0) }),
    auth({ action: 'addGrants', role: 'r', grants: grants(100) }),
  ],
  'the first session': [
    ...times(300, (i) => put(`/app/${i % 100}${['', '/a/b', '-x/c'][Math.floor(i / 100)]}`, '')),
    put('no path', ''),
    session,
  ],
  'the first session over deep keys': [put(deepPath, ''), session],
  'a multi': [session, znodes(...times(500, (i) => create(i % 2 ? `/${i - 1}/child` : `/${i}`)))],
  'a znode with a long path and a large ACL': [session, znodes(create('/'.padEnd(15_000, 'p'), largeAcl))],
  'znodes that register instances': [
    session,
    setBasePaths(basePath()),
    znodes(create('/services'), create('/services/web'), create('/services/web/first')),
    znodes(...times(10, (i) => ({ ...create(`/services/web/${i}`), data: Buffer.from(curatorNode()) }))),
  ],
  'an instance with many derived znodes': [
    setBasePaths(...times(16, (i) => basePath(`/${i}`))),
    register('i', { address: 'a' }, ''),
  ],
  'a larger ACL': [
    session,
    znodes(create('/a')),
    znodes({ kind: 'setAcl', path: key('/a'), acl: largeAcl, version: -1 }),
  ],
};

test.each(Object.entries(cases))('the estimate for %s matches the actual growth', (_name, commands) => {
  const driver = driverAfter(commands.slice(0, -1));
  const { machine } = driver;
  for (const command of commands.slice(-1)) {
    const before = usageOf(machine);
    const { bytes, surcharge } = machine.growthOf(command);
    const bound = maxGrowthOf(machine, command.kind, encodeCommand(command, ''));
    expect(driver.run(command).kind).not.toBe('error');
    const added = usageOf(machine) - before;
    expect(added).toBeGreaterThan(20_000);
    expect(Math.abs(bytes + surcharge - added)).toBeLessThan(1_500);
    expect(bound).toBeGreaterThanOrEqual(added);
  }
});

describe('surcharges', () => {
  test.each([
    ['no metadata', {}],
    ['4 KiB of metadata', metadata(20, 200)],
    ['2 KiB of metadata and two checks', { ...metadata(10, 200), agent: { checks: checks(2) } }],
  ])('an instance with %s costs the same as in 0.2.0', (_name, json) => {
    const { machine } = driverAfter([register('i', json, '')]);
    expect([machine.memoryBytes, machine.surchargeBytes]).toEqual([2_840, 0]);
  });

  test('do not apply to values that stay on disk', () => {
    const text = 'x'.repeat(500_000);
    expect(driverAfter([put('k', text), publish([document('prod/d', text)])]).machine.surchargeBytes).toBe(0);
  });

  test('many short strings and wide characters cost more than their bytes', () => {
    const of = (tags: string[]) => driverAfter([register('i', { tags }, '')]).machine.surchargeBytes;
    const plain = of(['x'.repeat(50_000)]);
    expect(plain).toBeGreaterThan(50_000);
    expect(of(times(10_000, () => 'xy'))).toBeGreaterThan(3 * plain);
    expect(of([`€${'x'.repeat(50_000)}`])).toBeGreaterThan(2 * plain);
  });

  test('survive a restart and are released with their records', () => {
    const driver = driverAfter([
      register('a', metadata(64, 250), ''),
      register('b', metadata(64, 250), ''),
      register('b', {}, ''),
      records(node({ checks: checks(100) })),
      auth({ action: 'addRole', role: 'r', grants: grants(0) }),
    ]);
    const restarted = new StateMachine({ reader: driver.storage, cacheBytes: 0 });
    for (const record of driver.storage.records()) restarted.load(record);
    expect(restarted.surchargeBytes).toBe(driver.machine.surchargeBytes);
    driver.run(deregister('a'));
    driver.run(records(del('/quorate/consul/node/a')));
    driver.run(auth({ action: 'deleteRole', role: 'r' }));
    expect(driver.machine.surchargeBytes).toBe(0);
  });
});
