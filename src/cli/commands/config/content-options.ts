/** Options for supplying the content of a document. */
import { type Command, Option } from 'commander';
import { contentTypeFor } from '../../../base/documents/content-type.js';
import { bomEncoding } from '../../../base/text/byte-order-mark.js';
import { errorMessage } from '../../../base/thrown.js';
import type { ConfigClient, ConfigDocument, PublishChange } from '../../../client/index.js';
import { fullName } from '../../../core/model/config-keys.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { encodingOption } from '../../../terminal/files/encoding-option.js';
import { conversionsOf, withoutByteOrderMark, withoutFinalNewline } from '../../../terminal/files/saved-text.js';
import { isBinaryType } from '../../../terminal/files/syntax.js';
import { checkValues, type NewValue, strictOption, uncheckedOption } from '../../../terminal/files/value-check.js';
import { type DocumentName, filePath } from '../../../terminal/parse.js';
import type { Terminal } from '../../../terminal/terminal.js';
import type { Risks } from '../../risks.js';
import { stableValue, stableVersion } from './former-version.js';

export interface ContentOptions {
  readonly file?: string;
  readonly contentType?: string;
  readonly secret?: boolean;
  readonly part?: 'own' | 'whole';
  readonly toUtf8?: boolean;
  readonly encoding?: string;
  readonly strict?: boolean;
  readonly unchecked?: boolean;
}

export interface GivenContent extends Pick<ContentOptions, 'secret' | 'contentType' | 'part' | 'strict' | 'unchecked'> {
  readonly put: Uint8Array;
  readonly isLiteral?: boolean;
}

export function addContentOptions(command: Command): Command {
  return command
    .argument('[value]', 'the value, or - to read it from standard input')
    .option('--file <file>', 'read the value from a file', filePath)
    .option('--secret', 'encrypt this version and all later versions; prompts for the value if none is given')
    .option(
      '--content-type <type>',
      "media type, such as application/json; '' removes it (default: the existing type, or inferred from the extension of a new document)",
    )
    .addOption(
      new Option(
        '--part <part>',
        'for a layered document: "own" sets its own values; "whole" sets the entire value and removes the layers',
      ).choices(['own', 'whole']),
    )
    .addOption(encodingOption('the value'))
    .option('--to-utf8', 'always convert by the byte order mark; without one, the value must be valid UTF-8')
    .addOption(strictOption())
    .addOption(uncheckedOption());
}

/** Reads the value, and converts it to UTF-8 if requested. */
export async function givenContent(
  name: DocumentName,
  value: string | undefined,
  options: ContentOptions,
  terminal: Terminal,
): Promise<GivenContent> {
  const { secret, contentType, part, strict, unchecked, encoding, file } = options;
  if (encoding !== undefined && file === undefined && value !== '-')
    throw new CommandError('--encoding needs --file, or - for standard input', CommandExit.USAGE);
  const typed =
    secret &&
    value === undefined &&
    file === undefined &&
    (await terminal.ask(`Value of ${fullName(name)}: `, 'hidden'));
  const given = typed ? Buffer.from(typed) : await bytesOf(value, file, terminal);
  const converter = options.toUtf8 || encoding ? await import('../../../terminal/files/to-utf8.js') : undefined;
  const put = converter?.toUtf8(file ?? 'the value', given, encoding) ?? given;
  if (converter?.isAlsoUtf8(given, encoding))
    terminal.writeError(`warning: the value is also valid UTF-8; if it is not ${encoding}, omit --encoding`);
  return { put, secret, contentType, part, strict, unchecked, isLiteral: isLiteral(value) };
}

/** Checks the value against the content type that the document will have. Without content, the change is a deletion. */
export async function changeOf(
  config: ConfigClient,
  name: DocumentName,
  content: GivenContent | undefined,
  terminal: Terminal,
  risks?: Risks,
): Promise<PublishChange> {
  if (content) return checkedChange(config, name, content, await stableVersion(config, name), terminal, risks);
  await risks?.checkDeletions([name]);
  return { name, delete: true };
}

export async function checkedChange(
  config: ConfigClient,
  name: DocumentName,
  { strict, unchecked, isLiteral, ...content }: GivenContent,
  stable: ConfigDocument | undefined,
  terminal: Terminal,
  risks?: Risks,
): Promise<Extract<PublishChange, { put: unknown }>> {
  const defaultContentType = stable?.contentType ?? contentTypeFor(name.key);
  const given: NewValue = {
    name: fullName(name),
    bytes: content.put,
    contentType: content.contentType ?? defaultContentType,
    secret: content.secret || stable?.secret,
    replaced: () => stableValue(config, name),
    isLiteral,
    isOwn: content.part === 'own' && stable?.layers !== undefined,
  };
  const text = unchecked ? given.bytes : await converted(given);
  for (const conversion of conversionsOf(given.bytes, text)) terminal.writeError(`note: this ${conversion}`);
  const put = unchecked ? text : await bareSecret({ ...given, bytes: text }, terminal);
  const clearsOwnValues = content.part === 'own' && isLiteral && put.length === 0;
  if (!clearsOwnValues) await checkValues([{ ...given, bytes: put }], { strict, unchecked }, terminal);
  if (!stable) await risks?.checkNamespaces([name.namespace]);
  return { name, ...content, put, defaultContentType };
}

/** Converts text by its byte order mark, unless the stable version has the same one. */
async function converted({ bytes, contentType, replaced }: NewValue): Promise<Uint8Array> {
  const mark = bomEncoding(bytes);
  if (!mark || isBinaryType(contentType)) return bytes;
  const before = await replaced();
  return typeof before === 'object' && bomEncoding(before.bytes) === mark ? bytes : withoutByteOrderMark(bytes);
}

/** Removes the newline that `echo` or an editor adds to a secret of one line, unless the stable version has one too. */
async function bareSecret(value: NewValue, terminal: Terminal): Promise<Uint8Array> {
  const { bytes, contentType, secret, isLiteral, replaced } = value;
  const bare = secret && !isLiteral && !isBinaryType(contentType) ? withoutFinalNewline(bytes) : bytes;
  if (bare.length === bytes.length || bare.length === 0) return bytes;
  const before = await replaced();
  const isKept = typeof before === 'object' && withoutFinalNewline(before.bytes).length < before.bytes.length;
  terminal.writeError(
    isKept
      ? 'warning: the final newline stays part of the secret, as in its stable version; echo adds one, printf does not'
      : "note: this removes the secret's final newline; --unchecked keeps it",
  );
  return isKept ? bytes : bare;
}

/** Returns true if the value is an argument, and does not come from a file or a pipe. */
export function isLiteral(value: string | undefined): boolean {
  return value !== undefined && value !== '-';
}

export async function bytesOf(
  value: string | undefined,
  file: string | undefined,
  terminal: Terminal,
): Promise<Uint8Array> {
  if (file !== undefined) {
    if (value !== undefined) throw new CommandError('specify either a value or --file, not both', CommandExit.USAGE);
    try {
      return terminal.readFile(file);
    } catch (error) {
      throw new CommandError(`cannot read ${file}: ${errorMessage(error)}`, CommandExit.USAGE);
    }
  }
  if (value === undefined)
    throw new CommandError(
      'missing value: pass it as an argument, with --file, or as - to read standard input',
      CommandExit.USAGE,
    );
  return value === '-' ? terminal.readInput() : Buffer.from(value, 'utf8');
}
