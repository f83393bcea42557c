import { type Claim, concat, encodeText, type Piece, type Steps } from '../../../base/async/steps.js';
import { smallBufferBytes } from '../../../base/collections/buffer-budget.js';
import { lengthOf } from '../../../server/http/http-call.js';

const indent = '    ';

interface Request {
  readonly call: { readonly claim: Claim };
  has(parameter: 'pretty'): boolean;
}

/** Encodes the pieces of a large response (see base/json/json-pieces.ts). It stays in parts, because joining would copy it. */
export function* encodeJson(request: Request, pieces: Iterable<Piece>): Steps<Buffer | Buffer[]> {
  const parts = yield* encodeText(request.has('pretty') ? indentedPieces(pieces) : pieces, request.call.claim);
  return lengthOf(parts) > smallBufferBytes ? parts : yield* concat(parts);
}

function* indentedPieces(pieces: Iterable<Piece>): Generator<Piece> {
  const nesting = { depth: 0 };
  for (const piece of pieces) yield piece && indented(piece, nesting);
}

/**
 * Pretty-prints JSON without parsing it, so that numbers too large for JavaScript keep their digits.
 * @param nesting carries the depth from one piece to the next
 */
export function indented(json: string, nesting = { depth: 0 }): string {
  let text = '';
  for (let at = 0; at < json.length; at++) {
    const char = json[at] ?? '';
    if (char === '"') {
      const end = endOfString(json, at);
      text += json.slice(at, end + 1);
      at = end;
    } else if (char === '{' || char === '[') {
      const closing = json[at + 1];
      if (closing === '}' || closing === ']') {
        text += char + closing;
        at++;
      } else text += `${char}\n${indent.repeat(++nesting.depth)}`;
    } else if (char === '}' || char === ']') text += `\n${indent.repeat(--nesting.depth)}${char}`;
    else if (char === ',') text += `,\n${indent.repeat(nesting.depth)}`;
    else if (char === ':') text += ': ';
    else text += char;
  }
  return text;
}

function endOfString(json: string, start: number): number {
  let at = start + 1;
  while (at < json.length && json[at] !== '"') at += json[at] === '\\' ? 2 : 1;
  return at;
}
