/** Extracts the part of an output that must stay compatible, in the recorded format. */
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
      return linesOf(text).map((each) => each.split(/ +/).slice(0, words).map(maskVariable));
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

/** Replaces numbers, dates, times and versions, which differ between runs. */
function maskVariable(word: string): string | 0 {
  return /^\d+$|^\d{4}-\d\d-\d\d$|^\d\d:\d\d:\d\d$|^\d+\.\d+\.\d+$/.test(word) ? 0 : word;
}

/** Parses the bash completion script into the subcommands and flags of each command. */
export function completions(script: string): Record<string, unknown> {
  const cases = script.matchAll(/^ *'([^']*)'\) words='([^']*)'/gm);
  const byPath = Object.fromEntries(
    [...cases].map(([, at = '', words = '']) => [at, Object.fromEntries(words.split(' ').map((word) => [word, true]))]),
  );
  // The script maps each alias to its command's path, so a renamed command is still completed under its old name.
  for (const [, spellings = '', at = ''] of script.matchAll(/^ *('.*')\) at='([^']*)'/gm))
    for (const spelling of spellings.split('|')) byPath[spelling.slice(1, -1)] ??= byPath[at] ?? {};
  return byPath;
}
