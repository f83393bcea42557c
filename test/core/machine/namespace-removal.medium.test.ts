import { expect, it } from 'vitest';
import type { Key } from '../../../src/base/ids.js';
import { seededRandom } from '../../../src/base/random.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { configKey } from '../../../src/core/model/config-keys.js';
import { at, compact, document, publish, putService, register } from './builders.js';
import { move, ReleaseDriver } from './release-builders.js';

const finish = { directories: [], readAt: 0 };
const documentsOf = (machine: StateMachine, namespace: string) =>
  [...machine.documents.names()].flatMap((name) => (name.namespace === namespace ? name.key : []));
const keysOf = (machine: StateMachine) =>
  machine.keysAt({ key: '/quorate/' as Key, end: '/quorate0' as Key, revision: at(0), limit: 10_000 }).keys;

class RemovalDriver extends ReleaseDriver {
  override level = replaySince.namespaceRemoval as number;

  removal(namespace: string, documents = documentsOf(this.machine, namespace)): Command {
    return { kind: 'removeNamespace', namespace, documents, finish };
  }

  put(name: string, value = '1'): number {
    return this.ok(publish([document(name, value)]), 'configPublish').versions[0] ?? 0;
  }

  compact(): void {
    this.run(compact(0));
    while (this.machine.compacting) this.advance(1);
  }
}

it.each([
  [1, replaySince.namespaceRemoval],
  [2, replaySince.namespaceRemoval],
  [3, replaySince.namespaceRemoval],
  [4, replaySince.namespaceHandover],
  [5, replaySince.namespaceHandover],
])('seed %i at level %i: nothing remains, no version repeats, and a restart agrees', (seed, level) => {
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)] as T;
  const driver = Object.assign(new RemovalDriver(), { level });
  const { machine } = driver;
  // One name is a prefix of another.
  const [namespaces, keys] = [
    ['prod', 'prod-1', 'pr'],
    ['a', 'a/b', 'c'],
  ];
  const highest = new Map<string, number>();
  const expectNew = (name: string, version: number) => {
    expect(version, name).toBeGreaterThan(highest.get(name) ?? 0);
    highest.set(name, version);
  };
  const nextVersions = ({ documents }: StateMachine) =>
    namespaces.flatMap((namespace) => keys.map((key) => documents.nextVersion(namespace, key)));
  for (let step = 0; step < 150; step++) {
    const [namespace, key] = [pick(namespaces), pick(keys)];
    const name = `${namespace}/${key}`;
    const isOwn = (each: string) => each.split('/')[3] === namespace;
    const put = () => expectNew(name, driver.put(name));
    pick([
      put,
      put,
      () => machine.config(namespace, key) && expectNew(name, driver.put(name, 'delete')),
      () => expectNew(namespace, driver.ok({ ...putService({}), namespace } as Command, 'putService').version),
      () => driver.run({ kind: 'putNamespace', namespace, change: { merge: 'spring' } }),
      () => {
        const id = driver.begin({ [key]: `${step}` });
        expectNew(`prod/${key}`, machine.documents.lastVersion('prod', key));
        driver.ok(move(id, 'BACK'), 'configPublish');
      },
      () => {
        const documents = [{ key, version: machine.documents.lastVersion(namespace, key) }];
        driver.run({ kind: 'configPurge', namespace, documents });
      },
      () => driver.ok({ kind: 'removeNamespace', namespace, documents: [key] }, 'ok'),
      () => driver.compact(),
      () => {
        const others = keysOf(machine).filter((each) => !isOwn(each) && !each.endsWith('removed-versions'));
        driver.ok(driver.removal(namespace), 'ok');
        expect(keysOf(machine).filter((each) => !each.endsWith('removed-versions'))).toEqual(others);
      },
    ])();
    const restarted = driver.rebuilt();
    expect(nextVersions(restarted)).toEqual(nextVersions(machine));
    expect(documentsOf(restarted, namespace).sort()).toEqual(documentsOf(machine, namespace).sort());
    expect(restarted.floors.all()).toEqual(machine.floors.all());
    expect(restarted.rules.settingsOf(namespace)).toEqual(machine.rules.settingsOf(namespace));
  }
});

it.each([
  [replaySince.namespaceRemoval, false],
  [replaySince.namespaceHandover, true],
])('at level %i, a name that is used again after a restart has lost its old revisions: %s', (level, isCompacted) => {
  const driver = Object.assign(new RemovalDriver(), { level });
  driver.put('pr/a');
  driver.ok(driver.removal('pr'), 'ok');
  const { revision } = driver.machine;
  Object.assign(driver, { machine: driver.rebuilt() });
  driver.put('pr/b');
  expect(driver.machine.compactedIn(configKey('pr', 'a'))).toBe(isCompacted ? revision : 0);
  expect(driver.machine.compactedIn(configKey('pr-1', 'a'))).toBe(0);
});

it('the documents of an existing namespace still start at 1', () => {
  const driver = new RemovalDriver();
  for (const name of ['prod/a', 'pr/a', 'pr/a']) driver.put(name);
  driver.ok(driver.removal('pr'), 'ok');
  // The deletion was version 3.
  expect(['prod/b', 'pr/b', 'pr/a', 'new/a'].map((name) => driver.put(name))).toEqual([1, 4, 4, 4]);
});

it.each<[string, (driver: RemovalDriver) => unknown]>([
  ['an instance', (driver) => driver.run(register('i', {}, ''))],
  ['a release', (driver) => driver.begin({ a: '2' })],
  ['a document', (driver) => driver.put('prod/b')],
])('%s that overtakes the command stops it, and nothing is removed', (_, overtake) => {
  const driver = new RemovalDriver();
  driver.put('prod/a');
  const removal = driver.removal('prod');
  overtake(driver);
  const { revision } = driver.machine;
  expect(driver.rejected(removal).reason).toBe('NAMESPACE_IN_USE');
  expect(driver.machine.revision).toBe(revision);
});

it('is rejected below its feature level', () => {
  const driver = new RemovalDriver();
  driver.level = replaySince.namespaceRemoval - 1;
  expect(driver.rejected(driver.removal('prod')).reason).toBe('LEVEL_NOT_KNOWN');
});
