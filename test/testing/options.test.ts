import { expect, test } from 'vitest';
import { run } from '../../src/cli/program.js';
import { startCluster } from '../../src/testing/index.js';
import { FakeTerminal } from '../cli/fake-terminal.js';

test.each([
  ['{ "members": 0 }', 'from 1 to 7, not 0'],
  ['{ "members": 1.5 }', 'from 1 to 7, not 1.5'],
  ['{ "members": 8 }', 'from 1 to 7, not 8'],
  ['{ "listeners": ["ftp"] }', 'unknown listener "ftp"'],
  ['{ "settings": "quota: 1GiB" }', 'must be an object'],
  ['{ "settings": { "data": "elsewhere" } }', 'sets "data" itself'],
])('startCluster rejects %s', async (options, message) => {
  await expect(startCluster(JSON.parse(options))).rejects.toThrow(message);
});

test.each([
  ['up --members 3 --settings missing.yml', 'need --temp'],
  ['up --temp --settings missing.yml', 'cannot be used with'],
])('quorate %s is a usage error', async (line, message) => {
  const terminal = new FakeTerminal();
  expect(await run(line.split(' '), terminal)).toBe(2);
  expect(terminal.errors.join()).toContain(message);
});
