import { program } from '../../src/cli/program.js';
import { pathOf, tree } from '../../src/cli/subcommands.js';
import { wordsOf } from '../compat/cli/command-line.js';
import { FakeTerminal } from './fake-terminal.js';

/** By command, such as "config put": the words after each `quorate` under "Examples:" in its help. Groups need none. */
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

/** Double quotes inside single ones are text, as in JSON. */
function singleQuoted(line: string): string {
  return line.replace(/'([^']*)'|"([^"]*)"/g, "'$1$2'");
}
