import type { Command } from 'commander';
import { spawnProgram } from '../../../base/platform.js';
import { shellWord } from '../../../base/shell-word.js';
import { decodeTextFile } from '../../../base/text-file.js';
import { checkHasValue } from '../../../client/document.js';
import type { ConfigClient, ConfigDocument } from '../../../client/index.js';
import { callCommand, formatOf, printResult } from '../../call.js';
import { consumerOption } from '../../consumer-option.js';
import { shown } from '../../diff-text.js';
import { CommandError, CommandExit, ProgramExit } from '../../exit-codes.js';
import { type DocumentName, documentFolder } from '../../parse.js';
import { writeContent } from '../../printable.js';
import { runInForeground } from '../../run/foreground.js';
import { bareLine } from '../../saved-text.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';

/** The longest `NAME=value` that Linux allows in a process environment (MAX_ARG_STRLEN). */
const maxVariableBytes = 128 * 1024 - 1;

export function envCommand(terminal: Terminal): Command {
  return callCommand('env', 'run a program with documents as its environment variables')
    .usage('[options] <prefix> [-- program [arguments...]]')
    .argument('<prefix>', 'namespace or namespace/prefix', documentFolder)
    .argument('[program...]', 'program and arguments, after --; if omitted, the variables are printed as shell exports')
    .addOption(consumerOption())
    .addHelpText(
      'after',
      `
The document db/url under the prefix becomes DB_URL. It is an error if two documents map to the same name. The
documents are read once, at a single revision, and override inherited variables, including PATH. The command
exits with the program's exit code.

Examples:
  quorate config env prod -- node server.js
  eval "$(quorate config env prod/web)"`,
    )
    .action(async (prefix: DocumentName, [program, ...words]: string[], _options: object, self: Command) => {
      const variables = await withClient(self, terminal, ({ client }) => variablesUnder(client.config, prefix));
      if (program !== undefined) {
        const env = { ...terminal.environment, ...variables };
        const start = () => spawnProgram(program, words, { stdio: 'inherit', env });
        throw new ProgramExit(await runInForeground(program, start));
      }
      const format = formatOf(self);
      if (format) return printResult(terminal, format, variables, String);
      for (const [name, value] of Object.entries(variables))
        writeContent(terminal, `${shown(`export ${name}=${shellWord(value)}`, terminal)}\n`);
    });
}

async function variablesUnder(config: ConfigClient, { namespace, key }: DocumentName): Promise<Record<string, string>> {
  const found = new Map<string, ConfigDocument>();
  for await (const document of config.list(namespace, { prefix: key })) {
    checkHasValue(document);
    const name = document.key
      .slice(key.length)
      .toUpperCase()
      .replace(/\W|^(?=\d|$)/g, '_');
    const other = found.get(name);
    if (other) throw new CommandError(`${other.name} and ${document.name} both map to ${name}: rename one of them`);
    found.set(name, document);
  }
  if (found.size === 0)
    throw new CommandError(
      `no documents found under ${namespace}/${key}; see "quorate config ${key === '' ? 'namespaces' : `list ${namespace}`}"`,
      CommandExit.NOT_FOUND,
    );
  return Object.fromEntries([...found].map(([name, document]) => [name, textOf(name, document)]));
}

function textOf(variable: string, { name, value }: ConfigDocument): string {
  const invalid = (why: string) => new CommandError(`${name} cannot be an environment variable: it ${why}`);
  const { text, problem } = decodeTextFile(value);
  if (problem !== undefined) throw invalid(problem);
  if (text.includes('\0')) throw invalid('contains a NUL byte');
  if (Buffer.byteLength(`${variable}=${text}`) > maxVariableBytes) throw invalid('is larger than 128 KiB');
  return bareLine(text);
}
