/** Builds the files of a directory from a running cluster. */
import { stringify } from 'yaml';
import { contentTypeFor } from '../../base/documents/content-type.js';
import { covers } from '../../base/documents/key-pattern.js';
import type { ConfigDocument } from '../../client/index.js';
import { runJob } from '../../content/work.js';
import { need } from '../../core/model/grant.js';
import { readSources } from '../../terminal/document-sources.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { withoutEditorArtifacts } from '../../terminal/files/saved-text.js';
import { valueProblems } from '../../terminal/files/syntax.js';
import { FileNames, fitsInPath } from '../../terminal/folder/file-names.js';
import type { Cluster } from './cluster.js';
import { mergeConflictLine } from './documents/compare.js';
import { layersOf } from './documents/stored.js';
import { isEmpty, sortedSet, withoutDefaults } from './fields.js';
import { resourceKinds } from './kinds/all.js';
import { namespaceOf } from './kinds/names.js';
import { type Schema, schemaKind } from './kinds/schema.js';
import { type DocumentSpec, documentsFolder, manifestFile, manifestJsonSchema, schemaFile } from './manifest-schema.js';
import { readResources } from './resource-changes.js';
import type { ResourceKind } from './resource-kind.js';
import { SecretValue } from './secret-value.js';

export class Description {
  /** File contents by relative path. */
  readonly files = new Map<string, Uint8Array | string>();
  /** The environment variables that the manifest takes its secrets from. */
  readonly variables = new Set<string>();
  /** The manifest's sections. */
  private readonly sections = new Map<string, Map<string, object>>();
  /** The names of all documents and other resources. */
  private readonly names = new Set<string>();
  private readonly paths = new FileNames();
  /** The schemas that an existing document violates. */
  private readonly violated = new Set<string>();
  documents = 0;
  resources = 0;

  private constructor(private readonly cluster: Cluster) {}

  /** @param only limits the description to these namespaces, without the resources of the whole cluster */
  static async of(cluster: Cluster, name: string, only: readonly string[] | undefined): Promise<Description> {
    // The cluster omits what the caller may not read, and an incomplete description would look complete.
    if (!only) cluster.require(need.admin);
    for (const namespace of only ?? []) {
      cluster.require(need.documents('read', namespace, ''));
      cluster.require(need.services('read', namespace));
    }
    const namespaces = sortedSet(only ?? (await allNamespaces(cluster)));
    const description = new Description(cluster);
    const schemas = await readResources(cluster, schemaKind, await schemaKind.list(cluster, namespaces));
    for (const namespace of namespaces) await description.addDocuments(namespace, schemas);
    for (const kind of resourceKinds) if (kind.isNamespaced || !only) await description.addResources(kind, namespaces);
    const described = new Set([...description.names].map(namespaceOf));
    const unknown = only?.find((namespace) => !described.has(namespace));
    if (unknown) throw new CommandError(`namespace ${unknown} has no documents or settings`, CommandExit.NOT_FOUND);
    const manifest = new Map<string, unknown>([['name', name], ...description.sections]);
    const yaml = stringify(manifest, { lineWidth: 0, aliasDuplicateObjects: false, compat: 'yaml-1.1' });
    description.files.set(schemaFile, manifestJsonSchema());
    description.files.set(manifestFile, `# yaml-language-server: $schema=${schemaFile}\n${yaml}`);
    return description;
  }

