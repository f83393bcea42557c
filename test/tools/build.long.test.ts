/** The build in a checkout whose node_modules is out of date, as after `git pull`. */
import { spawnSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { ScratchRepository } from './scratch-repository.js';

/** The step `types` fails in this checkout, because its generator is not there. */
function build(locked: object, installed?: object) {
  const checkout = new ScratchRepository();
  checkout.write({
    'package.json': '{}',
    'package-lock.json': JSON.stringify({ packages: { '': {}, 'node_modules/left-pad': locked } }),
    ...(installed && { 'node_modules/left-pad/package.json': JSON.stringify(installed) }),
  });
  cpSync(packageFile('tools'), path.join(checkout.directory, 'tools'), { recursive: true });
  const { status, stderr } = spawnSync(process.execPath, ['tools/build.mjs', 'types'], {
    cwd: checkout.directory,
    encoding: 'utf8',
  });
  expect(status).toBe(1);
  return stderr;
}

test.each([true, false])('a missing package is the only thing reported (dev: %s)', (dev) => {
  expect(build({ version: '2.0.0', dev })).toBe(
    'error: the package left-pad is not installed. Run `npm ci`, then try again.\n',
  );
});

test('another version of a package is reported beside the failure', () => {
  expect(build({ version: '2.0.0' }, { version: '1.0.0' })).toMatch(
    /Cannot find (module|package).*left-pad is not at version 2\.0\.0\. Run `npm ci`/s,
  );
});

test('a missing optional package is not blamed', () => {
  expect(build({ version: '2.0.0', optional: true })).not.toContain('npm ci');
});
