import type { Command } from 'commander';
import { warnIfOrphansLeak } from '../../../base/system/orphans.js';
import { spawnProgram } from '../../../base/system/platform.js';
import { shellWord } from '../../../base/text/shell-word.js';
import type { BindingScope, Documents } from '../../../client/binding/document-tree.js';
import type { ConfigClient, ConfigDocument } from '../../../client/index.js';
import { runInForeground } from '../../../programs/run/foreground.js';
import { type VariableOptions, variableOptions, variableScope, variablesOf } from '../../../programs/run/variables.js';
import {
  type ReferenceOptions,
  referenceOptions,
  referencesOf,
  SecretFiles,
} from '../../../programs/sync/secret-files.js';
import { callCommand, formatOf, printResult } from '../../../terminal/call.js';
import { consumerOption } from '../../../terminal/consumer-option.js';
import { CommandError, CommandExit, ProgramExit } from '../../../terminal/exit-codes.js';
import { shown } from '../../../terminal/output/diff-text.js';
import { writeContent } from '../../../terminal/output/printable.js';
import { type DocumentName, documentPrefix } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';

type Options = VariableOptions & ReferenceOptions;

export function envCommand(terminal: Terminal): Command {
  const command = callCommand('env', 'run a program with documents as its environment variables')
    .usage('[options] <prefix> [-- program [arguments...]]')
    .argument('<prefix>', 'namespace or namespace/prefix; with --expand, also one document', documentPrefix)
    .argument('[program...]', 'program and arguments, after --; if omitted, the variables are printed as shell exports')
    .addOption(consumerOption());
  for (const option of [...variableOptions(), ...referenceOptions()]) command.addOption(option);
  return command
    .addHelpText(
      'after',
      `
The document db/url under the prefix becomes DB_URL. It is an error if two documents map to the same name. The
documents are read once, at a single revision, and override inherited variables, including PATH. The command
exits with the program's exit code.

With --expand, each entry of a .env, properties or JSON document becomes a variable: {"db": {"url": …}} and
db.url=… both set DB_URL. Variables that can run code, such as PATH and LD_PRELOAD, then require --allow-env.

Examples:
  quorate config env prod -- node server.js
  quorate config env prod/web/app.env --expand -- node server.js
  eval "$(quorate config env prod/web)"`,
    )
    .action(async (prefix: DocumentName, [program, ...words]: string[], options: Options, self: Command) => {
      const scope = variableScope(prefix, options);
      const documents = await withClient(self, terminal, async ({ client, connection }) => {
        const references = referencesOf(options, terminal.environment);
        const secrets = new SecretFiles(connection, references, (text) => terminal.writeError(text));
        const published = await documentsIn(client.config, scope);
        return secrets.resolve(published).finally(() => secrets.references?.close());
      });
      // Every name is allowed unless --allow-env or --expand is given.
      const allowEnv = options.allowEnv ?? (options.expand ? [] : 'all');
      const variables = variablesOf(documents.values(), scope, { ...options, allowEnv }, (message) =>
        terminal.writeError(`warning: ${message}`),
      );
      if (program !== undefined) {
        warnIfOrphansLeak((text) => terminal.writeError(text));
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

async function documentsIn(config: ConfigClient, scope: BindingScope): Promise<Documents> {
  const { namespace } = scope;
  const prefix = 'key' in scope ? scope.key : scope.prefix;
  const documents = new Map<string, ConfigDocument>();
  for await (const document of config.list(namespace, { prefix }))
    if ('prefix' in scope || document.key === scope.key) documents.set(document.key, document);
  if (documents.size === 0)
    throw new CommandError(
      `no documents found under ${namespace}/${prefix}; see "quorate config ${prefix === '' ? 'namespaces' : `list ${namespace}`}"`,
      CommandExit.NOT_FOUND,
    );
  return documents;
}
