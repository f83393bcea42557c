import { type JSONPath, type ParseError, parse, printParseErrorCode, visit } from 'jsonc-parser';
import type { SyntaxProblem } from '../../base/formats/tree.js';
import { lineAt, linesOfValue, type Position } from './positions.js';

export { withoutComments as withoutExtensions } from '../../base/json/comments.js';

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
export function check(text: string): SyntaxProblem | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch {
    const first = firstError(text);
    const message = first && messages[printParseErrorCode(first.error)];
    return { line: lineAt(text, first?.offset ?? 0), message: message ?? 'syntax error' };
  }
}

export function locate(text: string, pointer: string): number[] {
  return linesOfValue(text, positions(text), pointer);
}

export function positions(text: string): Position[] {
  const found: Position[] = [];
  const add = (offset: number, pathOf: () => JSONPath) =>
    void found.push({ path: ['', ...pathOf()].join('.'), offset });
  visit(text, {
    onObjectBegin: (offset, _length, _line, _column, pathOf) => add(offset, pathOf),
    onArrayBegin: (offset, _length, _line, _column, pathOf) => add(offset, pathOf),
    onLiteralValue: (_value, offset, _length, _line, _column, pathOf) => add(offset, pathOf),
  });
  return found;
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
