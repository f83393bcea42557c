/** Converts documents to environment variables, for `config env` and `run --env`. */
import { Option } from 'commander';
import { declaredFormat, type Format, formatOfName } from '../../base/documents/content-type.js';
import { readEnv, readProperties } from '../../base/formats/assignments.js';
import { readJson } from '../../base/formats/json.js';
import { childrenOf, isMapping, isNull, isScalar, type Node } from '../../base/formats/node.js';
import { Malformed, truncate } from '../../base/formats/tree.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import type { BindingScope } from '../../client/binding/document-tree.js';
import { type ConfigDocument, checkHasValue } from '../../client/config/document.js';
import { bareLine } from '../../terminal/files/saved-text.js';
import { escapeControls } from '../../terminal/output/table.js';
import type { DocumentName } from '../../terminal/parse.js';
import { Rejection } from '../sync/rejection.js';

export interface VariableOptions {
  readonly expand?: boolean | undefined;
  /** The unsafe variables that documents may set. */
  readonly allowEnv?: readonly string[] | 'all' | undefined;
}

interface Entry {
  readonly key: string;
  readonly value: string;
  /** True for a value in single quotes, in which no shell or dotenv library interpolates. */
  readonly isLiteral?: boolean;
}

/** A reference in braces, or an upper-case one that starts a word, so that most passwords and hashes do not match. */
const reference = /\$\{[A-Za-z_]|(?<![\w$])\$[A-Z_][A-Z\d_]+\b/;

/** Captures the name in a reference that is not escaped. A bare name in lower case is more likely nginx's or a template's. */
const referencedName = /(?<![$\\])\$(?:\{([A-Za-z_]\w*)|([A-Z_][A-Z\d_]+)\b)/g;

/** The longest `NAME=value` that Linux allows in a process environment (MAX_ARG_STRLEN). */
const maxVariableBytes = 128 * 1024 - 1;

/** Well-known variables that make a loader, shell or runtime execute other code, or that redirect Quorate's clients. */
const unsafeName = new RegExp(
  `^(?:${[
    '(?:LD|DYLD|QUORATE|BASH_FUNC)_.*|GCONV_PATH|PATH|PATHEXT|COMSPEC',
    'BASH_ENV|IFS|PROMPT_COMMAND|PS[0-4]|SHELLOPTS|ZDOTDIR',
    'NODE_(?:OPTIONS|PATH)|PYTHON(?:PATH|HOME|STARTUP)|PERL5?LIB|PERL5OPT|RUBY(?:OPT|LIB)',
    'CLASSPATH|JAVA_TOOL_OPTIONS|(?:JDK)?_JAVA_OPTIONS|DOTNET_STARTUP_HOOKS',
  ].join('|')})$`,
  'i',
);

export function variableOptions(): Option[] {
  return [
    new Option('--expand', 'expand .env, properties and JSON documents into one variable per entry'),
    new Option(
      '--allow-env <name>',
      'let documents set this variable although it can run code, such as NODE_OPTIONS (repeatable)',
    ).argParser((name: string, previous: readonly string[] = []) => [...previous, name]),
  ];
}

/** Selects the documents under a prefix or, with --expand, the one document that a name such as `app.env` denotes. */
export function variableScope({ namespace, key }: DocumentName, { expand }: VariableOptions): BindingScope {
  if (expand && isExpandable(formatOfName(key))) return { namespace, key };
  return { namespace, prefix: key === '' || key.endsWith('/') ? key : `${key}/` };
}

/** Ignores documents outside the scope. @throws Rejection, QuorateError */
export function variablesOf(
  documents: Iterable<ConfigDocument>,
  scope: BindingScope,
  { expand, allowEnv = [] }: VariableOptions,
  warn?: (message: string) => void,
): Record<string, string> {
  const found = new Map<string, { readonly origin: string; readonly value: string }>();
  const expanded = new Map<ConfigDocument, readonly Entry[]>();
  for (const document of documents) {
    if ('key' in scope ? document.key !== scope.key : !document.key.startsWith(scope.prefix)) continue;
    checkHasValue(document);
    const format = formatOf(document);
    const isExpanded = expand && isExpandable(format);
    const text = textOf(document);
    const entries: readonly Entry[] = isExpanded
      ? entriesOf(document, format, text)
      : [{ key: document.key.slice('prefix' in scope ? scope.prefix.length : 0), value: bareLine(text) }];
    if (isExpanded) expanded.set(document, entries);
    for (const { key, value } of entries) {
      const name = (isExpanded && format === 'env' ? key : key.toUpperCase()).replace(/\W|^(?=\d|$)/g, '_');
      const origin = isExpanded ? `${JSON.stringify(truncate(key))} in ${document.name}` : document.name;
      const other = found.get(name);
      if (other) throw invalid(document, `${other.origin} and ${origin} both map to ${name}: rename one of them`);
      if (value.includes('\0')) throw unfit(document, origin, 'contains a NUL byte');
      if (Buffer.byteLength(`${name}=${value}`) > maxVariableBytes)
        throw unfit(document, origin, 'is larger than 128 KiB');
      if (allowEnv !== 'all' && unsafeName.test(name) && !allowEnv.includes(name))
        throw invalid(document, `${origin} sets ${name}, which controls the program: remove it, or use --allow-env`);
      found.set(name, { origin, value });
    }
  }
  for (const [document, entries] of expanded) {
    if (formatOf(document) === 'env') rejectReferences(document, entries, (name) => found.has(name));
    if (warn) warnOfReferences(document, entries, warn);
  }
  return Object.fromEntries([...found].map(([name, { value }]) => [name, value]));
}

function formatOf(document: { contentType: string; key: string }): Format | undefined {
  return declaredFormat(document) ?? formatOfName(document.key);
}

function isExpandable(format: Format | undefined): format is 'env' | 'properties' | 'JSON' {
  return format === 'env' || format === 'properties' || format === 'JSON';
}

function textOf(document: ConfigDocument): string {
  const { text, problem } = decodeTextFile(document.value);
  if (problem !== undefined) throw unfit(document, document.name, problem);
  return text;
}

function entriesOf(document: ConfigDocument, format: Format, text: string): Entry[] {
  try {
    if (format === 'JSON') {
      const root = readJson(text);
      if (!isMapping(root)) throw new Malformed('is not a JSON object, so it cannot be expanded');
      return [...leavesOf(root, '')];
    }
    const sections = format === 'env' ? [readEnv(text, 'whole')] : readProperties(text);
    if (sections.length > 1) throw new Malformed('has several sections (#---), so it cannot be expanded');
    const entries = sections.flat().map(({ key, value, written }) => ({
      // Spring binds hosts[0] from HOSTS_0.
      key: key.replace(/\[(\d+)\]/g, '.$1'),
      value,
      isLiteral: format === 'env' && /^[^=]*=\s*'/.test(written),
    }));
    // As in a shell and in Java, the last assignment to a key wins.
    return [...new Map(entries.map((entry) => [entry.key, entry])).values()];
  } catch (error) {
    // The error's detail is omitted because it may quote a secret.
    throw error instanceof Malformed ? invalid(document, `${document.name} ${error.message}`) : error;
  }
}

function* leavesOf(node: Node, path: string): Generator<Entry> {
  if (isScalar(node)) yield { key: path.slice(1), value: isNull(node) ? '' : node.text };
  else for (const [key, child] of childrenOf(node)) yield* leavesOf(child, `${path}.${key}`);
}

/**
 * A reference to a variable that the documents set was meant to be interpolated. Any other may be for the program to
 * resolve, as `${PID}` is in Spring's log patterns.
 */
function rejectReferences(document: ConfigDocument, entries: readonly Entry[], isSet: (name: string) => boolean): void {
  const usesVariable = ({ value, isLiteral }: Entry): boolean =>
    !isLiteral && [...value.matchAll(referencedName)].some(([, braced, bare]) => isSet(braced ?? bare ?? ''));
  const keys = entries.filter(usesVariable).map(({ key }) => key);
  if (keys.length === 0) return;
  throw invalid(
    document,
    `${document.name} uses variables in ${truncate(keys.join(', '))}, but --expand does not interpolate: ` +
      'write out the values, or use single quotes to keep them as they are',
  );
}

/** Names only the keys, because the values may be secret. */
function warnOfReferences({ name }: ConfigDocument, entries: readonly Entry[], warn: (message: string) => void): void {
  const keys = entries.filter(({ value, isLiteral }) => !isLiteral && reference.test(value)).map(({ key }) => key);
  if (keys.length === 0) return;
  warn(
    `${name}: --expand does not interpolate, so the variable references in ${escapeControls(truncate(keys.join(', ')))} ` +
      'are passed on literally; write out the values, or use single quotes in a .env file to keep them as they are',
  );
}

function unfit(document: ConfigDocument, origin: string, reason: string): Rejection {
  return invalid(document, `${origin} cannot be an environment variable: it ${reason}`);
}

function invalid({ name, secret }: ConfigDocument, message: string): Rejection {
  return new Rejection(message, { document: name, reason: secret ? 'the secret is not valid' : message });
}
