import { program } from '../../src/cli/program.js';
import { pathOf, tree } from '../../src/cli/subcommands.js';
import { wordsOf } from '../support/words.js';
import { FakeTerminal } from './fake-terminal.js';

/**
 * Maps each command, such as "config put", to the arguments of the examples in its help. Command groups need no
 * examples.
 */
export async function helpExamples(): Promise<Map<string, string[][]>> {
  const examples = new Map<string, string[][]>();
  for (const command of tree(await program(new FakeTerminal()))) {
    let help = '';
    command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
    const calls = (help.split(/^Examples?:$/m)[1] ?? '').matchAll(/\(quorate ([^)]+)| quorate (.+?)(?= [|>&#]|$)/gm);
    const lines = [...calls].map(([, inner, line = inner ?? '']) => wordsOf(singleQuoted(line)));
    if (lines.length > 0 || command.commands.length === 0) examples.set(pathOf(command).replace('quorate ', ''), lines);
  }
  return examples;
}

/** Converts double-quoted arguments to single-quoted ones. Double quotes inside single quotes, as in JSON, are kept. */
function singleQuoted(line: string): string {
  return line.replace(/'([^']*)'|"([^"]*)"/g, "'$1$2'");
}
