import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { LocalFile } from '../../../src/client/binding/local-file.js';
import { type Encoding, savedAs, unambiguousEncodings } from '../../support/saved-as.js';

const content = `{
  "format": "quorate-binding-1",
  "of": "prod/app/",
  "documents": [{ "key": "app/name", "value": "größe" }]
}
`;

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'quorate-local-file-'));
});
afterEach(() => rm(directory, { recursive: true, force: true }));

async function load(encoding: Encoding, text: string) {
  const file = path.join(directory, 'app.json');
  await writeFile(file, savedAs(encoding, text));
  const failures: string[] = [];
  const local = new LocalFile(file, { namespace: 'prod', prefix: 'app/' }, (failure) => failures.push(failure));
  return { text: (await local.load())?.documents.get('app/name')?.text(), failures };
}

test.each(unambiguousEncodings)('reads a cache file saved as %s', async (encoding) => {
  expect(await load(encoding, content)).toEqual({ text: 'größe', failures: [] });
  expect(await load(encoding, content.replaceAll('\n', '\r\n'))).toEqual({ text: 'größe', failures: [] });
});

test('rejects a cache file in Windows-1252 with an explanation', async () => {
  const { text, failures } = await load('Windows-1252', content);
  expect(text).toBeUndefined();
  expect(failures).toEqual([expect.stringContaining('it is not UTF-8: save it as UTF-8')]);
});

test('expands ~ but not variables in the path', async () => {
  const failures: string[] = [];
  const make = (file: string) =>
    new LocalFile(file, { namespace: 'prod', key: 'a' }, (failure) => failures.push(failure));
  // Reading the home directory as a file fails, and the error shows the expanded path.
  await make('~/').load();
  expect(failures).toEqual([expect.stringContaining(`the local file ${homedir()} cannot be used`)]);
  expect(() => make('$HOME/app.json')).toThrow('$HOME is not expanded');
});
