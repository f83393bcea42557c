/**
 * Under random writes from all protocols and changing base paths, znodes and instances must agree, watch events must
 * explain every change, and a member restored from storage must behave like one that applied the entire log.
 */

import { expect, test } from 'vitest';
import { clusterTime, type Key, NO_LEASE } from '../../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import { limits } from '../../../src/base/limits.js';
import { seededRandom } from '../../../src/base/random.js';
import type { BasePath } from '../../../src/base/settings/base-paths.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { instanceFromVersion, isUsable } from '../../../src/core/model/instance.js';
import { sanitizeName } from '../../../src/core/model/sanitize-name.js';
import { EventType, type ZnodeOperation } from '../../../src/core/model/znode.js';
import { OPEN_ACL } from '../../../src/core/model/znode-acl.js';
import { ROOT } from '../../../src/core/model/znode-path.js';
import { decodeZnode, encodeZnode } from '../../../src/storage/znode-record.js';
import { basePath, curatorNode, setBasePaths } from '../../protocols/zookeeper/curator-nodes.js';
import { RandomCalls } from '../../protocols/zookeeper/random-calls.js';
import { chosenSeeds, noteSeed } from '../../support/seeds.js';
import * as make from './builders.js';
import { batchFor, Driver, WALL } from './driver.js';

const session = make.leaseId('5e');
const ids = ['a', 'b', 'c', 'd', sanitizeName('h:1')];
const settings = [
  [],
  [basePath('/s')],
  [basePath('/s', 'test')],
  [basePath('/s'), basePath('/a', 'prod', 'dubbo')],
  [basePath('/s', 'prod', 'curator'), basePath('/a', 'test')],
  [basePath('/s/web')],
];

function pathBy(dice: RandomCalls): string {
  const parent = `${dice.pick(['/s', '/s', '/a'])}/web`;
  const path = `${parent}/${dice.pick([...ids, 'h:1'])}`;
  return dice.random() < 0.85 ? path : dice.pick([parent, `${path}/a`]);
}

function dataBy(dice: RandomCalls): string {
  return dice.random() < 0.15 ? 'text' : curatorNode({ port: dice.pick([1, 2, 3]), enabled: dice.random() < 0.9 });
}

function operationBy(dice: RandomCalls): ZnodeOperation {
  const [path, data, acl] = [make.key(pathBy(dice)), make.bytes(dataBy(dice)), OPEN_ACL];
  return dice.pick<ZnodeOperation>([
    { kind: 'create', path, data, acl, flags: 1, ttlMs: 0 },
    { kind: 'create', path, data, acl, flags: dice.pick([0, 3, 4]), ttlMs: 0 },
    { kind: 'create', path, data, acl, flags: 0, ttlMs: 3_000 },
    { kind: 'delete', path, version: -1 },
    { kind: 'setData', path, data, version: -1 },
    { kind: 'restore', path, data, acl, history: { ctime: 1, mtime: 2, version: 3, aversion: 4, childrenEver: 5 } },
  ]);
}

function commandBy(dice: RandomCalls, machine: StateMachine): Command {
  const [id, path] = [dice.pick(ids), pathBy(dice)];
  const transactions = dice.some(3, () => dice.some(dice.pick([1, 3]), () => operationBy(dice)));
  const instance = make.key(`/quorate/registry/prod/web/${id}`);
  const json = { address: '10.0.0.1', port: dice.pick([4, 5]) };
  const change = { action: dice.pick(['register', 'deregister'] as const), json: make.bytes(JSON.stringify(json)) };
  const registry = { grants: [], renewals: [], releases: [], nodeFaults: [] };
  const write: Command = { kind: 'znodeWrite', session, epoch: 1, identities: [], transactions };
  const register = make.register(id, json, '', dice.pick([3_000, 30_000]));
  return dice.pick<Command>([
    ...[write, write, write, write, register, register],
    { kind: 'znodeSession', id: session, epoch: 0, ttlMs: 15_000, passwordHash: '' },
    dice.pick([make.revoke(session), make.compact(0), make.del('/a', '/b'), make.del(path)]),
    make.put(path, dataBy(dice)),
    make.deregister(id),
    make.setStatus(id, dice.pick(['UP', 'UP', 'DRAINING']), dice.pick([{}, { operatorName: 'ann' }])),
    make.setHealth(id, dice.pick(['PASSING', 'FAILING']), machine.leaseOf(instance) ?? ''),
    make.putService(dice.pick([{}, {}, { checks: [{ tcp: {} }] }, { guard: { percent: 1, atLeast: 1 } }])),
    {
      ...make.txn([], [dice.pick([make.put(`/s/web/${id}`, dataBy(dice)), make.del(`/s/web/${id}`)])]),
      ownsRecords: true,
      registry: { ...registry, instances: [{ ...change, key: instance, atMs: 1 }] },
    },
  ]);
}

