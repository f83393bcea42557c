/** Long computations written as generators, so that their caller can yield to the event loop between steps. */

/** Yields after about a millisecond of work, and returns the result. */
export type Steps<T> = Generator<void, T, void>;

/** A piece of text, or undefined after a step's worth of other work. */
export type Piece = string | undefined;

/** Accounts for memory (see ResponseClaim). */
export interface Claim {
  add(bytes: number): void;
  encode(text: string): Buffer;
}

const stepBytes = 128 * 1024;
/** The cost of handling an item, whatever its size. */
const itemBytes = 256;

/** Ends steps by the amount of data processed. Unlike a clock, this costs nothing per item. */
export class StepMeter {
  private bytes = 0;

  /** Counts one item. Returns true if it is time to yield. */
  add(bytes: number): boolean {
    this.bytes += itemBytes + bytes;
    if (this.bytes < stepBytes) return false;
    this.bytes = 0;
    return true;
  }
}

/** Runs all steps without yielding. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/**
 * Converts text to UTF-8, and returns about one buffer per step. Pass a generator to produce the text in steps too.
 * @param claim provides each step's buffer, and may throw to stop
 */
export function* encodeText(pieces: Iterable<Piece>, claim?: Claim): Steps<Buffer[]> {
  const meter = new StepMeter();
  const parts: Buffer[] = [];
  let text = '';
  for (const piece of pieces) {
    if (piece === undefined) {
      yield;
      continue;
    }
    text += piece;
    if (!meter.add(piece.length)) continue;
    parts.push(claim?.encode(text) ?? Buffer.from(text));
    text = '';
    yield;
  }
  if (text !== '') parts.push(Buffer.from(text));
  return parts;
}

/** Like encodeText, but returns one buffer. */
export function* encodeWhole(pieces: Iterable<string>, claim?: Claim): Steps<Buffer> {
  const parts = yield* encodeText(pieces, claim);
  if (parts.length > 1) for (const { length } of parts) claim?.add(length);
  return yield* concat(parts);
}

/** Like Buffer.concat. */
export function* concat(parts: readonly Buffer[]): Steps<Buffer> {
  if (parts.length === 1 && parts[0]) return parts[0];
  const meter = new StepMeter();
  const all = Buffer.allocUnsafe(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    at += part.copy(all, at);
    // Copying is much faster than encoding.
    if (meter.add(part.length / 8)) yield;
  }
  return all;
}
