import { beforeEach, expect, it } from 'vitest';
import type { ConfigClient } from '../../../src/client/index.js';
import { save } from '../../cli/workplace.js';
import { HttpApi } from '../../support/http-api.js';
import { configMember, outcomeText } from './config-member.js';

const { address, client, quorate } = configMember();
const [base, app] = ['base/all.properties', 'prod/app.properties'];
const [patched, replaced] = ['hosts[0]=c\nhosts[1]=b\n', 'hosts[0]=c\n'];
const warning = `warning: ${app}: Spring would read hosts[1] differently`;
let config: ConfigClient;
const text = async (name: string) => (await quorate(`config get ${name}`)).output;

beforeEach(async () => {
  config = client().config;
  await config.put(base, 'hosts[0]=a\nhosts[1]=b');
  await config.put(app, 'hosts[0]=c');
});

it('the patch rules are the default, and warn on stderr', async () => {
  for (const line of [
    `layers ${app} ${base}`,
    `put ${base} 'hosts[0]=x\nhosts[1]=b'`,
    `check ${app} 'hosts[0]=d' --part own`,
    `rollback ${base} --to 1`,
    `put ${app} 'hosts[0]=e' --part own --at +1h`,
    `release ${app} 'hosts[0]=f' --part own --to 1`,
  ])
    expect(await quorate(`config ${line}`)).toMatchObject({ code: 0, errors: expect.stringContaining(warning) });
  expect(await text(app)).toBe(patched);
});

it('a document keeps its rules when it or a layer changes, and a rollback restores earlier ones', async () => {
  await quorate(`config layers ${app} ${base}`);
  expect(await quorate(`config layers ${app} --merge spring`)).toMatchObject({ code: 0, errors: '' });
  expect((await config.put(base, 'hosts[0]=x\nhosts[1]=b')).merged).toEqual([{ name: app, removed: [] }]);
  await config.put(app, 'hosts[0]=c', { part: 'own' });
  expect(await text(app)).toBe(replaced);
  expect((await quorate(`config layers ${app}`)).output).toContain('merge:     spring');
  await quorate(`config rollback ${app} --to 2`);
  expect(await text(app)).toBe(patched);
  await quorate(`config rollback ${app} --to 3`);
  expect(await text(app)).toBe(replaced);
});

it("a namespace's rules apply only to documents that get their first layers", async () => {
  await quorate(`config layers ${app} ${base}`);
  expect((await quorate('config namespace prod --merge spring')).output).toContain('spring');
  await config.put('prod/new.properties', 'hosts[0]=c', { layers: [base] });
  await config.put('prod/patch.properties', 'hosts[0]=c', { layers: [base], merge: 'patch' });
  await config.putNamespace('prod', { checkForm: true });
  await config.put(base, 'hosts[0]=x\nhosts[1]=b');
  await config.put(app, 'hosts[0]=c', { layers: [base] });
  const texts = await Promise.all([app, 'prod/new.properties', 'prod/patch.properties'].map(text));
  expect(texts).toEqual([patched, replaced, patched]);
});

it('/api/v1 has the setting and the warning', async () => {
  const http = new HttpApi(address());
  const name = { namespace: 'prod', key: 'app.properties' };
  const put = { ...name, value: { text: 'hosts[0]=c' }, layers: [base] };
  const { merged } = await http.call('PUT /documents/{namespace}/{key...}', put);
  expect(merged).toEqual([{ name: app, removed: [], springDiffers: ['hosts[1]'] }]);
  await http.call('PUT /documents/{namespace}/{key...}', { ...put, merge: 'spring' });
  expect(await http.call('GET /source/{namespace}/{key...}', name)).toMatchObject({ merge: 'spring' });
  const settings = await http.call('PUT /namespaces/{namespace}/settings', { namespace: 'prod', merge: 'spring' });
  expect(settings).toMatchObject({ merge: 'spring' });
});

it("a namespace's rules survive export and import", async () => {
  await config.putNamespace('prod', { merge: 'spring' });
  const { output } = await quorate('export --documents prod/');
  save('export.jsonl', output.replaceAll('prod', 'copy'));
  expect(await quorate('import export.jsonl')).toMatchObject({ code: 0, errors: '' });
  expect(await config.namespace('copy')).toMatchObject({ merge: 'spring' });
});

it('rejects rules that are unknown or have nothing to merge', async () => {
  // @ts-expect-error
  expect(await outcomeText(config.put(app, '', { layers: [base], merge: 'deep' }))).toContain(
    'must be patch or spring',
  );
  // @ts-expect-error
  expect(await outcomeText(config.putNamespace('prod', { merge: '' }))).toContain('must be patch or spring');
  expect(await outcomeText(config.put(app, '', { part: 'whole', merge: 'spring' }))).toMatch(/^INVALID_FIELD/);
  expect(await outcomeText(config.put(app, '', { merge: 'spring' }))).toMatch(/^LAYERS_INVALID/);
});

it('warns about the YAML keys that become strings, until they are quoted', async () => {
  await config.put('base/ports.yml', 'tcp:\n  9000: a\n  9001: b\n  "9002": c\n');
  await config.put('prod/ports.yml', 'tcp:\n  9001: null\nrules:\n  - on: x\n    1.5x: y\n');
  const { errors } = await quorate('config layers prod/ports.yml base/ports.yml');
  expect(errors).toContain('prod/ports.yml: merging turns these YAML keys into strings: /tcp/9000, /rules/0/on;');
  const { merged } = await config.put('base/ports.yml', 'tcp:\n  "9000": a\n');
  expect(merged).toMatchObject([{ quotedKeys: ['/rules/0/on'] }]);
});