  private async addDocuments(namespace: string, schemas: ReadonlyMap<string, Schema>): Promise<void> {
    const { config } = this.cluster.client;
    const { merge: usualMerge = 'patch' } = await config.namespace(namespace);
    const documents: ConfigDocument[] = [];
    for await (const document of config.list(namespace, { stable: true })) documents.push(document);
    const sources = await readSources(
      this.cluster.session.connection,
      documents.filter(({ layers }) => layers),
    );
    // Paths are chosen in reverse order, so that `a/b` gets the folder `a`, and the file for `a` is escaped.
    const paths = documents
      .toReversed()
      .map((each) => this.pathOf(each))
      .reverse();
    for (const [at, document] of documents.entries()) {
      const { name, contentType } = document;
      this.names.add(name);
      const [source, path] = [sources.get(document), paths[at]];
      const value = source ? Buffer.from(source.own) : document.value;
      if (path) this.files.set(path, value);
      const merge = source && (source.merge ?? 'patch');
      const spec: DocumentSpec = {
        ...withoutDefaults({ layers: layersOf(document), merge }, { merge: usualMerge }),
        ...(contentType !== contentTypeFor(name) && { contentType }),
        ...(document.secret && { secret: this.variable([name]) }),
        ...(path && !fitsInPath(name) && { file: path }),
        ...((await needsVerbatim(document, value)) && { verbatim: true }),
      };
      // Otherwise Git would change the line endings in a checkout on Windows.
      if (path && spec.verbatim) this.files.set(`${path.split('/', 1)[0]}/.gitattributes`, '* -text\n');
      if (!isEmpty(spec)) this.add('documents', name, spec);
      for (const [pattern, { text }] of schemas)
        if (covers(pattern, name) && !this.violated.has(pattern) && violates(document, merge, text))
          this.violated.add(pattern);
    }
    this.documents += documents.length;
  }

  private pathOf({ name, secret }: ConfigDocument): string | undefined {
    if (secret) return undefined;
    return this.paths.choose(fitsInPath(name) ? `${documentsFolder}/${name}` : `long-names/${name.slice(0, 200)}`);
  }

  private async addResources(kind: ResourceKind, namespaces: readonly string[]): Promise<void> {
    const found = await readResources(this.cluster, kind, await kind.list(this.cluster, namespaces));
    const save = (file: string, text: string) => {
      const path = this.paths.choose(file);
      this.files.set(path, text);
      return path;
    };
    for (const [name, stored] of [...found].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const value =
        kind.kind === schemaKind.kind && this.violated.has(name) ? { ...stored, skipExisting: true } : stored;
      this.names.add(name);
      this.add(kind.section, name, this.withVariables(kind.describe?.(name, value, save) ?? value, [kind.kind, name]));
    }
    this.resources += found.size;
  }

  private add(section: string, name: string, entry: object): void {
    this.sections.set(section, (this.sections.get(section) ?? new Map<string, object>()).set(name, entry));
  }

  private withVariables(value: object, path: readonly string[]): object {
    if (value instanceof SecretValue) return this.variable(path);
    const entries = Object.entries(value).map(([key, each]) => [
      key,
      typeof each === 'object' && each !== null ? this.withVariables(each, [...path, key]) : each,
    ]);
    return Array.isArray(value) ? entries.map(([, each]) => each) : Object.fromEntries(entries);
  }

  private variable(path: readonly string[]): { env: string } {
    const stem = `SECRET_${path
      .join('_')
      .replace(/(?<=[a-z])(?=[A-Z])|\W+/g, '_')
      .toUpperCase()}`;
    let env = stem;
    for (let number = 2; this.variables.has(env); number++) env = `${stem}_${number}`;
    this.variables.add(env);
    return { env };
  }
}

async function allNamespaces(cluster: Cluster): Promise<string[]> {
  const all = [...(await cluster.client.config.namespaces()), ...(await cluster.configured())];
  return all.map(({ name }) => namespaceOf(name));
}

/** True if applying the file would otherwise change or reject its content. */
async function needsVerbatim({ name, contentType, layers, secret, withheld }: ConfigDocument, bytes: Uint8Array) {
  if (withheld || (layers && Buffer.from(bytes).toString().trim() === '')) return false;
  const hasArtifacts = !secret && Buffer.compare(withoutEditorArtifacts(bytes, undefined), bytes) !== 0;
  const hasMarkers = !secret && mergeConflictLine(bytes) > 0;
  return hasArtifacts || hasMarkers || (await valueProblems({ name, bytes, contentType }, false)).length > 0;
}

function violates(
  { name, key, contentType, value, withheld }: ConfigDocument,
  merge: DocumentSpec['merge'],
  text: string,
) {
  if (withheld) return false;
  const document = { name, key, contentType, value, merge, confidential: true, schemas: [{ name, text }] };
  return 'reason' in runJob({ kind: 'publication', input: [document] });
}
