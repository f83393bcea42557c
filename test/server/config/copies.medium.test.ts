/** A redaction reaches the copies of a value, and nothing else. */
import { expect, it, vi } from 'vitest';
import { HttpApi } from '../../support/http-api.js';
import { until } from '../../support/until.js';
import { configMember } from './config-member.js';

const member = configMember();

async function redacted(name: string): Promise<number[]> {
  const versions = await member.client().config.history(name);
  return versions.flatMap(({ forgotten, version }) => (forgotten ? version : [])).reverse();
}

it('lists versions that only have the same value, and leaves them for a rollback', async () => {
  const { config } = member.client();
  for (const value of ['true', 'false', 'true', 'false']) await config.put('prod/a', value);
  for (const value of ['true', 'false']) await config.put('prod/b', value);
  for (const value of ['true', 'true']) await config.put('dev/a', value);
  await expect(config.redact('dev/a', 2)).rejects.toMatchObject({ reason: 'VERSION_IN_FORCE' });

  const { code, output, errors } = await member.quorate('config redact prod/a --version 3');
  expect([code, output]).toEqual([0, 'prod/a: version 3 is redacted\n']);
  expect(await Promise.all(['prod/a', 'prod/b', 'dev/a'].map(redacted))).toEqual([[3], [], []]);
  expect(errors.match(/(replace it, then )?run: .*/g)?.sort()).toEqual([
    'replace it, then run: quorate config redact dev/a --version 2',
    'run: quorate config redact dev/a --version 1',
    'run: quorate config redact prod/a --version 1',
  ]);
  await config.rollback('dev/a', 1);
});

it("leaves another team's equal layer, its dependents, and equal overrides", async () => {
  const { config } = member.client();
  for (const team of ['red', 'blue']) {
    await config.put(`${team}/base.json`, {});
    await config.put(`${team}/app.json`, { debug: true }, { layers: [`${team}/base.json`] });
    await config.put(`${team}/base.json`, { team });
    await config.put(`${team}/app.json`, { debug: false }, { layers: [`${team}/base.json`] });
  }
  await config.redact('red/app.json', 2);
  await config.redact('red/base.json', 1);
  const names = ['red/base.json', 'red/app.json', 'blue/base.json', 'blue/app.json'];
  expect(await Promise.all(names.map(redacted))).toEqual([[1], [1, 2], [], []]);
});

it('follows rollbacks in both directions, and keeps the one that is in use', async () => {
  const { config } = member.client();
  await config.put('prod/a', 'leak');
  for (const version of [1, 1, 5]) {
    await config.put('prod/a', 'fine');
    await config.rollback('prod/a', version);
  }
  const { errors } = await member.quorate('config redact prod/a --version 3');
  expect(await redacted('prod/a')).toEqual([1, 3, 5]);
  expect(errors).toContain('prod/a: version 1 had a copy, and is redacted too');
  expect(errors).toContain('is in use; replace it, then run: quorate config redact prod/a --version 7');
});

it("redacts only the versions that were merged from the layer's version", async () => {
  const { config } = member.client();
  await config.put('base/all.json', { a: 'before' });
  await config.put('prod/app.json', { own: 1 }, { layers: ['base/all.json'] });
  for (const a of ['leak', 'after', 'last']) await config.put('base/all.json', { a });
  const input = { namespace: 'base', key: 'all.json', version: 2 };
  expect(await new HttpApi(member.address()).call('POST /forget/{namespace}/{key...}', input)).toMatchObject({
    copies: [{ namespace: 'prod', key: 'app.json', version: 2, redacted: true, inUse: false, proposal: 0 }],
  });
  expect(await redacted('prod/app.json')).toEqual([2]);
});

it('keeps the versions that a temporary change needs to be reverted', async () => {
  const { config } = member.client();
  await config.put('base/all.json', { a: 'leak' });
  await config.put('prod/app.json', { own: 'usual' }, { layers: ['base/all.json'] });
  const put = { name: 'prod/app.json', put: { own: 'for now' }, layers: ['base/all.json'] };
  const { id } = await config.proposals.propose([put], { until: '+1h' });
  await config.put('base/all.json', { a: 'fine' });
  const { copies } = await config.redact('base/all.json', 1);
  expect(JSON.parse(JSON.stringify(copies))).toEqual(
    [1, 2].map((version) => ({
      namespace: 'prod',
      key: 'app.json',
      version,
      redacted: false,
      inUse: true,
      proposal: id,
    })),
  );
  await member.quorate(`config withdraw ${id}`);
  expect((await config.get('prod/app.json'))?.json()).toEqual({ a: 'fine', own: 'usual' });
  for (const { version } of copies ?? []) await config.redact('prod/app.json', version);
  expect(await redacted('prod/app.json'), 'later versions have the same own values, which are no secret').toEqual([
    1, 2,
  ]);
});

it('"cluster compact" returns only once the old revisions are deleted', async () => {
  const { replica } = member.api();
  await member.client().config.put('prod/a', '1');
  const compacting = vi.spyOn(replica.machine, 'compacting', 'get').mockReturnValue(true);
  const compactions = () => replica.submitted.filter(({ kind }) => kind === 'compact').length;
  const ran = member.quorate('cluster compact');
  await until('it has asked again', () => compactions() > 1);
  compacting.mockRestore();
  expect(await ran).toMatchObject({ code: 0, output: `compacted up to revision ${replica.machine.revision}\n` });
});
