/** The work of a start grows no faster than the stored records. These tests count that work instead of timing it. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import { FairLog } from '../../../src/core/machine/changes/fair-log.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { KeyIndex } from '../../../src/core/machine/kv/key-index.js';
import { SortedMap } from '../../../src/core/machine/kv/sorted-map.js';
import { UsageTable } from '../../../src/core/machine/quotas/usage-table.js';
import { at, deregister, document, publish, register } from './builders.js';
import { Driver } from './driver.js';

const count = 200;
const names = Array.from({ length: count }, (_, n) => `n${n}`);

let driver: Driver;
beforeEach(() => {
  driver = new Driver();
  driver.level = KNOWN_LEVEL;
});
afterEach(() => vi.restoreAllMocks());

/** Returns the number of keys that scans of the index visit. */
function visitsOf(work: () => unknown): number {
  const { scan } = SortedMap.prototype;
  let visits = 0;
  const spy = vi.spyOn(SortedMap.prototype, 'scan');
  spy.mockImplementation(function (this: SortedMap<string, unknown>, from, bound, visit) {
    scan.call(this, from, bound, (key, value) => {
      visits++;
      return visit(key, value);
    });
  });
  work();
  spy.mockRestore();
  return visits;
}

const put = (name: string) => driver.ok(publish([document(name, '1')]), 'configPublish');
const remove = (namespace: string, documents: readonly string[]) =>
  driver.ok({ kind: 'removeNamespace', namespace, documents, finish: { directories: [], readAt: 0 } }, 'ok');

it('does not scan a removed namespace for each of its documents, to load or to read them', () => {
  for (const name of names) put(`gone/${name}`);
  const before = at(driver.machine.revision);
  remove('gone', names);
  expect(visitsOf(() => expect([...driver.rebuilt().documents.names()]).toEqual([]))).toBeLessThan(5 * count);
  const read = () => names.map((name) => driver.machine.config('gone', name, before)?.version);
  expect(visitsOf(() => expect(read()).toEqual(names.map(() => 1)))).toBeLessThan(count);
});

it('does not scan the pruned versions of a namespace for each publication, once another one was removed', () => {
  for (const name of names) driver.ok(publish([document('prod/a', name)]), 'configPublish');
  put('gone/a');
  remove('gone', ['a']);
  expect(visitsOf(() => expect(put('prod/b').versions).toEqual([1]))).toBeLessThan(10);
});

it('does not rebuild the index of prefix quotas for each one that it loads', () => {
  const usage = new UsageTable(new KeyIndex());
  const sort = vi.spyOn(Array.prototype, 'sort');
  for (const name of names) usage.track('prod', name, true);
  const sorts = sort.mock.calls.length;
  sort.mockRestore();
  // Once for each length of a prefix.
  expect(sorts).toBe(3);
  const prefixes: string[] = [];
  usage.track('prod', 'n12', false);
  usage.track('prod', 'n', true);
  usage.eachTracked('prod', 'n123/a', (prefix) => prefixes.push(prefix));
  expect(prefixes).toEqual(['n', 'n1', 'n123']);
});

it('loads the timeline without looking up the series of each service', () => {
  for (const namespace of names) {
    const { lease } = driver.ok({ ...register('a', {}, '', 60_000), namespace } as Command, 'register');
    driver.run({ ...deregister('a', lease), namespace } as Command);
  }
  const allOf = vi.spyOn(FairLog.prototype, 'allOf');
  driver.rebuilt();
  expect(allOf).not.toHaveBeenCalled();
});
