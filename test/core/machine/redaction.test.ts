/** A redaction erases the error texts that may quote the version. */
import { expect, it } from 'vitest';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { message, quoting } from '../../../src/core/model/messages/message.js';
import { withReleaseChanges } from '../../../src/server/releases/changes.js';
import { at, bulk, compact, publish } from './builders.js';
import { changes, evidence, ReleaseDriver } from './release-builders.js';

const quote = 'cannot parse the marker';
const forget = (version: number) => ({ kind: 'configForget', namespace: 'prod', key: 'a', version }) as const;

function rollBack(driver: ReleaseDriver, value: string, text: string): number {
  const id = driver.begin({ a: value });
  const { chosen, rest } = evidence();
  const found = { chosen, rest, canaries: [], values: [], leastMs: 0, memory: { incident: { detail: text } } };
  const why = quoting(message('finding', 'a canary failed'), text);
  const decision = { ...found, verdict: 'BAD', why, action: { kind: 'rollback' } } as const;
  driver.analyze(id, evidence(), { decision });
  return id;
}

/** Returns the kinds of stored records that contain the text after a compaction. */
function placesOf(driver: ReleaseDriver, text: string): string[] {
  driver.run(compact(0));
  const places = [...driver.storage.records()].flatMap((record) => {
    const stored = record.kind === 'version' ? Buffer.from(record.version.value).toString() : JSON.stringify(record);
    if (!stored.includes(text)) return [];
    return record.kind === 'version' ? String(record.version.key.split('/')[2]) : record.kind;
  });
  return places.sort();
}

function withQuotes(level: number) {
  const driver = new ReleaseDriver();
  driver.level = level;
  driver.run(publish(changes({ a: 'stable' })));
  rollBack(driver, 'bad', quote);
  const again = publish(changes({ a: 'bad' }));
  expect(driver.run(again, 'request')).toMatchObject({ reason: 'TAKEN_BACK', message: expect.stringContaining(quote) });
  driver.run(bulk('stream', 1, [again]));
  return driver;
}

it.each([
  [replaySince.redactedQuotes - 1, ['bulk', 'judgement', 'release', 'request']],
  [replaySince.redactedQuotes, []],
])('at level %i, leaves a quote in %j', (level, places) => {
  const driver = withQuotes(level);
  driver.ok(forget(2), 'configPublish');
  expect(placesOf(driver, quote)).toEqual(places);
});

it('erases the quotes that a redaction before the upgrade has left, when it is repeated', () => {
  const driver = withQuotes(replaySince.redactedQuotes - 1);
  driver.ok(forget(2), 'configPublish');
  driver.level = replaySince.redactedQuotes;
  driver.advance(3_600_000);
  driver.ok(forget(2), 'configPublish');
  expect(placesOf(driver, quote)).toEqual([]);
  const { revision } = driver.machine;
  expect(driver.outcome(forget(2)).revision).toBe(revision);
});

it('erases the quote from a proposal that the rollback has stopped', () => {
  const driver = new ReleaseDriver();
  driver.run(publish(changes({ a: 'stable' })));
  const terms = { atMs: 1, untilMs: 0, approvals: 0, override: '' };
  driver.ok({ ...publish(changes({ a: 'bad' })), kind: 'propose', terms, replaces: 0 }, 'configPublish');
  const id = driver.machine.revision;
  rollBack(driver, 'bad', quote);
  driver.run({ kind: 'proposalMove', move: 'due', nowMs: 2, id, names: [] });
  expect(placesOf(driver, quote)).toContain('proposal');
  driver.ok(forget(2), 'configPublish');
  expect(placesOf(driver, quote)).toEqual([]);
});

it('erases quotes of the stable version, keeps those of other releases, and restarts to the same state', () => {
  const driver = withQuotes(replaySince.redactedQuotes);
  driver.run(publish(changes({ a: 'next' })));
  const later = rollBack(driver, 'worse', 'unrelated');
  const facts = ({ releases, documents }: ReturnType<ReleaseDriver['rebuilt']>) => ({
    rejected: releases.rejectedVersions('prod', 'a'),
    stable: documents.stableVersion('prod', 'a'),
    unstable: documents.unstableVersions('prod', 'a'),
  });
  const before = facts(driver.machine);
  driver.ok(forget(1), 'configPublish');
  const restarted = driver.rebuilt();
  expect(facts(restarted)).toEqual(before);
  expect(restarted.releases.openAt('prod', at(later)).map(({ id }) => id)).toEqual([later]);
  expect([placesOf(driver, quote), placesOf(driver, 'unrelated')]).toEqual([[], ['judgement', 'release']]);
  expect(facts(driver.rebuilt())).toEqual(before);
});

it('sends nothing to the former canaries', () => {
  const driver = new ReleaseDriver();
  driver.run(publish(changes({ a: 'stable' })));
  const holds = [rollBack(driver, 'bad', quote)];
  const consumer = { name: 'c', service: '', instance: '', zone: '', version: '', labels: {}, holds };
  const addedForCanary = () =>
    driver.last?.changes.map(({ revision, changes: written }) => {
      const reading = { namespace: 'prod', selects: () => true, consumer };
      return withReleaseChanges(driver.machine, reading, revision, written) !== written;
    });
  expect(addedForCanary(), 'the rollback').toEqual([true]);
  driver.ok(forget(2), 'configPublish');
  expect(addedForCanary()).toEqual([false]);
});
