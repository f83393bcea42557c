/** How commands take the content of a document. */
import { type Command, Option } from 'commander';
import { strangeEncoding, toUtf8 } from '../../../base/people-text.js';
import type { PublishChange } from '../../../client/index.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { type DocumentName, filePath } from '../../parse.js';
import type { Terminal } from '../../terminal.js';
import { warnOfSyntax } from './syntax.js';

export interface ContentOptions {
  readonly file?: string;
  readonly contentType?: string;
  readonly secret?: boolean;
  readonly part?: 'own' | 'whole';
  readonly toUtf8?: boolean;
}

/** Of these nobody expects text. */
const noText = /^(?:image|audio|video|font)\/|octet-stream/i;

export type GivenContent = Omit<Extract<PublishChange, { put: unknown }>, 'name'>;

export function addContentOptions(command: Command): Command {
  return command
    .argument('[value]', 'the value; - reads it from standard input')
    .option('--file <file>', 'take the value from a file', filePath)
    .option('--secret', 'keep it sealed, and its later versions too; without a value it is asked for')
    .option('--content-type <type>', 'such as application/json')
    .addOption(
      new Option('--part <part>', 'what the value is of a layered document; whole ends the layering').choices([
        'own',
        'whole',
      ]),
    )
    .option('--to-utf8', 'convert text in UTF-16 or Windows-1252 to UTF-8, and drop a byte order mark');
}

export async function givenContent(
  name: DocumentName,
  value: string | undefined,
  options: ContentOptions,
  terminal: Terminal,
): Promise<GivenContent> {
  const asks = options.secret && value === undefined && options.file === undefined;
  const typed = asks && (await terminal.ask(`Value of ${name.namespace}/${name.key}: `, 'hidden'));
  const given = typed ? Buffer.from(typed) : await bytesOf(value, options.file, terminal);
  const bytes = options.toUtf8 ? converted(given) : given;
  const strange = noText.test(options.contentType ?? '') ? undefined : strangeEncoding(bytes);
  if (strange !== undefined) terminal.complain(`warning: the value ${strange}; --to-utf8 converts it`);
  if (!options.secret) warnOfSyntax(`${name.namespace}/${name.key}`, bytes, options.contentType, terminal);
  else if (/^[^\n]+\n$/.test(Buffer.from(bytes).toString()))
    terminal.complain('warning: the line break at its end is part of the secret; echo adds one, printf does not');
  return { put: bytes, secret: options.secret, contentType: options.contentType, part: options.part };
}

function converted(bytes: Uint8Array): Uint8Array {
  const text = toUtf8(bytes);
  if (!text)
    throw new CommandError('the value seems to be no text, so it cannot be converted to UTF-8', CommandExit.USAGE);
  return text;
}

export async function bytesOf(
  value: string | undefined,
  file: string | undefined,
  terminal: Terminal,
): Promise<Uint8Array> {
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
