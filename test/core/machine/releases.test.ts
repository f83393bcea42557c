import { beforeEach, expect, it } from 'vitest';
import { revision } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { seededRandom } from '../../../src/base/random.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { displayText } from '../../../src/core/model/messages/display.js';
import { repairChange } from '../../../src/member/repair/documents.js';
import { publish, rollback } from './builders.js';
import { begin, changes, evidence, move, ReleaseDriver } from './release-builders.js';

let driver: ReleaseDriver;
const put = (texts: Parameters<typeof changes>[0]) => publish(changes(texts));
const stable = (key: string, at = 0, machine: StateMachine = driver.machine) => {
  const found = machine.config('prod', key, revision(at));
  return found && `${found.version}: ${Buffer.from(found.value)}`;
};

beforeEach(() => {
  driver = new ReleaseDriver(0, { ...limits, keptVersions: 4 });
  driver.run(put({ a: 'old', gone: 'old' }));
});

it('updates, creates and deletes documents only on promotion, in one revision', () => {
  const id = driver.begin({ a: 'new', born: 'new', gone: null });
  driver.run(move(id, 'NEXT'));
  expect(driver.release(id).admissions.at(-1)).toEqual({ step: 1, limit: 200, revision: id + 1 });
  expect(driver.outcome(move(id, 'NEXT')).revision).toBe(id + 2);
  const all = (at: number) => ['a', 'born', 'gone'].map((key) => stable(key, at));
  expect(all(id + 1)).toEqual(['1: old', undefined, '1: old']);
  expect(all(0)).toEqual(['2: new', '1: new', undefined]);
  expect(driver.machine.releases.openAt('prod', revision(id))).toMatchObject([{ id, state: 'RUNNING' }]);
  expect(displayText(driver.rejected(move(id, 'BACK')).message)).toContain(`release ${id} was already promoted`);
});

it('publishes nothing when aborted and does not reuse the version number', () => {
  const id = driver.begin({ a: 'new' });
  expect(driver.rejected(move(id, 'BACK', 2)).reason).toBe('RELEASE_MOVED');
  driver.run(move(id, 'BACK', 1));
  expect(driver.last?.changes.flatMap((each) => each.changes)).toHaveLength(1);
  expect(repairChange(driver.machine, { namespace: 'prod', key: 'a' })).toBeUndefined();
  driver.run(publish(changes({ a: 'new' }).map((change) => ({ ...change, ifVersion: 1 }))));
  expect([stable('a', id + 1), stable('a')]).toEqual(['1: old', '3: new']);
});

it.each([put({ a: 'x' }), put({ a: null }), rollback('prod/a', 1), begin({ a: 'x' })])(
  'rejects $kind on a document in a release unless replace is set',
  (command) => {
    const id = driver.begin({ a: 'new', born: 'new' });
    expect(displayText(driver.rejected(command).message)).toBe(
      `prod/a is in release ${id}: promote or abort the release, or publish with --replace`,
    );
    const replacing = { ...command, replace: true };
    expect(driver.outcome(replacing)).toMatchObject({ revision: id + 1, result: { versions: [3] } });
    expect(driver.release(id)).toMatchObject({ state: 'TAKEN_BACK', why: 'replaced', movedAt: id + 1 });
    expect(stable('born')).toBeUndefined();
  },
);

it('rejects automatically rolled-back content under any version unless again is set', () => {
  driver.analyze(driver.begin({ a: 'bad', gone: 'old' }), evidence({ refused: 1 }));
  driver.ok(put({ a: 'other', gone: 'old' }), 'configPublish');
  for (const command of [put({ a: 'bad' }), begin({ a: 'bad' }), rollback('prod/a', 2)])
    expect(displayText(driver.rejected(command).message)).toBe(
      'prod/a: this content was rolled back as version 2 (1 of 1 canaries rejected the release): change it, or publish it anyway with --again',
    );
  for (const command of [{ ...put({ a: 'bad' }), again: true }, put({ a: 'other' }), put({ a: 'bad' })])
    driver.ok(command, 'configPublish');
});

it('keeps the stable version after many rollbacks, and drops a release with its last version', () => {
  const ids = Array.from(
    { length: 6 },
    (_, i) => driver.analyze(driver.begin({ a: `${i}` }), evidence({ refused: 1 })).id,
  );
  expect(stable('a')).toBe('1: old');
  expect(driver.machine.releases.idsBefore('prod', 1e9, 10)).toEqual(ids.slice(2).reverse());
  for (let i = 0; i < 4; i++) driver.run(put({ a: 'plain' }));
  // Two documents remain, with four versions and one version.
  expect(driver.machine.status().keys).toBe(7);
});

it('confines a release to one namespace and limits open releases per namespace', () => {
  const elsewhere = changes({ b: 'x' }).map((change) => ({ ...change, namespace: 'test' }));
  expect(driver.rejected({ ...begin({}), changes: [...changes({ a: 'x' }), ...elsewhere] }).reason).toBe(
    'INVALID_FIELD',
  );
  for (let i = 0; i < limits.openReleasesPerNamespace; i++) driver.begin({ [`k${i}`]: 'x' });
  expect(driver.rejected(begin({ a: 'x' })).reason).toBe('TOO_MANY_RELEASES');
  driver.ok({ ...begin({ k0: 'y' }), replace: true }, 'configPublish');
});

it('returns consistent results for every retained revision, including after a restart', () => {
  const random = seededRandom(21);
  const one = <T>(first: T, ...others: T[]): T => others[Math.floor(random() * (others.length + 1))] ?? first;
  const view = (machine: StateMachine, at: number) => ({
    open: machine.releases.openAt('prod', revision(at)),
    documents: ['a', 'b'].map((key) => [
      stable(key, at, machine),
      machine.releases.canaryState('prod', key, revision(at)),
    ]),
  });
  const seen = new Map<number, string>();
  for (let turn = 1; turn <= 300; turn++) {
    const { machine } = driver;
    const texts = { [one('a', 'b')]: one(null, 'x', 'y', 'z'), [one('a', 'b')]: `${turn % 5}` };
    const id = machine.releases.open()[0]?.id;
    if (id === undefined || random() < 0.3)
      driver.run({
        ...(random() < 0.2 ? put(texts) : begin(texts)),
        replace: one(true, false),
        again: one(true, false),
      });
    else if (random() < 0.4) driver.analyze(id, evidence({ refused: 1 }));
    else driver.run(move(id, one('NEXT', 'FINISH', 'BACK', 'HOLD')));
    seen.set(machine.revision, JSON.stringify(view(machine, 0)));
    if (turn % 15 !== 0) continue;
    driver.run({ kind: 'compact', revision: revision(machine.revision - one(0, 3, 6)) });
    const rebuilt = driver.rebuilt();
    for (const [at, then] of [...seen].filter(([at]) => at >= machine.compactedRevision))
      for (const each of [machine, rebuilt]) expect(JSON.stringify(view(each, at))).toBe(then);
  }
});
