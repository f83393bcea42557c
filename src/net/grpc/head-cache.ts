/** Avoids parsing the request headers of every call, since a connection's calls repeat them. */
import { parseHead, parseSimilarHead, type RequestHead } from './head.js';
import type { HeaderDecoder } from './hpack.js';

/** A small cache suffices, because clients repeat the same header blocks. */
const maxBlocks = 64;
const maxBlockBytes = 512;
const maxRecentHeads = 4;
const maxRecentHeadBytes = 2_048;

export class HeadCache {
  /** Parsed headers by their encoded block. */
  private readonly byBlock = new Map<string, RequestHead>();
  /** The version of the HPACK dynamic table for which `byBlock` is valid. */
  private tableVersion = 0;
  /** Most calls repeat the previous header block, which can be detected without allocating a string. */
  private last: { readonly key: string; readonly head: RequestHead } | undefined;
  /** The latest heads that have a timeout. Their blocks never repeat, because the timeout differs in every call. */
  private readonly recent: RequestHead[] = [];

  constructor(private readonly decoder: HeaderDecoder) {}

  /**
   * Returns undefined if the headers are not a valid request.
   * @throws ConnectionError if the block cannot be decoded
   */
  get(block: Buffer): RequestHead | undefined {
    const { decoder, byBlock } = this;
    if (this.tableVersion !== decoder.changes) {
      if (byBlock.size > 0) byBlock.clear();
      this.last = undefined;
      this.tableVersion = decoder.changes;
    }
    if (this.last && isSame(block, this.last.key)) return this.last.head;
    const isSmall = block.length <= maxBlockBytes;
    const key = isSmall && byBlock.size > 0 ? block.toString('latin1') : undefined;
    const cached = key === undefined ? undefined : byBlock.get(key);
    if (cached && key !== undefined) {
      this.last = { key, head: cached };
      return cached;
    }
    const head = this.parse(decoder.decode(block));
    if (head && isSmall && this.tableVersion === decoder.changes) {
      if (byBlock.size >= maxBlocks) byBlock.clear();
      byBlock.set(key ?? block.toString('latin1'), head);
    }
    return head;
  }

  private parse(headers: readonly string[]): RequestHead | undefined {
    const { recent } = this;
    for (let n = 0; n < recent.length; n++) {
      const head = parseSimilarHead(headers, recent[n] as RequestHead);
      if (!head) continue;
      // The newer head shares its strings with the HPACK table, so the next comparison is by identity.
      recent[n] = head;
      return head;
    }
    const head = parseHead(headers);
    if (head && Number.isFinite(head.timeoutMs) && head.bytes <= maxRecentHeadBytes) {
      if (recent.length === maxRecentHeads) recent.pop();
      recent.unshift(head);
    }
    return head;
  }
}

function isSame(block: Buffer, key: string): boolean {
  if (block.length !== key.length) return false;
  for (let i = 0; i < key.length; i++) if (block[i] !== key.charCodeAt(i)) return false;
  return true;
}
