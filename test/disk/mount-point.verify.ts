/** A data directory that is a mount point cannot be renamed. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { corruption } from '../../src/storage/corruption.js';
import { quarantine } from '../../src/storage/lost-data.js';

test('a corrupt mount point is left intact, and the error says how to recover', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-mount-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'none', directory]);
  onTestFinished(() => {
    execFileSync('umount', [directory]);
    rmdirSync(directory);
  });
  writeFileSync(path.join(directory, 'CURRENT'), 'x');
  await expect(quarantine(corruption(directory, 'CURRENT is corrupt'), 'n1')).rejects.toMatchObject({
    exitCode: ExitCode.DATA,
    message: expect.stringMatching(/CURRENT is corrupt.*EBUSY.*move its contents elsewhere/),
  });
  expect(readdirSync(directory)).toEqual(['CURRENT']);
});
