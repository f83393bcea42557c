/** Decodes header blocks (RFC 7541). One decoder per connection and direction: each block may change what later ones mean. */
import { ConnectionError, ErrorCode } from './frames.js';
import { decodeHuffman } from './huffman.js';

/** RFC 7541 appendix A, from index 1 on: name, value. */
const staticTable: readonly (readonly [string, string])[] = [
  ['', ''],
  [':authority', ''],
  [':method', 'GET'],
  [':method', 'POST'],
  [':path', '/'],
  [':path', '/index.html'],
  [':scheme', 'http'],
  [':scheme', 'https'],
  [':status', '200'],
  [':status', '204'],
  [':status', '206'],
  [':status', '304'],
  [':status', '400'],
  [':status', '404'],
  [':status', '500'],
  ['accept-charset', ''],
  ['accept-encoding', 'gzip, deflate'],
  ...[
    'accept-language',
    'accept-ranges',
    'accept',
    'access-control-allow-origin',
    'age',
    'allow',
    'authorization',
    'cache-control',
    'content-disposition',
    'content-encoding',
    'content-language',
    'content-length',
    'content-location',
    'content-range',
    'content-type',
    'cookie',
    'date',
    'etag',
    'expect',
    'expires',
    'from',
    'host',
    'if-match',
    'if-modified-since',
    'if-none-match',
    'if-range',
    'if-unmodified-since',
    'last-modified',
    'link',
    'location',
    'max-forwards',
    'proxy-authenticate',
    'proxy-authorization',
    'range',
    'referer',
    'refresh',
    'retry-after',
    'server',
    'set-cookie',
    'strict-transport-security',
    'transfer-encoding',
    'user-agent',
    'vary',
    'via',
    'www-authenticate',
  ].map((name) => [name, ''] as const),
];

/** What we let the other side keep in the table, which is the default (RFC 9113 §6.5.2). */
const tableBytes = 4_096;
const none = Buffer.alloc(0);
/** Of an entry beside its name and value (RFC 7541 §4.1). */
const entryBytes = 32;

export class HeaderDecoder {
  /** Counts the changes of the table: a block that was decoded before still means the same while this stays. */
  changes = 0;
  /** The dynamic table, oldest first. */
  private readonly entries: (readonly [string, string])[] = [];
  private bytes = 0;
  private maxBytes = tableBytes;
  private block: Buffer = none;
  private at = 0;

  /** @param listBytes longest list of headers, counted as RFC 9113 §6.5.2 does */
  constructor(private readonly listBytes: number) {}

  /**
   * Decodes a whole block.
   * @returns names and values in turn
   * @throws ConnectionError COMPRESSION_ERROR for bytes that are no header block, ENHANCE_YOUR_CALM for one that says too much
   */
  decode(block: Buffer): string[] {
    const headers: string[] = [];
    let total = 0;
    this.block = block;
    this.at = 0;
    while (this.at < block.length) {
      const head = this.byte();
      if (head >= 0x20 && head < 0x40) {
        if (headers.length > 0) throw broken('the size of the table changes within a block');
        this.resize(this.integer(head, 0x1f));
        continue;
      }
      const field = head >= 0x80 ? this.entry(this.integer(head, 0x7f)) : this.literal(head);
      total += field[0].length + field[1].length + entryBytes;
      if (total > this.listBytes)
        throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, `more than ${this.listBytes} bytes of headers`);
      headers.push(field[0], field[1]);
    }
    // It is a view of all that came with it.
    this.block = none;
    return headers;
  }

  /** A field that is not in the table (RFC 7541 §6.2). */
  private literal(head: number): readonly [string, string] {
    const indexed = head >= 0x40;
    const nameIndex = this.integer(head, indexed ? 0x3f : 0x0f);
    const name = nameIndex === 0 ? this.string() : this.entry(nameIndex)[0];
    const field = [name, this.string()] as const;
    if (indexed) this.insert(field);
    return field;
  }

  private entry(index: number): readonly [string, string] {
    const found =
      index < staticTable.length
        ? staticTable[index]
        : this.entries[this.entries.length - 1 - (index - staticTable.length)];
    if (index === 0 || !found) throw broken(`there is no header ${index} in the table`);
    return found;
  }

  private insert(field: readonly [string, string]): void {
    this.changes++;
    this.entries.push(field);
    this.bytes += sizeOf(field);
    this.evict();
  }

  private resize(bytes: number): void {
    if (bytes > tableBytes) throw broken(`a table of ${bytes} bytes`);
    this.changes++;
    this.maxBytes = bytes;
    this.evict();
  }

  private evict(): void {
    let evicted = 0;
    for (const field of this.entries) {
      if (this.bytes <= this.maxBytes) break;
      this.bytes -= sizeOf(field);
      evicted++;
    }
    if (evicted > 0) this.entries.splice(0, evicted);
  }

  private byte(): number {
    const byte = this.block[this.at++];
    if (byte === undefined) throw broken('a header block that ends too early');
    return byte;
  }

  /** RFC 7541 §5.1: the bits of the mask in the first byte, then seven a byte. */
  private integer(first: number, mask: number): number {
    const prefix = first & mask;
    if (prefix < mask) return prefix;
    let value = mask;
    for (let shift = 0; ; shift += 7) {
      if (shift > 21) throw broken('a number that is too large');
      const byte = this.byte();
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
  }

  /** RFC 7541 §5.2. */
  private string(): string {
    const head = this.byte();
    const length = this.integer(head, 0x7f);
    const end = this.at + length;
    if (end > this.block.length) throw broken('a header block that ends too early');
    const bytes = this.block.subarray(this.at, end);
    this.at = end;
    if (head < 0x80) return bytes.toString('latin1');
    const text = decodeHuffman(bytes);
    if (text === undefined) throw broken('a string that is not in the Huffman code');
    return text;
  }
}

function sizeOf([name, value]: readonly [string, string]): number {
  return name.length + value.length + entryBytes;
}

function broken(why: string): ConnectionError {
  return new ConnectionError(ErrorCode.COMPRESSION_ERROR, why);
}
