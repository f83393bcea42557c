import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { corruption } from '../../src/storage/corruption.js';
import { quarantine } from '../../src/storage/lost-data.js';

it('quarantines a corrupt directory only once, and touches neither directory the second time', async () => {
  const parent = await mkdtemp(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rm(parent, { recursive: true, force: true }));
  const directory = path.join(parent, 'n1');
  const fill = async (file: string): Promise<void> => {
    await mkdir(directory);
    await writeFile(path.join(directory, file), '');
  };
  await fill('first');
  const damaged = corruption(directory, 'a table is damaged');
  const aside = await quarantine(damaged, 'n1');
  await fill('second');
  await expect(quarantine(damaged, 'n1')).rejects.toThrow('repeated corruption suggests a failing disk');
  expect([await readdir(aside), await readdir(directory)]).toEqual([['first'], ['second']]);
});
