import { expect, it } from 'vitest';
import { variableScope, variablesOf } from '../../../src/programs/run/variables.js';
import { savedAs, unambiguousEncodings } from '../../support/saved-as.js';
import { documentsOf, scope } from './documents.js';

const expand = (values: Record<string, string | Uint8Array>, allowEnv: string[] = []) =>
  variablesOf(documentsOf(values).values(), scope, { expand: true, allowEnv });

it.each(unambiguousEncodings)('expands files saved as %s with CRLF', (encoding) => {
  expect(
    expand({
      '.env': savedAs(encoding, 'export http_proxy="a b" # why\r\nA=1\r\nA=größe\r\n1x-y=$HOME\r\n'),
      'app.properties': savedAs(encoding, 'db.url = x\\\r\n  y\r\nhosts[0].name: a\r\n'),
      'app.json': savedAs(encoding, '{"id": 12345678901234567890,\r\n"l": [true, {"n": null}], "e": {}}'),
      'plain/text': savedAs(encoding, 'one\r\n'),
    }),
  ).toEqual({
    http_proxy: 'a b',
    A: 'größe',
    _1x_y: '$HOME',
    DB_URL: 'xy',
    HOSTS_0_NAME: 'a',
    ID: '12345678901234567890',
    L_0: 'true',
    L_1_N: '',
    PLAIN_TEXT: 'one',
  });
});

it.each([
  ['A= # fill this in', ''],
  ['A=#fff', '#fff'],
  ['A = x=y # why', 'x=y'],
  ['A="x"# why', 'x'],
  [String.raw`A="C:\Users\ann \d+"`, String.raw`C:\Users\ann \d+`],
  [String.raw`A="a\r\n\"b\""`, 'a\r\n"b"'],
  ['A="one\ntwo"', 'one\ntwo'],
])('expands %j', (line, value) => {
  expect(expand({ 'a.env': line })).toEqual({ A: value });
});

it.each([
  [String.raw`A="D:\files\tmp"`, { A: String.raw`D:\files\tmp` }],
  [String.raw`A="\\host\share \$"`, { A: String.raw`\\host\share \$` }],
  ['A="D:\\"\nB="x"', { A: 'D:\\', B: 'x' }],
  ['A=`"a" \'b\' \\n # c` # why', { A: '"a" \'b\' \\n # c' }],
  ['A=`one\ntwo`\nB=2', { A: 'one\ntwo', B: '2' }],
])('reads %j as dotenv and Node.js do', (text, variables) => {
  expect(expand({ 'a.env': text })).toEqual(variables);
});

it.each<[Record<string, string>, RegExp]>([
  [{ 'a.json': '{"a": {"b": 1}, "a-b": 2}' }, /both map to A_B/],
  [{ 'a.env': 'X=1', x: '2' }, /"X" in prod\/web\/a.env and prod\/web\/x both map to X/],
  [{ 'a.json': '[1]' }, /not a JSON object/],
  [{ 'a.json': '{"a": hunter2}' }, /a.json is not valid JSON( at line 1)?$/],
  [{ 'a.json': '{"a": "\\u0000"}' }, /NUL byte/],
  [{ 'a.env': 'A=1\nnonsense' }, /line 2/],
  [{ 'a.env': 'A=1\nB="{"a": 1}"' }, /closing quote at line 2/],
  [{ 'a.env': 'A="open\nB="x"' }, /closing quote at line 1/],
  [{ 'a.env': 'A=`open' }, /closing quote at line 1/],
  [{ 'a.env': "A='open" }, /closing quote at line 1/],
  [{ 'a.properties': 'a=1\n#---\na=2' }, /several sections/],
  [{ 'a.env': 'LD_PRELOAD=x' }, /sets LD_PRELOAD/],
  [{ 'a.json': '{"node": {"options": ""}}' }, /sets NODE_OPTIONS/],
])('rejects %j', (values, message) => {
  expect(() => expand(values)).toThrow(message);
});

it('expands .env.production, and keeps YAML as one variable', () => {
  expect(expand({ '.env.production': 'A=1', 'app.yml': 'b: 2' })).toEqual({ A: '1', APP_YML: 'b: 2' });
  const name = { namespace: 'prod', key: 'web/.env.production' };
  expect(variableScope(name, { expand: true })).toEqual(name);
});

it('accepts an unsafe variable that is explicitly allowed', () => {
  expect(expand({ 'a.env': 'NODE_OPTIONS=-v' }, ['NODE_OPTIONS'])).toEqual({ NODE_OPTIONS: '-v' });
});

it.each([
  `APP_NAME=hunter2\nMAIL_FROM="\${APP_NAME}"`,
  `MAIL_FROM=\${MAIL_FROM:-hunter2}`,
  'MAIL_FROM=web@$MAIL_DOMAIN',
  'HOST=hunter2\nMAIL_FROM=web@$HOST',
  'HOST=hunter2\nMAIL_FROM=web$HOST',
  `host=hunter2\nMAIL_FROM=web@\${host}`,
  'MAIL_FROM=hunter2\nMAIL_FROM="$MAIL_FROM, b"',
])('rejects %j, which relies on interpolation, without quoting a value', (text) => {
  const values = { '.env': text, 'mail/domain': 'hunter2' };
  expect(() => expand(values)).toThrow(/MAIL_FROM.*does not interpolate.*single quotes/);
  expect(() => expand(values)).not.toThrow(/hunter2|APP_NAME/);
});

it.each([
  `'\${HOST}'`,
  `$\${HOST}`,
  '\\$HOST',
  `%d \${PID:- } \${level}`,
  '$remote_addr $host',
  '$2b$10$ABC',
  'pa$$HOST',
  'x$HOSTS',
])('passes on %s, which may be meant literally', (value) => {
  expect(expand({ '.env': `HOST=db\nhost=db\nA=${value}` }).A).toBe(value.replaceAll("'", ''));
});

it('warns about the references that it passes on literally, without their values', () => {
  const name = `\${APP_NAME}`;
  const documents = documentsOf({
    '.env': `A="${name}"\nB=$HOME/bin\nC='${name}'\nD=pa$$WORD\nE=$2b$10$ABC\nF=${name}\nF=x`,
    'app.properties': `mail.from=${name}`,
    'app.json': '{"price": "$5"}',
    template: name,
  });
  const warnings: string[] = [];
  expect(variablesOf(documents.values(), scope, { expand: true }, (text) => warnings.push(text)).A).toBe(name);
  expect(warnings.map((text) => /references in (.*) are passed/.exec(text)?.[1]).sort()).toEqual(['A, B', 'mail.from']);
  expect(warnings.join()).not.toContain('APP_NAME');
});
