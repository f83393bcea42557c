/** What of an output is promised, in the form in which it was recorded. */
import type { CommandLine } from './command-line.js';

export function promisedOutput(output: string, command: CommandLine, directory: string): unknown {
  const { line, reads, words } = command;
  const text = output.replaceAll(directory, 'D');
  switch (reads) {
    case 'bytes':
      return text.replace(/127-0-0-1-\d+|127\.0\.0\.1-\d+/g, 'ADDRESS');
    case 'nothing':
      return undefined;
    case 'completions':
      return completions(output);
    case 'words':
      return linesOf(text).map((each) => each.split(/ +/).slice(0, words).map(withoutChance));
  }
  if (!/(^| )--json( |$)/.test(line) || output === '') return { printed: output !== '' };
  try {
    return linesOf(text).map((each) => JSON.parse(each));
  } catch {
    return { noJson: output.slice(0, 200) };
  }
}

function linesOf(text: string): string[] {
  return text.trim().split('\n');
}

/** Numbers, dates, times and versions are another time others. */
function withoutChance(word: string): string | 0 {
  return /^\d+$|^\d{4}-\d\d-\d\d$|^\d\d:\d\d:\d\d$|^\d+\.\d+\.\d+$/.test(word) ? 0 : word;
}

/** The words that the script for bash offers after each command: the commands and flags that there are. */
export function completions(script: string): Record<string, unknown> {
  const cases = script.matchAll(/^ *'([^']*)'\) words='([^']*)'/gm);
  return Object.fromEntries(
    [...cases].map(([, at = '', words = '']) => [at, Object.fromEntries(words.split(' ').map((word) => [word, true]))]),
  );
}
