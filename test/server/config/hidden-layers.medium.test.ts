/** Writes that would lose a layer's values, or that a schema would read differently from the application. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { ConfigClient } from '../../../src/client/index.js';
import { configMember, outcomeText } from './config-member.js';

const { client, quorate, storeUnchecked } = configMember();
let config: ConfigClient;
const text = async (name: string) => (await config.get(name))?.text();

beforeEach(() => {
  config = client().config;
});

describe('a root that is not a mapping', () => {
  const [base, app] = ['base/db.yaml', 'prod/db.yaml'];
  beforeEach(async () => {
    await config.put(base, 'host: db\npool: 10');
  });

  it('is rejected in own values, unless they are empty', async () => {
    await config.put(app, 'pool:50');
    const { code, errors } = await quorate(`config layers ${app} ${base}`);
    expect([code, errors]).toEqual([4, expect.stringContaining(`would replace all keys of its layer ${base}`)]);
    for (const own of ['pool: 50', '', '# none yet\n', '---\n', '{}']) await config.put(app, own, { layers: [base] });
    for (const merge of ['patch', 'spring'] as const)
      for (const own of ['pool:50', 'pool=50', '- pool: 50'])
        expect(await outcomeText(config.put(app, own, { part: 'own', merge }))).toMatch(/^LAYERS_INVALID/);
    expect(await text(app)).toBe('host: db\npool: 10\n');
  });

  it('is rejected in a layer of a mapping', async () => {
    await config.put(app, 'pool: 50', { layers: [base] });
    expect(await outcomeText(config.put(base, 'host:db'))).toMatch(/^LAYERS_INVALID: base\/db.yaml is not a mapping/);
    await config.put('base/eu.yaml', 'pool=20');
    expect(await outcomeText(config.put(app, '', { layers: [base, 'base/eu.yaml'] }))).toMatch(/^LAYERS_INVALID/);
  });

  it('blocks neither a layer nor a rollback if it is stored', async () => {
    await storeUnchecked(app, 'pool:50\n', { own: 'pool:50', layers: [base] });
    await config.put(base, 'host: db2');
    await config.put(app, 'pool: 50', { part: 'own' });
    expect(await quorate(`config rollback ${app} --to 1`)).toMatchObject({ code: 0 });
  });

  it('does not block the dependents of a stored layer', async () => {
    await config.put(base, 'host:db');
    await storeUnchecked(app, 'pool: 50\n', { own: 'pool: 50', layers: [base] });
    await config.put(app, 'pool: 60', { part: 'own' });
    await config.put(base, 'host=db');
    await config.put(base, 'host: db');
    expect(await text(app)).toBe('host: db\npool: 60\n');
  });
});

describe("dotenv's file names", () => {
  const [base, app] = ['base/web/.env.defaults', 'prod/web/.env.production'];
  const untyped = { contentType: '' };

  it('give new documents the env type, for layers and schemas', async () => {
    await config.put(base, 'A=1\nB=2');
    await quorate(`config put ${app} B=3`);
    await quorate(`config layers ${app} ${base}`);
    expect(await config.get(app)).toMatchObject({ contentType: 'text/x-env' });
    expect(await text(app)).toBe('A=1\nB=3\n');
    await config.schemas.put('qa/*', { required: ['A'] });
    expect(await outcomeText(config.put('qa/web/.env.local', 'B=1'))).toMatch(/^SCHEMA_MISMATCH/);
  });

  it('leave stored documents as they are, until one of them gets the type', async () => {
    await config.put(base, 'A=1\nB=2', untyped);
    await storeUnchecked(app, 'B=3', { own: 'B=3', layers: [base] });
    await config.put(base, 'A=2\nB=2');
    expect([(await config.get(base))?.contentType, await text(app)]).toEqual(['', 'B=3']);

    await config.put('qa/web/.env.local', 'B=4', { layers: [base] });
    expect(await text('qa/web/.env.local')).toBe('A=2\nB=4\n');

    const { code, errors } = await quorate(`config put ${app} B=5 --part own`);
    expect(code).toBe(4);
    expect(await quorate(/quorate (config layers .*?env)\s/.exec(errors)?.[1] ?? '')).toMatchObject({ code: 0 });
    await config.put(app, 'B=5', { part: 'own' });
    expect(await text(app)).toBe('A=2\nB=5\n');
  });

  it('let a new layer go under a stored document', async () => {
    await config.put(base, 'A=1\nB=2');
    await config.put(app, 'B=3', untyped);
    await config.put(app, 'B=3', { layers: [base] });
    expect(await text(app)).toBe('A=1\nB=3\n');
  });
});

it('text hides a layer of several lines only with an explicit content type', async () => {
  await config.put('base/level', 'info\n\n');
  await config.put('prod/level', 'debug', { layers: ['base/level'] });
  await config.put('base/app.conf', 'a 1\nb 2');
  await config.put('qa/app.conf', '', { layers: ['base/app.conf'] });
  await config.put('prod/app.conf', 'b 3');
  const { code, errors } = await quorate('config layers prod/app.conf base/app.conf');
  expect([code, errors]).toEqual([4, expect.stringContaining('would replace all lines of base/app.conf')]);
  expect(await quorate(/quorate (config layers .*plain)/.exec(errors)?.[1] ?? '')).toMatchObject({ code: 0 });
  await config.put('prod/app.conf', 'b 4', { part: 'own' });
  await config.put('base/level', 'one\ntwo');
  expect([await text('prod/app.conf'), await text('prod/level')]).toEqual(['b 4', 'debug']);
});

describe("a schema under Spring's rules", () => {
  const [base, app] = ['base/app.yaml', 'prod/app.yaml'];
  const schema = { properties: { country: { type: 'string' }, zip: { type: 'string' }, cache: { type: 'boolean' } } };
  beforeEach(async () => {
    await config.put(base, 'zip: x');
    await config.schemas.put(app, schema);
  });

  it('sees YAML 1.1', async () => {
    const put = (own: string, merge: 'patch' | 'spring') =>
      outcomeText(config.put(app, own, { layers: [base], merge }));
    expect(await put('country: NO', 'spring')).toContain('Spring reads the unquoted NO as false');
    expect(await put('cache: on\ncountry: "NO"', 'spring')).toBe('ok');
    expect(await put('cache: on', 'patch')).toMatch(/^SCHEMA_MISMATCH/);
    expect(await put('country: NO', 'patch')).toBe('ok');
  });

  it('blocks a layer only for the violations that it adds', async () => {
    await storeUnchecked(app, 'zip: x\ncountry: NO\n', { own: 'country: NO', layers: [base], merge: 'spring' });
    await config.put(base, 'zip: z\ncache: on');
    await config.put(base, 'zip: w\ncache: on');
    expect(await outcomeText(config.put(base, 'zip: 1_0'))).toContain('at /zip');
    expect(await quorate(`config rollback ${app} --to 1`)).toMatchObject({ code: 0 });
  });
});
