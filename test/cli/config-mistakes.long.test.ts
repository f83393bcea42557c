/** Commands that succeed, or almost succeed, but may not do what the user intended. */
import { expect, it } from 'vitest';
import { configMember } from '../server/config/config-member.js';
import { startMember } from '../server/secrets/fixture.js';

const { quorate, client } = configMember();
const person = { interactive: true };

it("a document's format follows its own name, not its layer's", async () => {
  await quorate("config put prod/base.yaml 'a: 1'");
  await quorate("config put prod/app.toml 'b = 2'");
  await quorate('config layers prod/app.toml prod/base.yaml');
  expect((await quorate('config get prod/app.toml')).output).toBe('a = 1\nb = 2\n');
  expect((await quorate('config layers prod/app.properties prod/base.yaml')).errors).toContain('LAYERS_INVALID');
});

it('a withdrawal that reverts nothing fails', async () => {
  const { config } = client();
  const { id } = await config.proposals.propose([{ name: 'prod/a', put: '1' }], { until: '+1h' });
  await config.put('prod/a', '2');
  expect(await quorate(`config withdraw ${id}`)).toMatchObject({
    code: 4,
    errors: expect.stringContaining('nothing was reverted'),
  });
});

it('a release without matching consumers and a schema pattern without * print a hint', async () => {
  expect((await quorate('config release prod/a 1', person)).errors).toContain('no consumer matches: check');
  expect((await quorate('config schema put prod/web -', { ...person, input: '{}' })).errors).toContain("'prod/web/*'");
});

it.each(['\r', '\r\n'])('a schema that was saved with the line ending %j is printed as valid JSON', async (end) => {
  await quorate('config schema put prod/mac.json -', { input: ['{', '"type": "object"', '}', ''].join(end) });
  for (const options of [{}, person])
    expect(JSON.parse((await quorate('config schema get prod/mac.json', options)).output)).toEqual({ type: 'object' });
});

it('storing a secret warns about older plain-text versions', async () => {
  const { command } = await startMember();
  const seal = async (value: string) => (await command('config put prod/a --secret -', value)).errors;
  await command('config put prod/a oops');
  expect(await seal('x')).toContain('config redact prod/a --version 1');
  expect(await seal('y')).toBe('');
});

it('a secret of one line loses the newline that echo adds, unless it is meant', async () => {
  const { command } = await startMember();
  const stored = async (args: string, input: string) => {
    const { errors } = await command(`config put prod/a ${args} -`, input);
    return [(await command('config get prod/a')).output, errors];
  };
  const note = "note: this removes the secret's final newline; --unchecked keeps it";
  expect(await stored('--secret', 'first\n')).toEqual(['first', note]);
  expect(await stored('', 'second\r\n')).toEqual(['second', note]);
  expect(await stored('', 'a key\nof two lines\n')).toEqual(['a key\nof two lines\n', '']);
  expect(await stored('', 'third\n')).toEqual(['third', note]);
  expect(await stored('', '\x01binary\n')).toEqual(['\x01binary\n', '']);
  expect(await stored('--unchecked', 'signing key\n')).toEqual(['signing key\n', '']);
  expect(await stored('', 'next key\n')).toEqual(['next key\n', expect.stringMatching(/^warning: .*printf/)]);
  expect(await stored('', 'last key')).toEqual(['last key', '']);
  await command('config put prod/plain -', 'text\n');
  expect((await command('config get prod/plain')).output).toBe('text\n');
});

it.each([
  ['--to 150%', 'a percentage in --to must be between 1 and 100 (got 150)'],
  ['--to 0', 'a number of consumers in --to must be at least 1'],
  ['--to 1,2,3,4,5,6,7,8,9,10,11', '--to has 11 entries'],
  ['--for 1s', '--for must be between'],
  ['--where =', '--where '],
  ['--service web', '--service '],
  [`--by ${'x'.repeat(300)}`, '--by '],
])('an invalid release step names its flag: %#', async (flags, text) => {
  for (const command of ['release', 'propose']) {
    const outcome = await quorate(`config ${command} prod/steps 1 ${flags}`);
    expect(outcome).toMatchObject({ code: 1, errors: expect.stringContaining(`error: ${text}`) });
  }
});
