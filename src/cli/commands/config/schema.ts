import { type Command, InvalidArgumentError } from 'commander';
import { QuorateError } from '../../../base/errors.js';
import { decodeTextFile } from '../../../base/system/text-file.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { table } from '../../../terminal/output/table.js';
import { type DocumentName, documentPrefix, filePath } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import { hint, type Terminal } from '../../../terminal/terminal.js';
import { withSubcommands } from '../../subcommands.js';
import { inAllNamespaces } from './all-namespaces.js';
import { bytesOf } from './content-options.js';

const nameHelp = "document (namespace/key) or prefix ('namespace/prefix*') that the schema applies to";

/** `quorate config schema …` */
export function schemaCommands(): Command {
  return withSubcommands(callCommand('schema', 'manage the JSON Schemas that validate documents'), {
    put: async () => putCommand,
    get: async () => getCommand,
    list: async () => listCommand,
    delete: async () => deleteCommand,
  });
}

function schemaName(text: string): string {
  if (!/^[^/]+\/.*[^/]$/.test(text))
    throw new InvalidArgumentError(
      "Expected a document, or a prefix followed by *: prod/app.json, 'prod/web/*', 'prod/*'.",
    );
  return text;
}

function putCommand(terminal: Terminal): Command {
  return callCommand('put', 'set the schema for a document or a prefix')
    .argument('<name>', nameHelp, schemaName)
    .argument('<file>', 'JSON Schema file (2020-12 or draft-07), or - for standard input', filePath)
    .option('--skip-existing', 'do not validate existing documents')
    .option('--dry-run', 'validate without setting the schema')
    .addHelpText(
      'after',
      `
If any existing document violates the schema, the schema is not set and the exit code is 4.

Examples:
  quorate config schema put 'prod/web/*' web.schema.json
  quorate config schema put prod/app.json app.schema.json --dry-run`,
    )
    .action(
      async (
        name: string,
        file: string,
        { skipExisting, dryRun }: { skipExisting?: boolean; dryRun?: boolean },
        self: Command,
      ) => {
        const { text, problem } = decodeTextFile(
          await (file === '-' ? terminal.readInput() : bytesOf(undefined, file, terminal)),
        );
        if (problem) throw new CommandError(`${file} ${problem}`, CommandExit.USAGE);
        await withClient(self, terminal, async ({ client, printResult }) => {
          const { revision } = await client.config.schemas.put(name, text, { fromNowOn: skipExisting, dryRun });
          printResult({ name, revision, applied: !dryRun }, () => `schema ${name} ${dryRun ? 'would be' : 'is'} set`);
          if (!/\*$|\.\w+$/.test(name))
            hint(
              terminal,
              `this schema applies only to the document with exactly this name; use '${name}/*' for the documents under it`,
            );
        });
      },
    );
}

function getCommand(terminal: Terminal): Command {
  return callCommand('get', 'print a schema')
    .argument('<name>', nameHelp, schemaName)
    .addHelpText('after', "\nExample:\n  quorate config schema get 'prod/web/*'")
    .action((name: string, _options: object, self: Command) =>
      withClient(self, terminal, async ({ client, printResult }) => {
        const schema = await client.config.schemas.get(name);
        const { namespace, key: pattern } = documentPrefix(name);
        if (!schema)
          throw new QuorateError('SCHEMA_NOT_FOUND', `schema ${name} does not exist`, { namespace, pattern });
        // A lone CR is whitespace in JSON, but would be printed as an escape.
        printResult(schema, () => schema.text.trimEnd().replace(/\r(?!\n)/g, '\n'));
      }),
    );
}

function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list the schemas in a namespace, or the schemas that apply to a document')
    .argument('[prefix]', 'namespace, or namespace/key (default: all namespaces)', documentPrefix)
    .addHelpText(
      'after',
      '\nExamples:\n  quorate config schema list prod\n  quorate config schema list prod/web/limits.json',
    )
    .action((prefix: DocumentName | undefined, _options: object, self: Command) =>
      withClient(self, terminal, async (session) => {
        const { client, printResult, suggestName } = session;
        const schemas = prefix
          ? await client.config.schemas.list(prefix.namespace, { key: prefix.key })
          : await inAllNamespaces(session, 'schema', (namespace) => client.config.schemas.list(namespace));
        printResult({ schemas }, () =>
          table(
            ['SCHEMA', 'REVISION'],
            schemas.map(({ name, revision }) => [name, revision]),
          ),
        );
        if (schemas.length === 0) await suggestName();
      }),
    );
}

function deleteCommand(terminal: Terminal): Command {
  return callCommand('delete', 'delete a schema; its documents are kept')
    .argument('<name>', nameHelp, schemaName)
    .addHelpText('after', "\nExample:\n  quorate config schema delete 'prod/web/*'")
    .action((name: string, _options: object, self: Command) =>
      withClient(self, terminal, async ({ client, printResult }) => {
        printResult({ name, ...(await client.config.schemas.delete(name)) }, () => `schema ${name} is deleted`);
      }),
    );
}
