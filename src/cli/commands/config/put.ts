import { Argument, type Command } from 'commander';
import { strangeEncoding, toUtf8 } from '../../../base/people-text.js';
import { callCommand } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { type DocumentName, documentName, filePath } from '../../parse.js';
import { withClient } from '../../session.js';
import { hint, type Terminal } from '../../terminal.js';
import { addChangeOptions, type ChangeOptions, changeOptions } from './change-options.js';
import { warnOfSyntax } from './syntax.js';
import { concludeWait, waitOption } from './uptake-text.js';

interface PutOptions extends ChangeOptions {
  readonly file?: string;
  readonly contentType?: string;
  readonly secret?: boolean;
  readonly toUtf8?: boolean;
}

/** Of these nobody expects text. */
const noText = /^(?:image|audio|video|font)\/|octet-stream/i;

export function putCommand(terminal: Terminal): Command {
  const command = callCommand('put', 'publish a document')
    .addArgument(new Argument('<document>', 'namespace/key').argParser(documentName))
    .argument('[value]', 'the value; - reads it from standard input')
    .option('--file <file>', 'take the value from a file', filePath)
    .option('--secret', 'keep it sealed, and its later versions too; without a value it is asked for')
    .option('--content-type <type>', 'such as application/json')
    .option('--to-utf8', 'convert text in UTF-16 or Windows-1252 to UTF-8, and drop a byte order mark');
  return addChangeOptions(command)
    .addOption(waitOption())
    .addHelpText(
      'after',
      `
The value is stored byte for byte, unless --to-utf8 is given. Text that seems not to be UTF-8 is told on standard error.

A value that begins with a dash goes after --: quorate config put prod/flags -- -v

Examples:
  quorate config put prod/db/url postgres://db.internal/app
  quorate config put prod/app.json --file app.json --content-type application/json --comment "raise limits"
  jq .limits app.json | quorate config put prod/limits -
  quorate config put prod/db/password --secret
  quorate config put prod/lock me --if-version 0`,
    )
    .action(async (name: DocumentName, value: string | undefined, options: PutOptions, self: Command) => {
      const asks = options.secret && value === undefined && options.file === undefined;
      const typed = asks && (await terminal.ask(`Value of ${name.namespace}/${name.key}: `, 'hidden'));
      const given = typed ? Buffer.from(typed) : await bytesOf(value, options.file, terminal);
      const bytes = options.toUtf8 ? converted(given) : given;
      const strange = noText.test(options.contentType ?? '') ? undefined : strangeEncoding(bytes);
      if (strange !== undefined) terminal.complain(`warning: the value ${strange}; --to-utf8 converts it`);
      if (!options.secret) warnOfSyntax(`${name.namespace}/${name.key}`, bytes, options.contentType, terminal);
      await withClient(self, terminal, async ({ client, format, ownName, answer }) => {
        const published = await client.config.put(name, bytes, {
          ...(await changeOptions(options, ownName)),
          secret: options.secret,
          ...(options.contentType === undefined ? {} : { contentType: options.contentType }),
        });
        answer({ ...name, ...published }, () => `${name.namespace}/${name.key}: version ${published.version}`);
        concludeWait(published.uptake, format, terminal);
        if (published.version === 1 && !format)
          hint(
            terminal,
            `"quorate config watch ${name.namespace}" follows changes; "quorate help config watch" shows how a program does`,
          );
      });
    });
}

function converted(bytes: Uint8Array): Uint8Array {
  const text = toUtf8(bytes);
  if (!text)
    throw new CommandError('the value seems to be no text, so it cannot be converted to UTF-8', CommandExit.USAGE);
  return text;
}

async function bytesOf(value: string | undefined, file: string | undefined, terminal: Terminal): Promise<Uint8Array> {
  if (file !== undefined) {
    if (value !== undefined) throw new CommandError('give either a value or --file, not both', CommandExit.USAGE);
    try {
      return terminal.readFile(file);
    } catch (error) {
      throw new CommandError(`${file} cannot be read: ${(error as Error).message}`, CommandExit.USAGE);
    }
  }
  if (value === undefined)
    throw new CommandError('give the value as an argument, with --file, or - for standard input', CommandExit.USAGE);
  return value === '-' ? terminal.readInput() : Buffer.from(value, 'utf8');
}
