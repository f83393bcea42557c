import { type ParseError, parse, printParseErrorCode } from 'jsonc-parser';
import type { SyntaxProblem } from './syntax.js';

const messages: Partial<Record<ReturnType<typeof printParseErrorCode>, string>> = {
  InvalidSymbol: 'strings must be in double quotes',
  PropertyNameExpected: 'expected a property name; check for a trailing comma',
  ValueExpected: 'expected a value',
  ColonExpected: 'expected a colon',
  CommaExpected: 'expected a comma',
  CloseBraceExpected: 'expected }',
  CloseBracketExpected: 'expected ]',
  EndOfFileExpected: 'unexpected text after the end',
  InvalidCommentToken: 'comments are not allowed in JSON',
  UnexpectedEndOfString: 'unterminated string',
  UnexpectedEndOfNumber: 'incomplete number',
  InvalidEscapeCharacter: 'invalid escape; write a backslash as \\\\',
};

/**
 * Validates with JSON.parse, as applications will. Not every browser reports the error position, so a second parser
 * finds it.
 */
export function checkJson(text: string): SyntaxProblem | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch {
    const first = firstError(text);
    const message = first && messages[printParseErrorCode(first.error)];
    return { offset: first?.offset ?? 0, message: message ?? 'syntax error' };
  }
}

function firstError(text: string): ParseError | undefined {
  const errors: ParseError[] = [];
  try {
    parse(text, errors, { disallowComments: true });
  } catch {
    // The input overflowed the stack. Use the errors found so far.
  }
  return errors[0];
}
