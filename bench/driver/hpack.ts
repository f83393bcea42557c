/** HPACK (RFC 7541): a complete decoder for responses, and an encoder with the few forms that real clients use. */
import { huffmanText } from './huffman.js';

export type Header = readonly [name: string, value: string];

/** RFC 7541 appendix A; index 1 is the first. */
const staticTable: readonly Header[] = (
  ':authority|:method=GET|:method=POST|:path=/|:path=/index.html|:scheme=http|:scheme=https|:status=200|:status=204|:status=206|:status=304|' +
  ':status=400|:status=404|:status=500|accept-charset|accept-encoding=gzip, deflate|accept-language|accept-ranges|accept|' +
  'access-control-allow-origin|age|allow|authorization|cache-control|content-disposition|content-encoding|content-language|content-length|' +
  'content-location|content-range|content-type|cookie|date|etag|expect|expires|from|host|if-match|if-modified-since|if-none-match|if-range|' +
  'if-unmodified-since|last-modified|link|location|max-forwards|proxy-authenticate|proxy-authorization|range|referer|refresh|retry-after|server|' +
  'set-cookie|strict-transport-security|transfer-encoding|user-agent|vary|via|www-authenticate'
)
  .split('|')
  .map((entry) => {
    const equals = entry.indexOf('=');
    return equals < 0 ? [entry, ''] : [entry.slice(0, equals), entry.slice(equals + 1)];
  });
const entryOverhead = 32;
const defaultTableBytes = 4096;

/** Decodes the header blocks of one connection, in order. */
export class HeaderReader {
  /** Newest first. */
  private readonly table: Header[] = [];
  private bytes = 0;
  private capacity = defaultTableBytes;
  private block: Buffer = Buffer.alloc(0);
  private at = 0;
  /** Incremented on every table change. While it is unchanged, a block of indexes decodes to the same headers. */
  generation = 0;

  /** @throws Error if the block is not valid HPACK */
  read(block: Buffer): Header[] {
    this.block = block;
    this.at = 0;
    const headers: Header[] = [];
    while (this.at < block.length) {
      const first = block.readUInt8(this.at);
      if (first >= 0x80) headers.push(this.entry(this.integer(7)));
      else if (first >= 0x40) {
        const header = this.literal(6);
        headers.push(header);
        this.add(header);
      } else if (first >= 0x20) this.resize(this.integer(5));
      else headers.push(this.literal(4));
    }
    return headers;
  }

  private literal(prefixBits: number): Header {
    const index = this.integer(prefixBits);
    const name = index === 0 ? this.string() : this.entry(index)[0];
    return [name, this.string()];
  }

  private entry(index: number): Header {
    const found = index <= staticTable.length ? staticTable[index - 1] : this.table[index - staticTable.length - 1];
    if (!found) throw new Error(`header index ${index} is not in the table`);
    return found;
  }

  private integer(prefixBits: number): number {
    const mask = 2 ** prefixBits - 1;
    let value = this.block.readUInt8(this.at++) & mask;
    if (value < mask) return value;
    for (let shift = 0; ; shift += 7) {
      const byte = this.block.readUInt8(this.at++);
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) return value;
    }
  }

  private string(): string {
    const coded = this.block.readUInt8(this.at) >= 0x80;
    const length = this.integer(7);
    const bytes = this.block.subarray(this.at, this.at + length);
    this.at += length;
    return coded ? huffmanText(bytes) : bytes.toString('latin1');
  }

  private add(header: Header): void {
    this.table.unshift(header);
    this.bytes += sizeOf(header);
    this.evict();
  }

  private resize(capacity: number): void {
    this.capacity = capacity;
    this.evict();
  }

  private evict(): void {
    this.generation++;
    while (this.bytes > this.capacity) {
      const oldest = this.table.pop();
      if (!oldest) throw new Error('the header table is empty but has a nonzero size');
      this.bytes -= sizeOf(oldest);
    }
  }
}

function sizeOf([name, value]: Header): number {
  return name.length + value.length + entryOverhead;
}

/**
 * Encodes the request headers of one connection. Like real clients, it sends a header as a literal once and as a
 * one-byte index afterward. There are too few headers to cause an eviction.
 */
export class HeaderWriter {
  /** Position in the order of insertion, by header. */
  private readonly inserted = new Map<string, number>();
  private readonly blocks = new Map<string, Buffer>();

  constructor(
    private readonly authority: string,
    private readonly token?: string,
  ) {}

  /** Returns the header block for a path. Every block must be sent, in order, to keep the server's table in sync. */
  block(path: string): Buffer {
    const known = this.blocks.get(path);
    if (known) return known;
    const before = this.inserted.size;
    const block = this.make(path);
    // Indexes count from the newest header, so an insertion invalidates the cached blocks.
    if (this.inserted.size === before) this.blocks.set(path, block);
    else this.blocks.clear();
    return block;
  }

  private make(path: string): Buffer {
    const parts = [
      // :method POST and :scheme http of the static table.
      Buffer.from([0x83, 0x86]),
      this.header(4, ':path', path),
      this.header(1, ':authority', this.authority),
      this.header(31, 'content-type', 'application/grpc'),
      this.header(0, 'te', 'trailers'),
      this.header(58, 'user-agent', 'quorate-bench'),
    ];
    if (this.token !== undefined) parts.push(this.header(0, 'token', this.token));
    return Buffer.concat(parts);
  }

  private header(nameIndex: number, name: string, value: string): Buffer {
    const key = `${name}=${value}`;
    const position = this.inserted.get(key);
    if (position !== undefined) return Buffer.from([0x80 + staticTable.length + (this.inserted.size - position)]);
    this.inserted.set(key, this.inserted.size);
    return Buffer.concat([
      Buffer.from([0x40 + nameIndex]),
      nameIndex === 0 ? literalString(name) : Buffer.alloc(0),
      literalString(value),
    ]);
  }
}

function literalString(text: string): Buffer {
  const bytes = Buffer.from(text, 'latin1');
  if (bytes.length >= 0x7f) throw new Error(`the header value ${text} is too long for a one-byte length`);
  return Buffer.concat([Buffer.from([bytes.length]), bytes]);
}
