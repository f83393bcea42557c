import { expect, test } from 'vitest';
import { index, revision, term } from '../../../src/base/ids.js';
import { since } from '../../../src/base/levels.js';
import { isAbandonedRevision } from '../../../src/core/model/timeline.js';
import { Driver } from './driver.js';

const today = Date.UTC(2027, 0, 1);

/** A cluster on its first timeline, with two versions of one document. */
function original(): Driver {
  const driver = new Driver();
  start(driver, today - 60_000, false);
  publish(driver);
  publish(driver);
  return driver;
}

function start(driver: Driver, atMs: number, followsLoss = true): void {
  const { appliedIndex, clock } = driver.machine;
  const entry = { index: index(appliedIndex + 1), term: term(1), clock, wallMs: 0, runs: [] };
  driver.apply({ ...entry, level: since.timelines, timeline: { id: atMs + 1, atMs, followsLoss } });
}

function publish(driver: Driver): number {
  const content = { value: Buffer.from('x'), contentType: '', sha256: '' };
  const changes = [{ namespace: 'prod', key: 'a', content, ifVersion: undefined }];
  const label = { author: '', comment: '', publishedAtMs: 0 };
  return driver.ok({ kind: 'configPublish', changes, preconditions: [], ...label }, 'configPublish').versions[0] ?? 0;
}

test('the first timeline skips nothing', () => {
  const driver = original();
  expect([publish(driver), driver.machine.revision, driver.machine.compactedRevision]).toEqual([3, 4, 0]);
});

test('a later fork is ahead of an earlier one, even if it forks from an older state', () => {
  const [newer, older] = [original(), original()];
  publish(newer);
  start(newer, today);
  const used = { version: publish(newer), revision: newer.machine.revision };
  start(older, today + 1_000);
  expect(publish(older)).toBeGreaterThan(used.version);
  const seen = [3, 4, used.revision, older.machine.revision];
  expect(seen.map((each) => isAbandonedRevision(older.machine.timeline, each))).toEqual([false, true, true, false]);
});

test.each([
  ['in 1970', 0],
  ['in 2200', Date.UTC(2200, 0, 1)],
])("forks skip ahead, within the protocols' limits, with a clock %s", (_, atMs) => {
  const driver = original();
  for (let [round, last] = [0, 2]; round < 3; round++) {
    const before = driver.machine.revision;
    start(driver, atMs);
    const version = publish(driver);
    expect(version - last).toBeGreaterThan(1_000_000);
    expect(driver.machine.revision - before).toBeGreaterThan(1_000_000_000);
    expect([version < 1e10, driver.machine.revision < 2 ** 43]).toEqual([true, true]);
    last = version;
  }
});

test('a read at a past revision finds the version from before the gap', () => {
  const driver = original();
  start(driver, today);
  const forkedAt = driver.machine.revision;
  const version = publish(driver);
  publish(driver);
  const versionAt = (at: number) => driver.machine.config('prod', 'a', revision(at))?.version;
  expect([forkedAt, forkedAt + 1, forkedAt + 2].map(versionAt)).toEqual([2, version, version + 1]);
});
