/** Finds literal text in a value, in linear time. Regular expressions could take exponential time. */
import { limits } from '../../base/limits.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import type { FoundDocument, FoundLine } from '../../wire/proto/plain-search.js';

export interface TextQuery {
  readonly text: string;
  readonly caseSensitive: boolean;
}

/** The characters shown on each side of a match. Minified JSON is one long line. */
const contextLength = 80;
const [lineFeed, carriageReturn] = [0x0a, 0x0d];
const [dottedI, smallI, capitalSigma, finalSigma, smallSigma] = [0x130, 0x69, 0x3a3, 0x3c2, 0x3c3];

/** Returns undefined for binary data. In text of an unknown encoding, the ASCII characters can still be found. */
export function searchableText(value: Uint8Array): string | undefined {
  const { text } = decodeTextFile(value);
  return text.includes('\0') ? undefined : text;
}

/** Returns the first lines that contain the query, each with its first match. */
export function matchingLines(text: string, query: TextQuery): Pick<FoundDocument, 'lines' | 'moreLines'> {
  const [haystack, needle] = query.caseSensitive ? [text, query.text] : [caseFolded(text), caseFolded(query.text)];
  const lines: FoundLine[] = [];
  let line = 1;
  let lineStart = 0;
  let at = haystack.indexOf(needle);
  while (at >= 0 && lines.length < limits.searchLines) {
    for (let each = lineStart; each < at; each++) {
      if (!endsLine(text, each)) continue;
      line++;
      lineStart = each + 1;
    }
    const end = at + needle.length;
    let lineEnd = end;
    while (lineEnd < text.length && !endsLine(text, lineEnd)) lineEnd++;
    lines.push({
      line,
      before: shortenStart(text.slice(lineStart, at)),
      match: text.slice(at, end),
      after: shortenEnd(text.slice(end, text[lineEnd - 1] === '\r' ? lineEnd - 1 : lineEnd)),
    });
    line++;
    lineStart = lineEnd + 1;
    at = haystack.indexOf(needle, lineStart);
  }
  return { lines, moreLines: at >= 0 };
}

/** Returns true for the last character of LF, CRLF or CR. The console's editor counts lines the same way. */
function endsLine(text: string, at: number): boolean {
  const unit = text.charCodeAt(at);
  return unit === lineFeed || (unit === carriageReturn && text.charCodeAt(at + 1) !== lineFeed);
}

/**
 * Lowercases a text so that every character keeps its position. İ is the only character whose lowercase form is longer,
 * and Σ the only one with two lowercase forms.
 */
function caseFolded(text: string): string {
  if (!/[İΣς]/.test(text)) return text.toLowerCase();
  // Replace code units in place. replaceAll() would block for 100 ms on a value that is full of these characters.
  const units = Buffer.from(text, 'utf16le');
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at);
    if (unit === dottedI) units.writeUInt16LE(smallI, 2 * at);
    else if (unit === capitalSigma || unit === finalSigma) units.writeUInt16LE(smallSigma, 2 * at);
  }
  return units.toString('utf16le').toLowerCase();
}

function shortenStart(text: string): string {
  return text.length > contextLength ? `…${text.slice(-contextLength).replace(/^\p{Cs}/u, '')}` : text;
}

function shortenEnd(text: string): string {
  return text.length > contextLength ? `${text.slice(0, contextLength).replace(/\p{Cs}$/u, '')}…` : text;
}
