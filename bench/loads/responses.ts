/** Validates etcd API responses in place, without decoding them into objects. */
import { Fields } from '../driver/fields.js';

const outer = new Fields();
const inner = new Fields();
const innermost = new Fields();
const pair = new Fields();

/** What a key is expected to hold. */
export interface Expected {
  readonly key: Buffer;
  readonly value: Buffer;
}

/**
 * Reads the revision from the header, which is the first field of every response.
 * @throws Error if the revision is below `least`
 */
function header(fields: Fields, bytes: Buffer, least: number): number {
  if (fields.next() !== 1) throw new Error('a response has no header');
  fields.enter();
  inner.of(bytes, fields.start, fields.end);
  let revision = 0;
  for (let field = inner.next(); field !== 0; field = inner.next()) {
    if (field === 3) revision = inner.number();
    else inner.skip();
  }
  if (revision < least) throw new Error(`a response has revision ${revision}, expected at least ${least}`);
  return revision;
}

/** Validates a Put response and returns its revision. */
export function checkPut(bytes: Buffer, start: number, end: number, acknowledged: number): number {
  const fields = outer.of(bytes, start, end);
  const revision = header(fields, bytes, acknowledged + 1);
  if (fields.next() !== 0) throw new Error('a Put response has unexpected fields');
  return revision;
}

/** Validates the header of any write response and returns its revision. */
export function checkWrite(bytes: Buffer, start: number, end: number, acknowledged: number): number {
  return header(outer.of(bytes, start, end), bytes, acknowledged + 1);
}

/** Validates that a Range response has exactly these keys and values, in order. Returns its revision. */
export function checkRange(
  bytes: Buffer,
  start: number,
  end: number,
  least: number,
  expected: readonly Expected[],
): number {
  const fields = outer.of(bytes, start, end);
  const revision = header(fields, bytes, least);
  checkPairs(fields, bytes, expected);
  return revision;
}

/**
 * In longer ranges, only one value per response is compared in full, in rotation, because comparing all would dominate
 * the client's cost. The others are checked by length and by their prefix, which identifies the key.
 */
const comparedInFull = 4;
const beginningBytes = 9;
let turn = 0;

/** Validates the part of a Range response after its header. */
function checkPairs(fields: Fields, bytes: Buffer, expected: readonly Expected[]): void {
  const all = expected.length <= comparedInFull;
  const chosen = all ? 0 : turn++ % expected.length;
  let found = 0;
  let count = 0;
  for (let field = fields.next(); field !== 0; field = fields.next()) {
    if (field === 2) {
      fields.enter();
      const wanted = expected[found];
      if (!wanted) throw new Error('a Range response has more keys than expected');
      checkPair(bytes, fields.start, fields.end, wanted, all || found === chosen);
      found++;
    } else if (field === 4) count = fields.number();
    else fields.skip();
  }
  if (found !== expected.length || count !== expected.length)
    throw new Error(`a Range response has ${found} keys and count ${count}, expected ${expected.length}`);
}

function checkPair(bytes: Buffer, start: number, end: number, { key, value }: Expected, inFull: boolean): void {
  pair.of(bytes, start, end);
  let right = 0;
  for (let field = pair.next(); field !== 0; field = pair.next()) {
    if (field === 1) {
      pair.enter();
      if (pair.end - pair.start === key.length && isEqual(bytes, pair.start, key, key.length)) right++;
    } else if (field === 5) {
      pair.enter();
      if (pair.end - pair.start !== value.length) continue;
      if (inFull ? value.compare(bytes, pair.start, pair.end) === 0 : isEqual(bytes, pair.start, value, beginningBytes))
        right++;
    } else pair.skip();
  }
  if (right !== 2) throw new Error(`a Range response has the wrong key or value for ${key.toString()}`);
}

/** Faster than Buffer.compare() for a few bytes. */
function isEqual(bytes: Buffer, start: number, wanted: Buffer, length: number): boolean {
  for (let i = 0; i < length; i++) if (bytes[start + i] !== wanted[i]) return false;
  return true;
}

/** Validates the response to a successful txn that puts a key and reads it. Returns its revision. */
export function checkTxn(bytes: Buffer, start: number, end: number, acknowledged: number, expected: Expected): number {
  const fields = outer.of(bytes, start, end);
  const revision = header(fields, bytes, acknowledged + 1);
  let succeeded = false;
  let responses = 0;
  for (let field = fields.next(); field !== 0; field = fields.next()) {
    if (field === 2) succeeded = fields.number() === 1;
    else if (field === 3) {
      fields.enter();
      inner.of(bytes, fields.start, fields.end);
      const kind = inner.next();
      inner.enter();
      responses++;
      // First the put, as ResponseOp.response_put, then the get, as response_range.
      if (kind !== (responses === 1 ? 2 : 1)) throw new Error('a Txn response contains other responses than requested');
      if (kind === 1) checkInnerRange(bytes, inner.start, inner.end, expected);
    } else fields.skip();
  }
  if (!succeeded || responses !== 2)
    throw new Error(`unexpected Txn response: succeeded ${succeeded}, ${responses} responses`);
  return revision;
}

function checkInnerRange(bytes: Buffer, start: number, end: number, expected: Expected): void {
  innermost.of(bytes, start, end);
  if (innermost.next() !== 1) throw new Error('a response inside a Txn has no header');
  innermost.enter();
  checkPairs(innermost, bytes, [expected]);
}
