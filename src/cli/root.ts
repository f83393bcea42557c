/** What all command lines have in common: options, help, and how a failure becomes one line and an exit code. */

import { Command, CommanderError } from 'commander';
import { packageVersion } from '../base/package.js';
import { addCallOptions, findCredentials } from './call.js';
import { CommandExit, errorLine, exitCodeHelp, exitCodeOf, ProgramExit } from './exit-codes.js';
import { loadSubcommands, type Subcommands, withSubcommands } from './subcommands.js';
import type { Terminal } from './terminal.js';

/**
 * Runs one command line.
 *
 * @param arguments_ without node and the script
 * @returns the exit code; what went wrong has been said on standard error
 */
export async function runWith(root: Command, arguments_: readonly string[], terminal: Terminal): Promise<number> {
  try {
    await root.parseAsync([...arguments_], { from: 'user' });
    return CommandExit.OK;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? CommandExit.OK : CommandExit.USAGE;
    if (error instanceof ProgramExit) return error.exitCode;
    terminal.complain(errorLine(error));
    return exitCodeOf(error);
  }
}

/** The command `quorate` with those of its commands that the line needs. */
export async function rootCommand(
  terminal: Terminal,
  commands: Subcommands,
  line: readonly string[],
): Promise<Command> {
  const root = addCallOptions(new Command('quorate'))
    .description('A strongly consistent store for service registration and dynamic configuration')
    .version(packageVersion())
    .hook('preAction', (_root, command) => findCredentials(command, terminal))
    .addHelpText(
      'after',
      `
Examples:
  quorate up                                     run the cluster of ./cluster.yml
  quorate config put prod/db/url postgres://db   publish a document
  quorate config get prod/db/url                 print it
  quorate status                                 show all members

QUORATE_ENDPOINTS stands in for --endpoints. Without either, the client addresses of ./cluster.yml are used, or where
there is no such file 127.0.0.1:7101 to 7103. Where users are on, QUORATE_USER with QUORATE_PASSWORD or
QUORATE_PASSWORD_FILE, or QUORATE_TOKEN or QUORATE_TOKEN_FILE, stand in for the options.

${exitCodeHelp()}`,
    );
  await loadSubcommands(withSubcommands(root, commands), line, terminal);
  for (const command of tree(root)) {
    command
      .exitOverride()
      .enablePositionalOptions()
      .configureOutput({
        writeOut: (text) => terminal.write(text),
        writeErr: (text) => terminal.complain(text.trimEnd()),
        outputError: (text, write) => write(withFileHint(withoutValue(text))),
      })
      .configureHelp({ sortSubcommands: false });
  }
  return root;
}

/** Who guesses `--password=…` must not find it in the log of a job. */
function withoutValue(complaint: string): string {
  return complaint.replace(/(unknown option '--[\w-]*(?:password|token))=.*'/s, "$1'");
}

function withFileHint(complaint: string): string {
  return complaint.replace(
    /unknown option '--(?:password|token)'/,
    '$&: other users can see arguments, so secrets come from files; see --help',
  );
}

function tree(command: Command): Command[] {
  return [command, ...command.commands.flatMap(tree)];
}
