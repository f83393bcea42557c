/** The root command: global options, help, and the mapping of errors to a message and an exit code. */
import { Command, CommanderError } from 'commander';
import { packageVersion } from '../base/package.js';
import { addCallOptions, loginAdviceOf, prepareCall } from '../terminal/call.js';
import { CommandExit, errorLine, exitCodeOf, nextStep, ProgramExit, suggestions } from '../terminal/exit-codes.js';
import { hint, type Terminal, withCommandPath } from '../terminal/terminal.js';
import { formatHelp } from './help.js';
import { withHints } from './hints.js';
import { addReasonFlag } from './reason-flag.js';
import {
  afterOptions,
  aliases,
  loadSubcommands,
  type Subcommands,
  subcommand,
  tree,
  withSubcommands,
} from './subcommands.js';

class UsageError extends Error {
  constructor(
    message: string,
    readonly command: Command,
  ) {
    super(message);
  }
}

/**
 * Runs one command line.
 *
 * @param line the arguments after the script name
 * @returns the exit code; any error has already been printed to stderr
 */
export async function runWith(root: Command, line: readonly string[], terminal: Terminal): Promise<number> {
  try {
    await root.parseAsync(withHelpFlag(root, line), { from: 'user' });
    return CommandExit.OK;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? CommandExit.OK : CommandExit.USAGE;
    if (error instanceof ProgramExit) return error.exitCode;
    if (error instanceof UsageError) {
      await loadSubcommands(root, [], terminal);
      terminal.writeError(withCommandPath(terminal, withHints(error.message, error.command)));
      return CommandExit.USAGE;
    }
    terminal.writeError(errorLine(error, tree(root).map(loginAdviceOf).find(Boolean)));
    const next = nextStep(error);
    const suggestion = error instanceof Error && suggestions.get(error);
    if (suggestion) terminal.writeError(suggestion);
    if (next) hint(terminal, next);
    return exitCodeOf(error);
  }
}

/**
 * Rewrites `help config put` as `config put --help`, because Commander's `help` handles only one level. The line is cut
 * off at an unknown name, which then gets a suggestion.
 */
function withHelpFlag(root: Command, line: readonly string[]): readonly string[] {
  const [first, ...rest] = afterOptions(root, line);
  if (first !== 'help') return line;
  const names: string[] = [];
  let command: Command | undefined = root;
  for (const name of rest) {
    if (command.commands.length === 0 || name.startsWith('-')) break;
    names.push(name);
    command = subcommand(command, name);
    if (!command) return names;
  }
  return [...names, '--help'];
}

/** Builds the `quorate` command with the subcommands that `line` needs. */
export async function rootCommand(
  terminal: Terminal,
  commands: Subcommands,
  line: readonly string[],
): Promise<Command> {
  const root = addCallOptions(new Command('quorate'))
    .description('A strongly consistent store for service discovery and dynamic configuration')
    .version(packageVersion())
    .hook('preAction', (_root, command) => prepareCall(command, terminal));
  await loadSubcommands(withSubcommands(root, commands), line, terminal);
  for (const command of tree(root)) {
    const alias = aliases[command.name()];
    if (alias) command.alias(alias);
    addReasonFlag(command);
    command
      .exitOverride((error) => {
        throw error.message.startsWith('error: ') ? new UsageError(error.message, command) : error;
      })
      .enablePositionalOptions()
      .configureOutput({
        writeOut: (text) => terminal.write(withCommandPath(terminal, text)),
        writeErr: (text) => terminal.writeError(withCommandPath(terminal, text.trimEnd())),
        outputError: () => {},
      })
      .configureHelp({ formatHelp });
  }
  return root;
}
