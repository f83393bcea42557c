/** Line breaks, and characters that only look like a space, as in text that was pasted from a web page. */
import { CST, Lexer } from 'yaml';

export interface FalseSpace {
  readonly offset: number;
  /** The unquoted text that YAML takes the character to be part of. */
  readonly token: string;
  /** Names the character and the fix, without quoting the text. */
  readonly message: string;
}

const spaceLike = /[\x85\xa0\u1680\u2000-\u200b\u2028\u2029\u202f\u205f\u2060\u3000\ufeff]/;
/** Between two words, such a character is ordinary text. At either end, or next to an indicator, it is a mistake. */
const misplaced = new RegExp(
  `${spaceLike.source}(?:(?<=(?:^|^---|:|(?:^|\\n)[ \\t]*-?).)|(?=[ \\t]*(?:\\r?\\n|$)|#))`,
  's',
);

export function findFalseSpace(text: string): FalseSpace | undefined {
  if (!spaceLike.test(text)) return undefined;
  let offset = 0;
  let isScalar = false;
  let isBlock = false;
  for (const token of new Lexer().lex(withLineFeeds(text))) {
    const type: CST.TokenType | null = isScalar ? null : CST.tokenType(token);
    const isProperty = type === 'anchor' || type === 'alias' || type === 'tag';
    const match = isProperty ? spaceLike.exec(token) : isScalar && !isBlock && misplaced.exec(token);
    if (match) return { offset: offset + match.index, token, message: describe(match[0]) };
    isBlock = type === 'block-scalar-header' || (isBlock && !isScalar);
    isScalar = type === 'scalar';
    // The lexer's own markers are not in the text.
    if (type !== 'scalar' && type !== 'doc-mode' && type !== 'flow-error-end') offset += token.length;
  }
  return undefined;
}

/** YAML allows a carriage return alone as a line break, but the `yaml` package does not. Offsets stay the same. */
export function withLineFeeds(text: string): string {
  return text.replace(/\r(?!\n)/g, '\n');
}

/** Returns the line of an offset, counting from 1. */
export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split(/\r\n?|\n/).length;
}

function describe(character: string): string {
  const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  const name = '\xa0\u2007\u202f'.includes(character) ? 'a no-break space' : 'an invisible character';
  return `${name} (U+${code}), which YAML reads as text; replace it with an ordinary space, or put the value in quotes`;
}