function pathsOf({ znodes }: StateMachine, path = ROOT): Key[] {
  const below = (parent: Key): Key[] => [parent, ...[...znodes.children.of(parent)].flatMap(below)];
  return below(path).sort();
}

/** Returns the data of each znode that a reader sees. */
function visibleOf(machine: StateMachine): Map<Key, string> {
  const { znodes } = machine;
  return new Map(
    pathsOf(machine).flatMap((path) => {
      const node = znodes.read(path);
      return node ? [[path, make.text(znodes.dataOf(path, node) ?? make.bytes(''))] as const] : [];
    }),
  );
}

/** Checks the agreement from the instances' side, and returns the kinds of link that occur. */
function checkAgreement(machine: StateMachine, paths: readonly BasePath[]): string[] {
  const { znodes } = machine;
  const visible = visibleOf(machine);
  const expected = new Map<string, string>();
  for (const version of machine.range(make.range('/quorate/registry/', '/quorate/registry0')).items) {
    const { port, zookeeper } = JSON.parse(make.text(version.value));
    const [, , , namespace, service, id] = version.key.split('/');
    const bases = paths.filter((base) => base.namespace === namespace);
    const usable = isUsable(instanceFromVersion(version));
    const own = bases.find(({ path }) => zookeeper?.path.startsWith(`${path}/`));
    if (zookeeper) {
      const [node] = machine.range(make.range(zookeeper.path)).items;
      const data = node && JSON.parse(make.text(node.value));
      expect([own !== undefined, node?.lease, data?.port]).toEqual([true, version.lease, port]);
      expected.set(zookeeper.path, usable || !data.enabled ? 'registered' : 'hidden');
    }
    for (const base of usable ? bases.filter((each) => each !== own) : []) {
      const path = make.key(`${base.path}/${service}/${id}`);
      if (machine.leaseOf(path) !== undefined || znodes.children.of(path).size > 0) continue;
      expect(JSON.parse(visible.get(path) ?? '{}').port, path).toBe(port);
      expected.set(path, 'derived');
    }
  }
  const links = [...znodes.records.paths()].map((path) => [path, znodes.records.get(path)?.link?.kind] as const);
  expect(new Map(links.filter(([, kind]) => kind))).toEqual(expected);
  return [...expected.values()];
}

test.each(chosenSeeds([0]))('znodes and instances always agree (seed %i)', (seed) => {
  noteSeed(seed);
  const dice = new RandomCalls(seededRandom(seed), '');
  const driver = new Driver(0, { ...limits, expiriesPerEntry: 3, instancesPerRevision: 2 });
  const { machine } = driver;
  driver.level = KNOWN_LEVEL;
  let paths = [basePath('/s')];
  driver.run(setBasePaths(...paths));
  const seen = new Set<string>();
  for (let step = 1; step < 250; step++) {
    const before = visibleOf(machine);
    const commands = dice.some(3, () => commandBy(dice, machine));
    if (dice.random() < 0.08) {
      paths = dice.pick(settings);
      commands.unshift(setBasePaths(...paths));
    }
    const requests = commands.map((command) => ({ command, requestId: '' }));
    const batch = { ...batchFor(machine, requests), clock: clusterTime(step * 1_000), wallMs: WALL + step };
    const applied = driver.apply(batch);
    for (const { changes } of applied.changes) {
      expect(new Set(changes.map(({ current }) => current.key)).size).toBe(changes.length);
      for (const { current } of changes)
        if (current.lease !== NO_LEASE && machine.leaseOf(current.key) === current.lease)
          expect(machine.leaseTimes(current.lease)).toBeDefined();
    }

    const after = visibleOf(machine);
    for (const { type, path } of applied.znodeEvents) {
      expect(before.has(path), path).toBe(type !== EventType.created);
      if (type === EventType.deleted) before.delete(path);
      else before.set(path, after.get(path) ?? '');
    }
    expect(before).toEqual(after);
    for (const record of driver.storage.znodes.values()) {
      expect(decodeZnode(encodeZnode(record))).toEqual(record);
      expect(Math.max(record.mzxid, record.pzxid)).toBeLessThanOrEqual(machine.revision);
    }
    if (!machine.status().backlog) for (const kind of checkAgreement(machine, paths)) seen.add(kind);
  }
  expect(seen.size).toBeGreaterThan(1);
});

