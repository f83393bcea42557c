import { wordsOf } from '../../../support/words.js';
/** Parses the etcdctl script. script.txt describes the syntax. */

export interface Command {
  /** The one-based line number in its script. */
  readonly line: number;
  readonly words: readonly string[];
  readonly stdin: string;
  /** Slow commands run only in the full comparison. */
  readonly slow: boolean;
  /** The variable that captures the first ID in the command's output. */
  readonly captures: string | undefined;
  readonly mode: Mode;
}
export type Mode =
  | { readonly kind: 'once' }
  /** A long-running command that is interrupted after this many lines. */
  | { readonly kind: 'lines'; readonly lines: number }
  /** Repeats the command until both stores print the same output. */
  | { readonly kind: 'eventually' }
  /** Runs in the background until the script ends. */
  | { readonly kind: 'background' };

const prefix = /^(?:(slow|background|eventually): |lines (\d+): |(\w+) := )/;

/** @throws if a line is invalid */
export function parseScript(text: string): Command[] {
  const commands: Command[] = [];
  for (const [i, line] of text.split('\n').entries()) {
    if (line.trim() === '' || line.startsWith('#')) continue;
    const last = commands.at(-1);
    if (!line.startsWith('  |')) commands.push(parseCommand(line, i + 1));
    else if (last) commands[commands.length - 1] = { ...last, stdin: `${last.stdin}${line.slice(4)}\n` };
    else throw new Error(`line ${i + 1}: input without a command`);
  }
  return commands;
}

function parseCommand(text: string, line: number): Command {
  let rest = text;
  let slow = false;
  let captures: string | undefined;
  let mode: Mode = { kind: 'once' };
  for (let found = prefix.exec(rest); found; found = prefix.exec(rest)) {
    const [all, word, lines, name] = found;
    if (word === 'slow') slow = true;
    else if (word === 'background' || word === 'eventually') mode = { kind: word };
    else if (lines !== undefined) mode = { kind: 'lines', lines: Number(lines) };
    else captures = name;
    rest = rest.slice(all.length);
  }
  return { line, words: wordsOf(rest), stdin: '', slow, captures, mode };
}
