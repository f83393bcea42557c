/**
 * Keeps one user's flood from rotating other users' entries out of the audit log. Before files are deleted, the entries
 * of users who took little of them are copied to an excerpt: a small file with its own hash chain, which replaces the
 * previous excerpt. If the last of those files is oversized, the excerpt also takes all of its unexpired entries.
 */
import { FairMap } from '../../base/collections/fair-map.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import { volumeOf } from '../../base/system/volume.js';
import type { AuditHead } from '../../core/model/audit-head.js';
import { blockHash, blocksOf, chunkBytes, sealLine } from './chain.js';
import { type AuditDirectory, excerptOf, ifMissing } from './directory.js';

/** An excerpt's size relative to a full file, and its limit. */
const share = 1 / 8;
const maxExcerptBytes = 8 * 1024 * 1024;

/** Entries in the order in which they were written. Beyond its size, the user with the most loses the oldest. */
class Entries {
  private readonly entries = new FairMap<number, { readonly user: string; readonly line: string }>();
  private added = 0;

  constructor(readonly maxBytes: number) {}

  get all() {
    return [...this.entries.values()];
  }

  add(user: string, line: string): void {
    const { entries } = this;
    entries.set(this.added++, { user, line }, user, line.length);
    while (entries.weight > this.maxBytes && entries.oldestOfLargest) entries.delete(entries.oldestOfLargest.key);
  }
}

/**
 * Writes the excerpt of files that are about to be deleted. Returns undefined if there is nothing to keep.
 * @param expired the previous excerpt, if any, and the files after it, oldest first
 * @param tailBytes the bytes at the end of the last file whose entries are all kept
 */
export async function writeExcerpt(
  directory: AuditDirectory,
  expired: readonly AuditHead[],
  tailBytes: number,
): Promise<AuditHead | undefined> {
  const kept = new Entries(Math.min(directory.settings.fileBytes * share, maxExcerptBytes));
  const last = expired.at(-1);
  let tail: Piece[] = [];
  for (const head of expired) {
    const tailAt = head === last && tailBytes > 0 ? head.bytes - tailBytes : Number.POSITIVE_INFINITY;
    const found = await entriesIn(directory.pathOf(head.file), head, kept.maxBytes, tailAt).catch(ifMissing);
    for (const { user, line } of found?.light ?? []) kept.add(user, line);
    tail = found?.tail ?? [];
  }
  const pieces = [pieceOf(kept.all.map(({ line }) => line)), ...tail];
  const lines = pieces.reduce((sum, piece) => sum + piece.lines, 0);
  if (!last || lines === 0) return undefined;
  const hash = pieces.reduce((sum, { bytes }) => sum.update(bytes), blockHash('')).digest('hex');
  const content = Buffer.concat([...pieces.map(({ bytes }) => bytes), Buffer.from(sealLine(hash))]);
  const file = excerptOf(last.file);
  // Risk the excerpt in a crash rather than fill the disk, which would stop the member.
  const volume = await volumeOf(directory.settings.directory);
  if (volume && volume.freeBytes < 2 * content.length) await directory.removeBefore(file);
  await replaceFile(directory.pathOf(file), content);
  await syncDirectory(directory.settings.directory);
  return { file, lines: lines + 1, bytes: content.length, hash, closed: true };
}

/** Consecutive lines, stored outside the heap. */
interface Piece {
  readonly bytes: Buffer;
  readonly lines: number;
}

function pieceOf(lines: readonly string[]): Piece {
  return { bytes: Buffer.from(lines.join(''), 'latin1'), lines: lines.length };
}

/**
 * Returns all entries after the offset `tailAt`, and the earlier entries of the users who have at most `maxBytes` of
 * them. Returns undefined if the file does not match its head, because the excerpt's chain would vouch for forged entries.
 */
async function entriesIn(
  file: string,
  head: AuditHead,
  maxBytes: number,
  tailAt: number,
): Promise<{ light: Entries['all']; tail: Piece[] } | undefined> {
  const found = new Entries(maxBytes);
  const tail: Piece[] = [];
  const bytesByUser = new Map<string, number>();
  const isLight = (user: string): boolean => (bytesByUser.get(user) ?? 0) <= maxBytes;
  let rest = '';
  let offset = 0;
  const onChunk = (chunk: Buffer): void => {
    const lines = (rest + chunk.toString('latin1')).split('\n');
    // No valid line is longer than a chunk.
    rest = lines.pop()?.slice(-chunkBytes) ?? '';
    const inTail: string[] = [];
    for (const line of lines) {
      offset += line.length + 1;
      if (!line.startsWith('{"time"') || offset > head.bytes) continue;
      if (offset > tailAt) {
        inTail.push(`${line}\n`);
        continue;
      }
      // Quotes in values are escaped, so no name can imitate this field.
      const user = /"user":"([^"]*)"/.exec(line)?.[1] ?? '';
      bytesByUser.set(user, (bytesByUser.get(user) ?? 0) + line.length + 1);
      if (isLight(user)) found.add(user, `${line}\n`);
    }
    if (inTail.length > 0) tail.push(pieceOf(inTail));
  };
  let hash: string | undefined = '';
  for await (const block of blocksOf(file, onChunk)) {
    if (!block.isValid) return undefined;
    hash = block.hash;
  }
  return hash === head.hash ? { light: found.all.filter(({ user }) => isLight(user)), tail } : undefined;
}
