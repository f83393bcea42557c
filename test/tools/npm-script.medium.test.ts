import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { packageFile } from '../../src/base/package.js';

test('the demo, examples and benchmarks run without the proxy', () => {
  const words = ['--import', './tools/npm-script.mjs', '--print', "process.env.http_proxy ?? 'none'"];
  const options = {
    cwd: packageFile('.'),
    env: { ...process.env, http_proxy: 'http://127.0.0.1:1' },
    encoding: 'utf8',
  } as const;
  expect(spawnSync(process.execPath, words, options).stdout.trim()).toBe('none');
});
