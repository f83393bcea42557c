/** Checks the syntax and encoding of values before they are published. */
import { isAscii, isUtf8 } from 'node:buffer';
import { declaredFormat } from '../../base/documents/content-type.js';
import { Malformed } from '../../base/formats/tree.js';
import { decodeTextFile, strangeEncoding } from '../../base/system/text-file.js';
import { escapeControls } from '../output/table.js';

export interface Value {
  readonly name: string;
  readonly bytes: Uint8Array;
  /** If empty, the format is inferred from the name. */
  readonly contentType: string;
  readonly secret?: boolean | undefined;
}

export function isBinaryType(contentType: string): boolean {
  return /^(?:image|audio|video|font)\/|octet-stream/i.test(contentType);
}

/** Returns true if the bytes are only white space, such as the newline that `echo "$UNSET"` prints. */
export function isBlank(bytes: Uint8Array): boolean {
  return decodeTextFile(bytes).text.trim() === '';
}

/** Parsers are loaded lazily to keep CLI startup fast. Each throws Malformed. */
const parsers = {
  JSON: async () => (await import('../../base/formats/json.js')).readJson,
  YAML: async () => (await import('../../base/formats/yaml-reader.js')).checkYaml,
  TOML: async () => (await import('../../base/formats/toml.js')).readToml,
  XML: async () => (await import('../../base/formats/xml.js')).checkXml,
  properties: async () => checkProperties,
  env: async () => {
    const { readEnv } = await import('../../base/formats/assignments.js');
    return (text: string) => readEnv(text, 'closed');
  },
};

/** java.util.Properties rejects only one thing: a `\u` without four hex digits, as in `C:\users`. */
function checkProperties(text: string): void {
  for (const { 1: invalid, index } of text.matchAll(/^[ \t\f]*[#!].*|(\\u(?![\da-fA-F]{4}))|\\(?:\r\n|[\s\S])/gm))
    if (invalid) throw new Malformed(`has a malformed \\u escape in line ${text.slice(0, index).split('\n').length}`);
}

export function formatToCheck({ name, contentType }: Omit<Value, 'bytes'>): keyof typeof parsers | undefined {
  if (contentType ? /[/+]xml\s*(?:;|$)/i.test(contentType) : /\.xml$/i.test(name)) return 'XML';
  const format = declaredFormat({ contentType, key: contentType ? '' : name });
  return format === 'text' ? undefined : format;
}

/** @param mayQuote whether the message may quote from the value */
export async function syntaxProblem(value: Value, mayQuote: boolean): Promise<string | undefined> {
  const format = formatToCheck(value);
  if (format === undefined) return undefined;
  const { text } = decodeTextFile(value.bytes);
  if ((format === 'JSON' || format === 'XML') && text.trim() === '') return `this is not ${format}: it is empty`;
  try {
    const parse = await parsers[format]();
    parse(text);
    return undefined;
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    return escapeControls(`this ${error.message}${mayQuote && error.detail ? `: ${error.detail}` : ''}`);
  }
}

/**
 * Returns true for an env file that has assignments, and whose other lines are valid for Docker or a shell. A new document
 * may use that dialect. An existing one may have readers that reject it, such as `run --expand`.
 */
export async function isEnvDialect(value: Value): Promise<boolean> {
  if (formatToCheck(value) !== 'env') return false;
  const { readEnv, withoutEnvDirectives } = await import('../../base/formats/assignments.js');
  try {
    return readEnv(withoutEnvDirectives(decodeTextFile(value.bytes).text), 'closed').length > 0;
  } catch (error) {
    if (error instanceof Malformed) return false;
    throw error;
  }
}

export function encodingProblem({ name, bytes, contentType }: Value): string | undefined {
  const mustBeText =
    /^text\//i.test(contentType) || declaredFormat({ contentType, key: contentType ? '' : name }) !== undefined;
  const problem = isBinaryType(contentType) ? undefined : strangeEncoding(bytes, mustBeText);
  if (problem) return `the value ${problem}; --encoding converts it`;
  // Catch a stale charset. A document converted to UTF-8 keeps its content type, so HTTP clients would misread it.
  const charset = /;\s*charset="?(?!utf-?8)([\w-]+)/i.exec(contentType)?.[1];
  if (charset === undefined || isAscii(bytes) || !isUtf8(bytes)) return undefined;
  return `the value is UTF-8, but its content type says charset=${charset}; change that with --content-type`;
}

/** Rewrites a problem's advice for a command that has no --encoding. */
export function withoutEncodingOption(problem: string): string {
  return problem.replace('--encoding converts it', 'save it as UTF-8');
}

/** Describes the problems with the value's encoding and syntax. */
export async function valueProblems(value: Value, mayQuote: boolean): Promise<string[]> {
  return [encodingProblem(value), await syntaxProblem(value, mayQuote)].filter((problem) => problem !== undefined);
}

/** Describes likely mistakes that do not make the value invalid. They never quote from it. */
export async function likelyMistakes(value: Value): Promise<string[]> {
  const { name, contentType, bytes } = value;
  const format = declaredFormat({ contentType, key: contentType ? '' : name });
  const { text } = decodeTextFile(bytes);
  // These formats allow it, but an empty file is usually the output of a command that failed.
  if (format !== 'JSON' && format !== 'text' && format !== undefined && text.trim() === '')
    return ['the value is empty'];
  if (formatToCheck(value) !== 'YAML') return [];
  const { yamlWarnings } = await import('../../base/formats/yaml-warnings.js');
  return yamlWarnings(text).map(({ line, message }) => `line ${line} has ${message}`);
}
