import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { replaceFile } from '../../../src/base/system/replace-file.js';

describe('replaceFile', () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'quorate-replace-'));
  });
  afterEach(() => rm(directory, { recursive: true, force: true }));

  it('makes the file owner-only, regardless of the old file', async () => {
    const file = path.join(directory, 'state.json');
    await writeFile(file, 'older', { mode: 0o644 });
    await replaceFile(file, 'newer');
    expect(await readFile(file, 'utf8')).toBe('newer');
    expect((await stat(file)).mode & 0o777).toBe(0o600);
    expect(await readdir(directory)).toEqual(['state.json']);
  });

  it('works for concurrent writers with one process ID, as in containers that share a volume', async () => {
    const file = path.join(directory, 'state.json');
    const texts = ['a', 'bb', 'ccc'];
    await Promise.all(texts.map((text) => replaceFile(file, text)));
    expect(texts).toContain(await readFile(file, 'utf8'));
    expect(await readdir(directory)).toEqual(['state.json']);
  });

  it('changes nothing and leaves no temporary file on failure', async () => {
    const taken = path.join(directory, 'taken');
    await writeFile(path.join(directory, 'other'), 'kept');
    await expect(replaceFile(path.join(taken, 'state.json'), 'text')).rejects.toThrow('ENOENT');
    expect(await readdir(directory)).toEqual(['other']);
  });
});
