/** By default, an apply undoes nobody's change, and still does not stop without one. */

import { beforeEach, expect, it } from 'vitest';
import { inBatches } from '../../../src/base/collections/batches.js';
import { limits } from '../../../src/base/limits.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';
import { DIFFERENT, failure, inEmptyFolder, manifest, startSite, write } from './fixture.js';

let site: Awaited<ReturnType<typeof startSite>>;

beforeEach(async () => {
  inEmptyFolder();
  site = await startSite();
});

async function commit(a: string, ...lines: string[]): Promise<void> {
  write({ ...manifest(...lines), 'documents/prod/a': a });
  await site.converge();
}

const temporary = (put: string, ...others: string[]) =>
  site.config.proposals.propose(
    ['prod/a', ...others].map((name) => ({ name, put })),
    { until: '+1h' },
  );

async function rollBack(): Promise<void> {
  for (const a of ['good', 'bad']) await commit(a);
  expect((await site.quorate('config rollback prod/a')).code).toBe(0);
  write({ 'documents/prod/unrelated': '1' });
}

it('stops after a rollback, and names both ways forward', async () => {
  await rollBack();
  expect(await site.unchanged('apply shop')).toMatchObject(
    failure(4, /overwrites the rollback by root.*make it in the directory too.*--overwrite/),
  );
});

it('stops a saved plan, unless it was made with --overwrite', async () => {
  await rollBack();
  await site.quorate('plan shop --out plan.json');
  expect(await site.unchanged('apply shop --plan plan.json')).toMatchObject(failure(4, 'plan again with --overwrite'));
  await site.quorate('plan shop --out plan.json --overwrite');
  await site.converge('--plan plan.json');
});

it.each([
  ['a revert that equals the rollback', { 'documents/prod/a': 'good' }, '', 'good'],
  ['--overwrite', {}, '--overwrite', 'bad'],
  ['onDrift: overwrite', manifest('onDrift: overwrite'), '', 'bad'],
])('continues with %s', async (_, files, flags, text) => {
  await rollBack();
  write(files);
  await site.converge(flags);
  expect(await site.text('prod/a')).toBe(text);
  await commit('fixed');
});

it('adopts documents in a first apply, also after an interruption', async () => {
  const names = Array.from({ length: limits.changesPerPublish + 1 }, (_, n) => `prod/${n}`);
  for (const batch of inBatches(names.map((name) => ({ name, put: 'by hand' })))) await site.config.publish(batch);
  write({ ...manifest(), ...Object.fromEntries(names.map((name) => [`documents/${name}`, '1'])) });
  const terminal = new FakeTerminal();
  terminal.writeError = (line) => terminal.errors.push(line) && terminal.press();
  expect(await site.quorate('apply shop', {}, terminal)).toMatchObject(failure(1, 'interrupted'));
  await site.converge();
});

it.each(['expired', 'withdrawn'])('applies a new commit after temporary changes have %s', async (how) => {
  await commit('1');
  for (const put of ['debug', 'trace']) {
    const { id, untilMs: nowMs = 0 } = await temporary(put);
    if (how === 'withdrawn') await site.config.proposals.withdraw(id);
    else site.replica.apply({ kind: 'proposalMove', move: 'due', id, names: [], nowMs });
    expect(await site.text('prod/a')).toBe('1');
  }
  await commit('2');
});

it('publishes a temporary value that the directory has adopted, after its revert', async () => {
  await commit('1');
  const { id } = await temporary('debug');
  await commit('debug');
  await site.config.proposals.withdraw(id);
  await commit('debug');
});

it('still stops for an edit that came before a temporary change', async () => {
  await commit('1');
  await site.config.put('prod/a', 'fix', { comment: 'incident' });
  await site.config.proposals.withdraw((await temporary('debug')).id);
  expect(await site.unchanged('apply shop')).toMatchObject(failure(4, /overwrites the edit .*incident/));
});

it('applies a new commit after an edit has been taken back', async () => {
  await commit('1');
  await site.config.put('prod/a', 'oops');
  await site.config.rollback('prod/a', 1);
  await commit('2');
  await site.config.delete('prod/a');
  await site.config.put('prod/a', '2');
  await commit('3');
});

it('stops during a temporary change, and never makes the rest of it permanent unasked', async () => {
  await commit('1');
  const { id } = await temporary('debug', 'prod/other');
  expect(await site.unchanged('apply shop')).toMatchObject(failure(4, `"quorate config withdraw ${id}"`));
  expect(await site.unchanged('apply shop --overwrite')).toMatchObject(failure(4, /prod\/other.*--keep-temporary/));
  await site.converge('--overwrite --keep-temporary');
  expect([await site.text('prod/a'), await site.text('prod/other')]).toEqual(['1', 'debug']);
});

it('overwrites a temporary value with --overwrite', async () => {
  await commit('1');
  await temporary('debug');
  await site.converge('--overwrite');
});

it("takes a corrected commit after a canary's rollback, but not the same content", async () => {
  await commit('1', 'policies: {prod/*: {steps: [{count: 1}]}}');
  write({ 'documents/prod/a': 'bad' });
  expect((await site.quorate('apply shop')).code).toBe(DIFFERENT);
  for (const release of await site.openReleases()) site.rollBack(release);
  expect((await site.unchanged('apply shop')).errors).toContain('TAKEN_BACK');
  write({ 'documents/prod/a': 'fixed' });
  expect((await site.quorate('apply shop')).code).toBe(DIFFERENT);
  expect(await site.openReleases()).toHaveLength(1);
});
