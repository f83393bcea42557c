import { expect, test } from 'vitest';
import { index, revision, term } from '../../../src/base/ids.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { isAbandonedRevision } from '../../../src/core/model/era.js';
import { Driver } from './driver.js';
import { begin, move } from './release-builders.js';

const today = Date.UTC(2027, 0, 1);

/** A cluster in its first era, with two versions of one document. */
function original(): Driver {
  const driver = new Driver();
  start(driver, today - 60_000, false);
  publish(driver);
  publish(driver);
  return driver;
}

function start(driver: Driver, atMs: number, followsLoss = true, level: number = replaySince.restoreInPlace): void {
  const { appliedIndex, clock } = driver.machine;
  const entry = { index: index(appliedIndex + 1), term: term(1), clock, wallMs: 0, runs: [] };
  driver.apply({ ...entry, level, era: { id: atMs + 1, atMs, followsLoss } });
}

function publish(driver: Driver, key = 'a'): number {
  const content = { value: Buffer.from('x'), contentType: '', sha256: '' };
  const changes = [{ namespace: 'prod', key, content, ifVersion: undefined }];
  const label = { author: '', comment: '', publishedAtMs: 0 };
  return driver.ok({ kind: 'configPublish', changes, preconditions: [], ...label }, 'configPublish').versions[0] ?? 0;
}

test('the first era skips nothing', () => {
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
  expect(seen.map((each) => isAbandonedRevision(older.machine.era, each))).toEqual([false, true, true, false]);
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

test('a document that is created after a fork counts from 1, under tags that no other era uses', () => {
  const [lost, driver] = [original(), original()];
  start(driver, today);
  expect([publish(lost, 'new'), publish(driver, 'new'), publish(driver, 'new')]).toEqual([1, 1, 2]);
  const { documents } = driver.machine;
  const tags = () => [1, 2].map((version) => documents.tagOf('prod', 'new', version));
  const versionsOf = (all: number[]) => all.map((tag) => documents.versionOfTag('prod', 'new', tag));
  const before = tags();
  expect(versionsOf([lost.machine.documents.tagOf('prod', 'new', 1), ...before])).toEqual([undefined, 1, 2]);

  // At the next fork, the document exists, so it keeps its tags and skips ahead.
  start(driver, today + 60_000);
  const next = publish(driver, 'new');
  expect(next).toBeGreaterThan(Math.max(...before));
  expect([tags(), versionsOf([...before, next])]).toEqual([before, [1, 2, next]]);
});

test('at the feature level of 0.4.0, a new document skips ahead too', () => {
  const driver = new Driver();
  start(driver, today, true, replaySince.eras);
  expect(publish(driver)).toBeGreaterThan(1_000_000);
});

test('a fork pauses the running releases', () => {
  const driver = original();
  for (const key of ['a', 'b', 'c']) driver.ok(begin({ [key]: 'bad' }), 'configPublish');
  const ids = driver.machine.releases.open().map(({ id }) => id);
  driver.ok(move(ids[2] ?? 0, 'BACK'), 'configPublish');
  start(driver, today);
  expect(ids.map((id) => driver.machine.releases.get('prod', id))).toMatchObject([
    { state: 'WAITING', movedAtMs: today, why: expect.stringContaining('may have been aborted') },
    { state: 'WAITING' },
    { state: 'TAKEN_BACK' },
  ]);
});
