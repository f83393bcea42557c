/** Finds the lines of errors, for the parsers. */
import { keysOf, Malformed, type SyntaxProblem } from '../../base/formats/tree.js';

/** The place of a value in a text. */
export interface Position {
  /**
   * The keys that lead to the value, each after a dot. In this form, the property `a.b` and a `b` nested in `a` are the
   * same, as they are under Spring's rules.
   */
  readonly path: string;
  readonly offset: number;
}

const maxLines = 8;

export function lineAt(text: string, offset: number): number {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0 && at < offset; at = text.indexOf('\n', at + 1)) line++;
  return line;
}

/**
 * Returns the lines that define the value at a JSON Pointer. If there are none, returns the line of its first child, or
 * else those of its closest parent, where an inherited value would be overridden.
 */
export function linesOfValue(text: string, positions: readonly Position[], pointer: string): number[] {
  const keys = keysOf(pointer);
  const pathTo = (depth: number) => ['', ...keys.slice(0, depth)].join('.');
  const at = (wanted: string) => positions.filter(({ path }) => path === wanted);
  const whole = pathTo(keys.length);
  let found = at(whole);
  if (found.length === 0) found = positions.filter(({ path }) => path.startsWith(`${whole}.`)).slice(0, 1);
  for (let depth = keys.length - 1; depth > 0 && found.length === 0; depth--) found = at(pathTo(depth));
  return [...new Set(found.slice(0, maxLines).map(({ offset }) => lineAt(text, offset)))];
}

/** Runs one of the parsers in base/formats, and returns its error. */
export function problemOf(parse: () => unknown): SyntaxProblem | undefined {
  try {
    parse();
    return undefined;
  } catch (error) {
    if (error instanceof Malformed) return error.problem ?? { line: 1, message: `the document ${error.message}` };
    if (error instanceof RangeError) return { line: 1, message: 'the document is too complex to check' };
    throw error;
  }
}
