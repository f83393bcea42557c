/** Damages one file in a data directory. */
import { copyFile, cp, open, readdir, readFile, rename, rm, stat, truncate } from 'node:fs/promises';
import path from 'node:path';
import type { Random } from '../../../src/base/random.js';

interface Target {
  readonly file: string;
  readonly bytes: number;
  /** The path of an earlier copy of this file, if any. */
  readonly earlier: string | undefined;
  /** Another file of the same kind. */
  readonly other: string | undefined;
}

/** The kinds of damage. Each returns undefined if it does not apply to the file. */
const damages: Readonly<Record<string, (target: Target, random: Random) => Promise<string | undefined> | undefined>> = {
  deleted: ({ file }) => rm(file).then(() => 'deleted'),
  emptied: ({ file, bytes }) => (bytes > 0 ? truncate(file).then(() => 'emptied') : undefined),
  cut({ file, bytes }, random) {
    const left = Math.floor(random() * bytes);
    return bytes > 1 ? truncate(file, left).then(() => `truncated to ${left} of ${bytes} bytes`) : undefined;
  },
  'cut between two records': async ({ file }, random) => {
    const ends = recordEnds(await readFile(file));
    if (ends.length < 2) return undefined;
    const left = pick(ends.slice(0, -1), random);
    await truncate(file, left);
    return `truncated between two records, at byte ${left} of ${ends.at(-1)}`;
  },
  flipped: ({ file, bytes }, random) => (bytes > 0 ? flip(file, Math.floor(random() * bytes), random) : undefined),
  swapped: ({ file, other }) =>
    other === undefined ? undefined : swap(file, other).then(() => `swapped with ${path.basename(other)}`),
  'put back': ({ file, earlier }) =>
    earlier === undefined ? undefined : copyFile(earlier, file).then(() => 'reverted to an earlier copy'),
};

/** Copies a directory that may be in use, skipping files that disappear meanwhile. */
export async function keepCopy(directory: string, copy: string): Promise<void> {
  await rm(copy, { recursive: true, force: true });
  for (const file of await filesIn(directory))
    await cp(path.join(directory, file), path.join(copy, file)).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
}

/**
 * Damages a random file. Half of the time it is a write-ahead log, which holds the newest writes. Otherwise each kind
 * of file is equally likely, although there are many tables and only one CURRENT.
 * @param earlier an earlier copy of the directory
 * @returns a description of the damage
 */
export async function strike(directory: string, earlier: string, random: Random): Promise<string> {
  for (;;) {
    const kinds = kindsOf(await filesIn(directory));
    const logs = kinds.get('.log') ?? [];
    const files = logs.length > 0 && random() < 0.5 ? logs : pick([...kinds.values()], random);
    const file = pick(files, random);
    const others = files.filter((other) => other !== file);
    const target = {
      file: path.join(directory, file),
      bytes: (await sizeOf(path.join(directory, file))) ?? 0,
      earlier: (await sizeOf(path.join(earlier, file))) === undefined ? undefined : path.join(earlier, file),
      other: others.length > 0 ? path.join(directory, pick(others, random)) : undefined,
    };
    const damage = pick(Object.values(damages), random);
    try {
      const done = await damage(target, random);
      if (done !== undefined) return `${file} ${done}`;
    } catch (error) {
      // A running member may have deleted the file. Pick another.
      if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw error;
    }
  }
}

async function filesIn(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return files.map((entry) => path.relative(directory, path.join(entry.parentPath, entry.name))).sort();
}

function kindsOf(files: readonly string[]): Map<string, string[]> {
  const kinds = new Map<string, string[]>();
  for (const file of files) kinds.set(kindOf(file), [...(kinds.get(kindOf(file)) ?? []), file]);
  return kinds;
}

/** Returns the file name without its number. */
function kindOf(file: string): string {
  return file.replaceAll(/\d+/g, '');
}

async function sizeOf(file: string): Promise<number | undefined> {
  return (await stat(file).catch(() => undefined))?.size;
}

/**
 * Returns the end offsets of the records in a LevelDB log, or none for other files. A log truncated at one of them
 * looks complete. Each fragment has a header (checksum, length, type) and stays within one block.
 */
function recordEnds(log: Buffer): number[] {
  const [blockBytes, headerBytes, full, last] = [32_768, 7, 1, 4];
  const ends: number[] = [];
  for (let at = 0; at + headerBytes <= log.length; ) {
    const leftInBlock = blockBytes - (at % blockBytes);
    if (leftInBlock < headerBytes) {
      at += leftInBlock;
      continue;
    }
    const [length, type] = [log.readUInt16LE(at + 4), log.readUInt8(at + 6)];
    const end = at + headerBytes + length;
    if (type < full || type > last || end > log.length || headerBytes + length > leftInBlock) break;
    at = end;
    if (type === full || type === last) ends.push(end);
  }
  return ends;
}

async function flip(file: string, at: number, random: Random): Promise<string> {
  const bit = 1 << Math.floor(random() * 8);
  const handle = await open(file, 'r+');
  try {
    const { buffer } = await handle.read(Buffer.alloc(1), 0, 1, at);
    await handle.write(Buffer.of(buffer.readUInt8(0) ^ bit), 0, 1, at);
  } finally {
    await handle.close();
  }
  return `with bit ${bit} of byte ${at} flipped`;
}

async function swap(file: string, other: string): Promise<void> {
  const spare = `${file}.swapped`;
  await rename(file, spare);
  await rename(other, file);
  await rename(spare, other);
}

function pick<Item>(items: readonly Item[], random: Random): Item {
  const item = items[Math.floor(random() * items.length)];
  if (item === undefined) throw new Error('cannot pick from an empty list');
  return item;
}
