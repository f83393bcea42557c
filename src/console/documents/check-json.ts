import { type ParseError, parse, printParseErrorCode } from 'jsonc-parser';
import type { Mistake } from './syntax.js';

const messages: Partial<Record<ReturnType<typeof printParseErrorCode>, string>> = {
  InvalidSymbol: 'text needs double quotes around it',
  PropertyNameExpected: 'a name is missing, or the comma before is one too many',
  ValueExpected: 'a value is missing',
  ColonExpected: 'a colon is missing',
  CommaExpected: 'a comma is missing before this',
  CloseBraceExpected: 'a } is missing',
  CloseBracketExpected: 'a ] is missing',
  EndOfFileExpected: 'something follows the end',
  InvalidCommentToken: 'JSON has no comments',
  UnexpectedEndOfString: 'a closing quote is missing',
  UnexpectedEndOfNumber: 'a number is not complete',
  InvalidEscapeCharacter: 'a backslash is written \\\\',
};

/** JSON.parse decides, as it will in programs. Not every browser's tells where the mistake is, so another parser looks for it. */
export function checkJson(text: string): Mistake | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch {
    const first = firstError(text);
    const message = first && messages[printParseErrorCode(first.error)];
    return { offset: first?.offset ?? 0, message: message ?? 'this cannot be read' };
  }
}

function firstError(text: string): ParseError | undefined {
  const errors: ParseError[] = [];
  try {
    parse(text, errors, { disallowComments: true });
  } catch {
    // Nested more deeply than the stack allows: what was found until then counts.
  }
  return errors[0];
}
