/** An edit during a temporary change must not make that change permanent by accident. */
import { beforeEach, expect, it } from 'vitest';
import { failure, inEmptyFolder, startSite } from '../programs/apply/fixture.js';
import { save } from './workplace.js';

let site: Awaited<ReturnType<typeof startSite>>;
let id: number;
const name = 'prod/app.json';
const editor = { EDITOR: 'cp files/app.json' };

beforeEach(async () => {
  inEmptyFolder();
  site = await startSite();
  save('files/app.json', '{"pool": 2}');
  for (const each of ['base/all.json', 'base/other.json', 'qa/level']) await site.config.put(each, { base: 1 });
  await site.config.put(name, { debug: false }, { layers: ['base/all.json'] });
  await site.config.put('prod/level', 'info');
  const changes = [
    { name, put: { debug: true }, part: 'own' },
    { name: 'prod/level', put: 'debug' },
  ] as const;
  ({ id } = await site.config.proposals.propose(changes, { until: '+1h' }));
});

it.each([
  'put prod/level warn',
  'put prod/level warn --at +10m',
  'edit prod/app.json --comment x',
  'delete prod/level',
  'layers prod/app.json base/other.json',
  'release prod/level warn --manual',
  'propose prod/level warn',
  'push files prod --force --yes',
  'copy qa prod level --yes',
])('"config %s" needs --keep-temporary', async (line) => {
  expect(await site.unchanged(`config ${line}`, editor)).toMatchObject(
    failure(4, new RegExp(`1 other document.*"quorate config withdraw ${id}".*--keep-temporary`)),
  );
  if (line.startsWith('push')) await site.quorate('config pull pulled prod --overrides');
  const kept = line.startsWith('push') ? 'push pulled --yes' : line;
  save('pulled/level', 'warn');
  expect(await site.quorate(`config ${kept} --keep-temporary`, editor)).toMatchObject({ code: 0 });
});

it('stops the renewal of a proposal that the temporary change has outdated', async () => {
  await site.config.proposals.withdraw(id);
  const outdated = await site.config.proposals.propose([{ name: 'prod/level', put: 'warn' }], { at: '+10m' });
  await site.quorate('config put prod/level debug --until +1h');
  expect(await site.unchanged(`config propose --renew ${outdated.id} --yes`)).toMatchObject(failure(4, 'temporary'));
});

it('allows the edit after the withdrawal that it prints', async () => {
  const [, withdraw = ''] = /"quorate (.*?)"/.exec((await site.quorate('config put prod/level warn')).errors) ?? [];
  for (const line of [withdraw, 'config put prod/level warn']) expect((await site.quorate(line)).code).toBe(0);
  expect((await site.config.get(name))?.json()).toEqual({ base: 1, debug: false });
});

it('stops only the first edit, which cancels the revert', async () => {
  for (const line of ['warn --keep-temporary', 'error'])
    expect((await site.quorate(`config put prod/level ${line}`)).code).toBe(0);
});

it('no longer announces a revert that an edit has canceled', async () => {
  const listing = async () => (await site.quorate('config proposals')).output;
  expect(await listing()).not.toContain('revert');
  await site.quorate('config put prod/level warn --keep-temporary');
  expect(await listing()).toContain('TEMPORARY (revert canceled)');
});

it.each(['config rollback prod/level', 'config rollback prod/level --to 1', 'config put prod/other 1'])(
  'does not stop "%s"',
  async (line) => expect(await site.quorate(line)).toMatchObject({ code: 0 }),
);

it('does not stop a change of its layer, or of a document that only follows a temporary layer', async () => {
  expect((await site.quorate(`config put base/all.json '{"base":2}'`)).code).toBe(0);
  expect((await site.quorate('config put prod/level warn')).code).toBe(4);
  await site.config.proposals.withdraw(id);
  expect((await site.config.get(name))?.json()).toEqual({ base: 2, debug: false });
  await site.config.put('prod/top.json', { top: 1 }, { layers: [name] });
  await site.config.proposals.propose([{ name, put: { debug: true }, part: 'own' }], { until: '+1h' });
  expect((await site.quorate('config put prod/top.json {} --part own')).code).toBe(0);
});
