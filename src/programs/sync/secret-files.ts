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

export function secretsOption(): Option {
  return new Option(
    '--secrets <name>',
    'resolve "$secret" references to this document, or to this prefix followed by * (repeatable)',
  ).argParser((name: string, previous: readonly string[] = []) => [...previous, name]);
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

  /** @param allowed the values of --secrets */
  constructor(
    connection: Connection,
    allowed: readonly string[] | undefined,
    private readonly warn: (message: string) => void,
  ) {
    const watch = (document: { namespace: string; key: string }) =>
      new ConfigSource(connection, document, { isBound: true });
    this.references = allowed && new SecretReferences(allowed, watch, '--secrets');
    if (!this.references) return;
    this.references.onStall = (name, error) => {
      // The sync reports an outage itself.
      if (!isUnavailable(error)) warn(`cannot follow ${name}; keeping its last value: ${error.message}`);
    };
  }

  /**
   * Returns the documents with each reference replaced by a quoted string. Such a document is itself a secret.
   * @throws Rejection
   */
  async resolve(documents: Documents): Promise<Documents> {
    const found: { document: ConfigDocument; text: string; references: Reference[] }[] = [];
    for (const document of documents.values()) {
      const text = textWithReferences(document);
      const references = text === undefined ? [] : await referencesIn(text, declaredFormat(document));
      if (text !== undefined && references.length > 0) found.push({ document, text, references });
      if (text === undefined && hasUnsupportedReference(document))
        this.warnOnce(document.name, 'only JSON and YAML documents can be resolved');
    }
    if (!this.references) {
      for (const { document } of found) this.warnOnce(document.name, 'allow the secret with --secrets');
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

  private warnOnce(name: string, advice: string): void {
    if (!this.warned.has(name))
      this.warn(`${name} has a "$secret" reference, which is passed on unresolved: ${advice}`);
    this.warned.add(name);
  }
}

function textWithReferences(document: ConfigDocument): string | undefined {
  const format = declaredFormat(document);
  if (format !== 'JSON' && format !== 'YAML') return undefined;
  const { text, problem } = decodeTextFile(document.value);
  return problem === undefined && text.includes('$secret') ? text : undefined;
}

/** Finds `$secret` as a key, as in TOML. PHP's variables have neither a quote nor a dot next to the name. */
function hasUnsupportedReference({ value }: ConfigDocument): boolean {
  const bytes = asBuffer(value);
  return bytes.includes('$secret') && /(?:["']\$secret["']|\.\$secret)[ \t]*[=:]/.test(bytes.toString('latin1'));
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