test('a store that was salvaged with base paths but no znode records still derives znodes', () => {
  const driver = new Driver();
  driver.level = KNOWN_LEVEL;
  driver.run(setBasePaths(basePath()));
  driver.storage.znodes.clear();
  const machine = driver.rebuilt();
  const command = make.register('a', { address: '10.0.0.1', port: 80 }, '', 3_000);
  machine.apply(batchFor(machine, [{ command, requestId: '' }]), () => false);
  expect(pathsOf(machine)).toContain('/services/web/a');
});

test('the stored form of a registration is part of the feature level, and must not change', () => {
  const driver = new Driver();
  driver.level = KNOWN_LEVEL;
  driver.run(setBasePaths(basePath(), basePath('/other')));
  driver.run(make.put('/services/web/h:1', curatorNode({ sslPort: 443 }, { zone: 'z', n: 1, none: null })));
  const [stored] = driver.machine.range(make.range('/quorate/registry/', '/quorate/registry0')).items;
  expect(stored && make.shown(stored)).toMatchInlineSnapshot(
    `"/quorate/registry/prod/web/x--h-1-fb7c4b1b2a231857={"namespace":"prod","service":"web","id":"x--h-1-fb7c4b1b2a231857","address":"10.0.0.7","port":8080,"weight":100,"zone":"z","metadata":{"n":"1","zone":"z"},"status":"UP","registeredAtMs":"1700000000000","ports":{"secure":443},"zookeeper":{"path":"/services/web/h:1","isDisabled":false},"health":"PASSING","healthChangedAtMs":"1700000000000","statusChangedAtMs":"1700000000000"}"`,
  );
  expect(driver.machine.znodes.records.get(make.key(`/other/web/${ids[4]}`))?.link).toMatchInlineSnapshot(`
    {
      "digest": "f83afb20fc9c3e0b",
      "format": "spring",
      "instance": "/quorate/registry/prod/web/x--h-1-fb7c4b1b2a231857",
      "kind": "derived",
    }
  `);
});

test('a member that restarts after a sweep has ended self-preservation ends the hold like the others', () => {
  const driver = new Driver();
  const { machine } = driver;
  driver.level = KNOWN_LEVEL;
  const names = ['a', 'b', 'c', 'd'];
  for (const id of names) driver.run(make.register(id, { address: '127.0.0.1', port: 1 }, '', 3_000));
  for (const id of names) driver.run(make.put(`/s/web/new-${id}`, curatorNode({ id: `new-${id}` })));
  driver.advance(3_001);
  const listed = () => machine.range(make.range('/quorate/registry/', '/quorate/registry0')).items;
  expect(listed().map((each) => JSON.parse(make.text(each.value)).health)).toEqual(names.map(() => 'SUSPECT'));
  driver.run(setBasePaths(basePath('/s')));
  expect(listed()).toHaveLength(8);

  const restarted = driver.rebuilt();
  const batch = { ...batchFor(machine, []), clock: clusterTime(4_000), wallMs: WALL + 4_000 };
  expect(restarted.apply(batch, () => false)).toEqual(driver.apply(batch));
  driver.advance(60_000);
  expect(listed()).toHaveLength(4);
});
