/** Resolves references such as `{"$secret": "prod/db/password"}` in JSON and YAML documents, as `config.bind` does. */
import { createHash } from 'node:crypto';
import { Option } from 'commander';
import { asBuffer } from '../../base/bytes.js';
import { declaredFormat } from '../../base/documents/content-type.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import type { Documents } from '../../client/binding/document-tree.js';
import { SecretReferences } from '../../client/binding/secret-references.js';
import { ConfigSource } from '../../client/config/config-watch.js';
import { ConfigDocument } from '../../client/config/document.js';
import type { Connection } from '../../client/connection/connection.js';
import { isUnavailable } from '../../client/errors.js';
import { Rejection } from './rejection.js';
import { yamlSafeJson } from './yaml-safe-json.js';

const keepVariable = 'QUORATE_KEEP_REFERENCES';

export interface ReferenceOptions {
  /** The secrets that `$secret` references may resolve to. */
  readonly secrets?: readonly string[] | undefined;
  /** Passes on the references that are not resolved, instead of rejecting their documents. */
  readonly keepReferences?: boolean | undefined;
}

export function referenceOptions(): Option[] {
  return [
    new Option(
      '--secrets <name>',
      'resolve "$secret" references to this document, or to this prefix followed by * (repeatable)',
    ).argParser((name: string, previous: readonly string[] = []) => [...previous, name]),
    new Option(
      '--keep-references',
      `pass "$secret" references on to a program that resolves them itself (env: ${keepVariable}=1)`,
    ),
  ];
}

/** Adds the environment's setting. Commander would take any value for true, including 0. */
export function referencesOf(options: ReferenceOptions, environment: NodeJS.ProcessEnv): ReferenceOptions {
  return { secrets: options.secrets, keepReferences: options.keepReferences || environment[keepVariable] === '1' };
}

interface Reference {
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

export class SecretFiles {
  /** Undefined if references are not resolved. */
  readonly references: SecretReferences | undefined;
  private readonly warned = new Set<string>();

  constructor(
    connection: Connection,
    private readonly options: ReferenceOptions,
    private readonly warn: (message: string) => void,
  ) {
    const watch = (document: { namespace: string; key: string }) =>
      new ConfigSource(connection, document, { isBound: true });
    this.references = options.secrets && new SecretReferences(options.secrets, watch, '--secrets');
    if (!this.references) return;
    this.references.onStall = (name, error) => {
      // The sync reports an outage itself.
      if (!isUnavailable(error)) warn(`cannot follow ${name}; keeping its last value: ${error.message}`);
    };
  }

  /**
   * Returns the documents with each reference replaced by a quoted string. Such a document is itself a secret.
   * @param installed the sets of documents that the program has had already
   * @throws Rejection
   */
  async resolve(documents: Documents, installed: readonly (Documents | undefined)[] = []): Promise<Documents> {
    const found: { document: ConfigDocument; text: string; references: Reference[] }[] = [];
    for (const document of documents.values()) {
      const text = textWithReferences(document);
      const references = text === undefined ? [] : await referencesIn(text, declaredFormat(document));
      if (text !== undefined && references.length > 0) found.push({ document, text, references });
      if (text === undefined && hasUnsupportedReference(document))
        this.checkUnresolved(document, '--secrets resolves only JSON and YAML documents, so convert it', installed);
    }
    if (!this.references) {
      for (const { document } of found) this.checkUnresolved(document, 'allow the secret with --secrets', installed);
      return documents;
    }
    const wanted = found.map(({ references }) => references.map(({ name }) => ({ $secret: name })));
    const { value, issues } = await this.references.resolve(wanted);
    const [issue] = issues;
    if (issue) {
      const document = found[Number(issue.path?.[0] ?? 0)]?.document.name ?? '';
      throw new Rejection(`${document} has a reference that cannot be resolved: ${issue.message}`, { document });
    }
    const resolved = new Map(documents);
    for (const [at, { document, text, references }] of found.entries()) {
      // A file that contains a canary version of a secret is not stable either.
      const release = Math.max(
        document.release,
        ...references.map(({ name }) => this.references?.releaseOf(name) ?? 0),
      );
      const filled = substitute(text, references, (value as string[][])[at] ?? []);
      resolved.set(document.key, withText(document, filled, release));
    }
    return resolved;
  }

