import { expect, it } from 'vitest';
import type { Connection } from '../../../src/client/connection/connection.js';
import { referencesOf, SecretFiles } from '../../../src/programs/sync/secret-files.js';
import { documentsOf } from './documents.js';

/** No secret is resolved here, so nothing uses the connection. */
function resolve(name: string, text: string, environment: NodeJS.ProcessEnv = {}, secrets?: string[]) {
  const files = new SecretFiles({} as Connection, referencesOf({ secrets }, environment), expect.unreachable);
  return files.resolve(documentsOf({ [name]: text }));
}

const otherFormats = [
  ['app.toml', 'password = { "$secret" = "prod/db" }'],
  ['app.toml', '[password]\n"$secret" = "prod/db"'],
  ['app.env', 'PASSWORD={"$secret": "prod/db"}'],
  ['app.env', 'PASSWORD="{\\"$secret\\": \\"prod/db\\"}"'],
  ['app.properties', 'password.$secret=prod/db'],
  ['app.properties', '# The database\rpassword.$secret=prod/db'],
  ['app', '{\n  "$secret": "prod/db"\n}'],
];

it.each([['app.json', '{"a": {"$secret": "prod/db"}}'], ['app.yaml', 'a:\n  $secret: prod/db'], ...otherFormats])(
  'rejects the unresolved reference in %s, unless references are kept: %s',
  async (name, text) => {
    await expect(resolve(name, text)).rejects.toThrow(/--secrets.*--keep-references/);
    await expect(resolve(name, text, { QUORATE_KEEP_REFERENCES: '0' })).rejects.toThrow('unresolved');
    expect(await resolve(name, text, { QUORATE_KEEP_REFERENCES: '1' })).toEqual(documentsOf({ [name]: text }));
  },
);

it.each(otherFormats)('rejects the reference in %s even with --secrets: %s', async (name, text) => {
  await expect(resolve(name, text, {}, ['prod/*'])).rejects.toThrow('only JSON and YAML');
});

it.each([
  ['config.php', "<?php\n$secret = 'a/b';\nif (true) { $secret = 'a/b'; }"],
  ['config.php', `<?php\n$all = [\n  "$secret" => 'a/b'];\nif ('x'.$secret == 'a/b') echo $a ? "$secret" : 'a/b';`],
  ['start.sh', 'if [ "$secret" = "a/b" ]; then exit; fi'],
  ['app.json', '{"command": "echo $secret"}'],
  ['app.properties', '# p = {"$secret": "a/b"}\n! q.$secret=a/b\na=1'],
  ['app.toml', 'a = 1\r\n  # p = { "$secret" = "a/b" }'],
  ['README.md', 'Write `{"$secret": "a/b"}`.'],
])('does not take a variable or an example in %s for a reference: %s', async (name, text) => {
  expect(await resolve(name, text)).toEqual(documentsOf({ [name]: text }));
});
