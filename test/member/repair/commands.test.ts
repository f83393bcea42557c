/** Tests the text and JSON output of `quorate data check` and `quorate data rescue`. */

import { readdir, rm, stat, truncate } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { ExitCode } from '../../../src/base/errors.js';
import { runCli } from '../../cli/run-cli.js';
import { put } from '../../core/machine/builders.js';
import { Directories } from '../../storage/directories.js';
import { SingleMember } from './single-member.js';

const directories = new Directories();
afterAll(() => directories.remove());

async function filled(): Promise<string> {
  const directory = await directories.make();
  const solo = await SingleMember.open(directory);
  for (const key of ['a', 'b', 'c']) await solo.apply(put(key, '1'));
  await solo.close();
  return directory;
}

test('reports an intact directory as intact', async () => {
  const directory = await filled();
  const { code, output } = await runCli(['data', 'check', directory]);
  expect(code).toBe(0);
  expect(output).toMatch(/^member +n1$/m);
  expect(output).toMatch(/the data is intact: a member can start with it\n$/);
  const json = JSON.parse((await runCli(['data', 'check', directory, '--json'])).output);
  expect(json).toMatchObject({ whole: true, member: 'n1', clusterId: 77, problems: [] });
  expect(json).toMatchObject({ log: { first: 1, last: 3, missing: 0 }, state: { revision: 4, keys: 3 } });
});

test("points from a sole member's corrupt directory to rescue, and from there to restore", async () => {
  const directory = await filled();
  await rm(path.join(directory, 'links'), { recursive: true });
  const log = path.join(directory, (await readdir(directory)).find((name) => name.endsWith('.log')) ?? '');
  await truncate(log, Math.round((await stat(log)).size * 0.8));
  const { code, output, errors } = await runCli(['data', 'check', directory]);
  expect(code).toBe(ExitCode.DATA);
  expect(output).toMatch(/^- the newest writes: .* bytes of it were synced$/m);
  expect(errors).toContain(`save the readable data with "quorate data rescue ${directory} FILE"`);
  const file = path.join(path.dirname(directory), 'rescued.snapshot');
  const saved = await runCli(['data', 'rescue', directory, file]);
  expect(saved.code).toBe(0);
  expect(saved.output).toMatch(/[123] keys/);
  expect(saved.output).toContain(`quorate backup restore ${file}`);
  expect((await runCli(['snapshot', 'inspect', file])).code).toBe(0);
});

test('does not write the backup into the directory being rescued', async () => {
  const directory = await filled();
  const { code } = await runCli(['data', 'rescue', directory, path.join(directory, 'x')]);
  expect(code).toBe(2);
  expect(await readdir(directory)).not.toContain('x');
});