  /** @throws Rejection, because the program would take the reference for the secret */
  private checkUnresolved(
    { name, key, value }: ConfigDocument,
    advice: string,
    installed: readonly (Documents | undefined)[],
  ): void {
    if (this.options.keepReferences) return;
    const reason = `has an unresolved "$secret" reference: ${advice}, or pass --keep-references if the program resolves it`;
    // Rejecting a file that is in use would protect nothing, and would block every change of the other files.
    const isInUse = installed.some((documents) =>
      asBuffer(value).equals(documents?.get(key)?.value ?? Buffer.alloc(0)),
    );
    if (!isInUse) throw new Rejection(`${name} ${reason}`, { document: name, reason: `it ${reason}` });
    if (!this.warned.has(name)) this.warn(`${name} ${reason}`);
    this.warned.add(name);
  }
}

function textWithReferences(document: ConfigDocument): string | undefined {
  const format = declaredFormat(document);
  if (format !== 'JSON' && format !== 'YAML') return undefined;
  const { text, problem } = decodeTextFile(document.value);
  return problem === undefined && text.includes('$secret') ? text : undefined;
}

/**
 * `$secret` as a key whose value is a document's name, as in TOML: quoted after a brace or at the start of a line, or
 * after a dot. A variable of that name in PHP or in a shell script does not match.
 */
const keyedReference = /(?:(?:\{\s*|^[ \t]*|\.)\\?["']\$secret\\?["']|\.\$secret)[ \t]*[=:]\s*\\?["']?[\w.-]+\\?\//m;

const commentLine = /^[ \t]*(?:[#!;]|\/\/).*/gm;

/** Examples in comments and in Markdown do not count. */
function hasUnsupportedReference({ key, value }: ConfigDocument): boolean {
  const bytes = asBuffer(value);
  if (!bytes.includes('$secret') || /\.md$/i.test(key)) return false;
  return keyedReference.test(bytes.toString('latin1').replace(commentLine, ''));
}

/** JSON is read as YAML, whose parser knows where each node is. The rest of the file can then stay as it is. */
async function referencesIn(text: string, format: string | undefined): Promise<Reference[]> {
  const { isScalar, visit } = await import('yaml');
  const { parseYamlDocuments } = await import('../../base/formats/yaml-documents.js');
  // YAML forbids tabs as indentation.
  const source = format === 'JSON' ? text.replaceAll('\t', ' ') : text;
  const { documents, offsetOf } = parseYamlDocuments(source, { uniqueKeys: false });
  const references: Reference[] = [];
  for (const document of documents)
    visit(document, {
      Map(_, { items, range, flow }) {
        const { key, value } = items[0] ?? {};
        if (items.length !== 1 || !isScalar(key) || key.value !== '$secret' || !isScalar(value)) return;
        // The range of a block mapping includes the comment and line break after it.
        const [start, end] = [range?.[0] ?? 0, (flow ? range : value.range)?.[1] ?? 0];
        references.push({ name: String(value.value), start: offsetOf(start), end: offsetOf(end) });
      },
    });
  return references;
}

function substitute(text: string, references: readonly Reference[], values: readonly string[]): string {
  const pieces = references.map(
    ({ start }, at) => text.slice(references[at - 1]?.end ?? 0, start) + yamlSafeJson(values[at] ?? ''),
  );
  return pieces.join('') + text.slice(references.at(-1)?.end);
}

/** The new hash also makes a restarted sync take the original document from the cluster again. */
function withText(document: ConfigDocument, text: string, release: number): ConfigDocument {
  const value = Buffer.from(text);
  const sha256 = createHash('sha256').update(value).digest('hex');
  return new ConfigDocument({ ...document, layers: undefined, value, sha256, release, secret: true });
}
