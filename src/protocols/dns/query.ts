/** Reads queries: the question as it came, and what the caller says of itself. */

/** Numbers of the types and classes that are told apart (RFC 1035 §3.2, RFC 3596, RFC 2782, RFC 6891). */
export const Type = {
  A: 1,
  NS: 2,
  CNAME: 5,
  SOA: 6,
  PTR: 12,
  TXT: 16,
  AAAA: 28,
  SRV: 33,
  OPT: 41,
  IXFR: 251,
  AXFR: 252,
  ANY: 255,
} as const;
export const Class = { IN: 1, ANY: 255 } as const;

export const headerBytes = 12;
const responseFlag = 0x8000;
/** What an answer gives back of a query's flags: opcode and the wish for recursion. */
const givenBack = 0x7900;
/** How many records a query may have: EDNS, perhaps a signature. */
const mostRecords = 4;
const mostNameBytes = 255;
const mostLabelBytes = 63;
const dnssecOk = 0x8000;

export interface Question {
  /** In the caller's own case. Bytes that no name of ours has are written as in a master file (RFC 1035 §5.1): `\032`. */
  readonly name: string;
  readonly type: number;
  readonly class: number;
  /** All of it, for the answer. */
  readonly bytes: Buffer;
}

/** RFC 6891. */
export interface Edns {
  readonly version: number;
  /** Longest message that the caller takes over UDP. */
  readonly udpBytes: number;
  /** It wants DNSSEC's records; the answer gives this back (RFC 3225 §3). */
  readonly dnssecOk: boolean;
}

export interface Query {
  readonly id: number;
  readonly flags: number;
  readonly opcode: number;
  /** Undefined: there is none that could be read. */
  readonly question: Question | undefined;
  readonly edns: Edns | undefined;
  /** Whether it is made as it should be. */
  readonly isFormed: boolean;
}

/** Undefined: nothing that could be answered. */
export function readQuery(message: Buffer): Query | undefined {
  // A response must never be answered: two servers could go on like that for ever.
  if (message.length < headerBytes || (message.readUInt16BE(2) & responseFlag) !== 0) return undefined;
  const flags = message.readUInt16BE(2) & givenBack;
  const questions = message.readUInt16BE(4);
  const before = message.readUInt16BE(6) + message.readUInt16BE(8);
  const additionals = message.readUInt16BE(10);
  const header = { id: message.readUInt16BE(0), flags, opcode: flags >> 11 };
  const reader = new Reader(message);
  const question = questions === 1 ? reader.question() : undefined;
  // Thousands of records are no question, and would hold the event loop.
  const isShort = before + additionals <= mostRecords;
  const edns = question && isShort ? reader.edns(before, additionals) : 'malformed';
  return edns === 'malformed'
    ? { ...header, question, edns: undefined, isFormed: false }
    : { ...header, question, edns, isFormed: true };
}

class Reader {
  private at = headerBytes;

  constructor(private readonly message: Buffer) {}

  question(): Question | undefined {
    const { message } = this;
    const labels: string[] = [];
    let at = headerBytes;
    for (;;) {
      const length = message[at] ?? mostLabelBytes + 1;
      // Neither is there anything before it that a pointer could lead to.
      if (length > mostLabelBytes) return undefined;
      at++;
      if (length === 0) break;
      labels.push(textOf(message.toString('latin1', at, at + length)));
      at += length;
    }
    const end = at + 4;
    if (end > message.length || at - headerBytes > mostNameBytes) return undefined;
    this.at = end;
    return {
      name: labels.join('.'),
      type: message.readUInt16BE(at),
      class: message.readUInt16BE(at + 2),
      bytes: message.subarray(headerBytes, end),
    };
  }

  /** @param before records of other sections, which mean nothing in a query */
  edns(before: number, additionals: number): Edns | undefined | 'malformed' {
    let found: Edns | undefined;
    for (let i = 0; i < before + additionals; i++) {
      const isNamed = this.message[this.at] !== 0;
      if (!this.skipName()) return 'malformed';
      const { message, at } = this;
      const dataAt = at + 10;
      if (dataAt > message.length) return 'malformed';
      const end = dataAt + message.readUInt16BE(at + 8);
      if (end > message.length) return 'malformed';
      this.at = end;
      if (i < before || message.readUInt16BE(at) !== Type.OPT) continue;
      // One at most, and of the root (RFC 6891 §6.1).
      if (found || isNamed || !this.areOptions(dataAt, end)) return 'malformed';
      found = {
        udpBytes: message.readUInt16BE(at + 2),
        version: message.readUInt8(at + 5),
        dnssecOk: (message.readUInt16BE(at + 6) & dnssecOk) !== 0,
      };
    }
    return found;
  }

  /** Follows no pointer: nobody needs to know the name. */
  private skipName(): boolean {
    for (;;) {
      const length = this.message[this.at];
      if (length === undefined) return false;
      if (length >= 0xc0) {
        this.at += 2;
        return true;
      }
      if (length > mostLabelBytes) return false;
      this.at += 1 + length;
      if (length === 0) return true;
    }
  }

  private areOptions(from: number, end: number): boolean {
    let at = from;
    while (at + 4 <= end) at += 4 + this.message.readUInt16BE(at + 2);
    return at === end;
  }
}

function textOf(label: string): string {
  // Mostly there is none.
  if (/^[!-\-/-[\]-~]*$/.test(label)) return label;
  return label.replace(/[^!-\-/-[\]-~]/g, (byte) => `\\${String(byte.charCodeAt(0)).padStart(3, '0')}`);
}
