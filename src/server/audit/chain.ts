/**
 * The hash chain of an audit file. Each block of lines ends with a seal: the SHA-256 of the previous seal (in hex;
 * empty for the first block) followed by the block's lines.
 */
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
/** Bytes per read; the event loop runs between reads. Longer than any line that the writer produces. */
export const chunkBytes = 128 * 1_024;

export interface Block {
  readonly firstLine: number;
  /** Line and byte counts from the start of the file to the end of the block. */
  readonly lines: number;
  readonly bytes: number;
  /** The hash in the block's seal, or undefined if the file ends without a seal. */
  readonly hash: string | undefined;
  readonly isValid: boolean;
  /** True if the block contains zero bytes, which a power failure leaves in unsynced data. */
  readonly hasZeros: boolean;
}

/**
 * Yields the blocks of a file. Each is verified against the previous seal as stored, so tampering invalidates only the
 * affected block and not all later ones.
 * @param onChunk receives the bytes that are verified
 */
export async function* blocksOf(file: string, onChunk?: (chunk: Buffer) => void): AsyncGenerator<Block> {
  let sum = blockHash('');
  let [firstLine, lines, bytes, sealedBytes] = [1, 0, 0, 0];
  let hasZeros = false;
  /** The start of a line that continues in the next chunk, kept only if the line could be a seal. */
  let rest: Buffer = Buffer.alloc(0);
  let isInLongLine = false;
  const take = (part: Buffer): void => {
    sum.update(part);
    bytes += part.length;
    hasZeros ||= part.includes(0);
  };
  for await (const chunk of createReadStream(file, { highWaterMark: chunkBytes })) {
    onChunk?.(chunk);
    const data = Buffer.concat([rest, chunk]);
    let [taken, start] = [0, 0];
    for (let end = data.indexOf(NEWLINE) + 1; end > 0; start = end, end = data.indexOf(NEWLINE, end) + 1) {
      const couldBeSeal = end - start === sealBytes && !isInLongLine;
      const hash = couldBeSeal ? sealPattern.exec(data.toString('latin1', start, end))?.[1] : undefined;
      isInLongLine = false;
      lines++;
      if (hash === undefined) continue;
      take(data.subarray(taken, start));
      bytes += sealBytes;
      yield { firstLine, lines, bytes, hash, isValid: sum.digest('hex') === hash, hasZeros };
      [sum, firstLine, sealedBytes, taken, hasZeros] = [blockHash(hash), lines + 1, bytes, end, false];
    }
    isInLongLine ||= data.length - start >= sealBytes;
    rest = data.subarray(isInLongLine ? data.length : start);
    take(data.subarray(taken, data.length - rest.length));
  }
  take(rest);
  if (isInLongLine || rest.length > 0) lines++;
  if (bytes > sealedBytes) yield { firstLine, lines, bytes, hash: undefined, isValid: false, hasZeros };
}
