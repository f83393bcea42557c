import { expect, it } from 'vitest';
import * as z from 'zod';
import { captureWarnings } from '../../client/warnings.js';
import { until } from '../../support/until.js';
import { password, secret, startMember } from './fixture.js';

const quoting = z.string().min(3, { error: ({ input }) => `${input} is too short` });
const schema = z.object({ port: z.number(), passwords: z.array(quoting) });
const app = (port: unknown, $secret = password) => ({ port, passwords: [{ $secret }] });
const at = { key: 'app.json' };
const options = { secrets: ['prod/db/*'] };

it('a binding follows the secrets that its documents reference, even while it rejects a version', async () => {
  const { config, replica } = await startMember();
  await config.put(password, 'one', secret);
  await config.put('prod/app.json', app(1));
  const binding = config.bind('prod', at, schema, options);
  expect(await binding.ready()).toEqual({ port: 1, passwords: ['one'] });
  await config.put('prod/app.json', app(2, 'prod/db/next'));
  expect((await until('it is held back', () => binding.problem)).error.message).toContain('no document prod/db/next');
  await config.put(password, 'two');
  await until('it has the new password', () => binding.current.passwords[0] === 'two');
  await config.put('prod/db/next', 'three', secret);
  await until('it is mended', () => !binding.problem);
  expect(binding.current).toEqual({ port: 2, passwords: ['three'] });
  await until('the first secret is not followed', () => replica.hub.size === 2);
  binding.close();
  await until('nothing is followed', () => replica.hub.size === 0);
});

it('a binding resolves only the secrets that it lists and may read', async () => {
  const { config, userWith, users } = await startMember();
  await config.put(password, 'one', secret);
  await config.put('prod/app.json', app(1));
  expect(await config.bind('prod', at, z.unknown()).ready()).toEqual(app(1));
  await expect(config.bind('prod', at, schema, { secrets: ['prod/db'] }).ready()).rejects.toThrow('"secrets" option');
  expect(() => config.bind('prod', at, schema, { ...options, file: 'a' })).toThrow(TypeError);
  const stranger = userWith('config read prod/app.json');
  await expect(stranger.config.bind('prod', at, schema, options).ready()).rejects.toThrow('lacks the grant');
  const reader = userWith('config read prod');
  const bindings = [
    reader.config.bind('prod', at, schema, options),
    reader.config.bind('prod', 'db', z.unknown(), { parse: ({ value }) => value.length }),
  ];
  await Promise.all(bindings.map((each) => expect(each.ready()).rejects.toThrow(`"config secrets ${password}"`)));
  users.grant(reader.name, 'config secrets prod');
  await until('they have it', () => bindings.every(({ origin }) => origin === 'store'));
});

it('a binding hides parser and schema errors that could quote a secret', async () => {
  const { config } = await startMember();
  await config.put(password, '§§', secret);
  await config.put('prod/app.json', app(1));
  const bindings = [
    config.bind('prod', at, schema, options),
    config.bind('prod', 'db', z.object({ password: quoting })),
    config.bind('prod', 'db', z.unknown(), { parse: (document) => document.json() }),
  ];
  await Promise.all(bindings.map((each) => expect(each.ready()).rejects.toThrow(/^[^§]*the secret is not valid$/)));
});

it('a member hides the reason why a consumer rejected a secret', async () => {
  const { config } = await startMember();
  await config.put(password, '§§', secret);
  config.bind('prod', 'db', z.object({ password: quoting }));
  await until('the consumer has rejected it', async () => (await config.consumers(password)).refused === 1);
  expect((await config.consumers(password)).consumers).toMatchObject([{ refusal: '(secret)' }]);
});

it('the client logs only the type of an error that a schema or a listener throws for a secret', async () => {
  const warnings = captureWarnings();
  const { config } = await startMember();
  await config.put(password, '1', secret);
  const parsing = z.string().transform((text) => JSON.parse(text));
  const [parsed, heard] = [
    config.bind('prod', 'db', z.object({ password: parsing })),
    config.bind('prod', 'db', z.any()),
  ];
  const view = config.view({ namespace: 'prod' });
  await Promise.all([parsed.ready(), heard.ready(), view.ready()]);
  heard.onChange(({ current }) => JSON.parse(current.password));
  view.onChange(({ updated }) => updated.map((document) => document.json()));
  await config.put(password, 'hunter2');
  await until('all three warn', () => warnings.length === 3);
  for (const warning of warnings) expect(warning).toContain('SyntaxError (message withheld');
  expect(warnings.join()).not.toContain('hunter2');
});
