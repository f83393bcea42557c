/** The chain of hashes in a file. A block of lines ends with a seal: the SHA-256 of the seal before it (hex; nothing for the first) and of its lines. */
import { createHash, type Hash } from 'node:crypto';
import { createReadStream } from 'node:fs';

export function blockHash(previous: string): Hash {
  return createHash('sha256').update(previous);
}

export function sealLine(hash: string): string {
  return `{"seal":"${hash}"}\n`;
}

const sealPattern = /^\{"seal":"([0-9a-f]{64})"\}\n$/;
const sealBytes = sealLine('0'.repeat(64)).length;
export const NEWLINE = 0x0a;
/** Read at a time; other work has its turn in between. No line of ours is as long. */
export const chunkBytes = 128 * 1_024;

export interface Block {
  readonly firstLine: number;
  /** Of the file, up to the end of the block. */
  readonly lines: number;
  readonly bytes: number;
  /** What its seal says; undefined: the file ends without one. */
  readonly hash: string | undefined;
  readonly fits: boolean;
  /** As a power cut leaves them where nothing was synced. */
  readonly hasZeros: boolean;
}

/** Each block is checked against the seal before it as that stands in the file, so a change shows in its own block and not in all later ones. */
export async function* blocksOf(file: string): AsyncGenerator<Block> {
  let sum = blockHash('');
  let [firstLine, lines, bytes, sealedBytes] = [1, 0, 0, 0];
  let hasZeros = false;
  /** Of a line that goes on in the next chunk: its bytes if it may be a seal. */
  let rest: Buffer = Buffer.alloc(0);
  let isInLongLine = false;
  const take = (part: Buffer): void => {
    sum.update(part);
    bytes += part.length;
    hasZeros ||= part.includes(0);
  };
  for await (const chunk of createReadStream(file, { highWaterMark: chunkBytes })) {
    const data = Buffer.concat([rest, chunk]);
    let [taken, start] = [0, 0];
    for (let end = data.indexOf(NEWLINE) + 1; end > 0; start = end, end = data.indexOf(NEWLINE, end) + 1) {
      const maySeal = end - start === sealBytes && !isInLongLine;
      const hash = maySeal ? sealPattern.exec(data.toString('latin1', start, end))?.[1] : undefined;
      isInLongLine = false;
      lines++;
      if (hash === undefined) continue;
      take(data.subarray(taken, start));
      bytes += sealBytes;
      yield { firstLine, lines, bytes, hash, fits: sum.digest('hex') === hash, hasZeros };
      [sum, firstLine, sealedBytes, taken, hasZeros] = [blockHash(hash), lines + 1, bytes, end, false];
    }
    isInLongLine ||= data.length - start >= sealBytes;
    rest = data.subarray(isInLongLine ? data.length : start);
    take(data.subarray(taken, data.length - rest.length));
  }
  take(rest);
  if (isInLongLine || rest.length > 0) lines++;
  if (bytes > sealedBytes) yield { firstLine, lines, bytes, hash: undefined, fits: false, hasZeros };
}
