/** Reads the cluster's documents on demand. Values are fetched only if their hashes do not settle the comparison. */

import { memoized } from '../../../base/async/concurrently.js';
import { QuorateError } from '../../../base/errors.js';
import type { ConfigDocument, DocumentSource } from '../../../client/index.js';
import { fullName } from '../../../core/model/config-keys.js';
import { permissionFor } from '../../../core/model/ownership.js';
import { readSources } from '../../../terminal/document-sources.js';
import type { Cluster } from '../cluster.js';
import { namespaceOf } from '../kinds/names.js';

export class StoredDocuments {
  private readonly preloaded = new Map<ConfigDocument, DocumentSource>();

  constructor(private readonly cluster: Cluster) {}

  /** Returns the stable versions that the caller may read, by name and without their values. */
  readonly inNamespace = memoized(async (namespace: string): Promise<ReadonlyMap<string, ConfigDocument>> => {
    const documents = new Map<string, ConfigDocument>();
    const options = { keysOnly: true, readableOnly: true, stable: true };
    for await (const document of this.cluster.client.config.list(namespace, options))
      documents.set(document.name, document);
    return documents;
  });

  mayRead(name: string): boolean {
    return this.cluster.permissions.allows(permissionFor('read', { kind: 'document', name }));
  }

  /**
   * Returns a document's stable version without its value, or undefined if it does not exist.
   * @throws QuorateError if the caller may not read it
   */
  async head(name: string): Promise<ConfigDocument | undefined> {
    this.cluster.require(permissionFor('read', { kind: 'document', name }));
    return (await this.inNamespace(namespaceOf(name))).get(name);
  }

  /** @throws QuorateError if the version is a secret that the caller may not read */
  readonly value = memoized(async ({ name, version }: ConfigDocument): Promise<Uint8Array> => {
    const found = await this.cluster.client.config.get(name, { version });
    if (!found) throw new QuorateError('VERSION_MISMATCH', `${name} has changed while it was being read; try again`);
    if (found.withheld)
      throw new QuorateError(
        'PERMISSION_DENIED',
        `reading the secret ${name} needs the permission "config secrets ${name}"`,
      );
    return found.value;
  });

  readonly source = memoized(
    async (head: ConfigDocument): Promise<DocumentSource> =>
      this.preloaded.get(head) ?? this.cluster.client.config.source(head.name, { version: head.version }),
  );

  /** Reads the sources of many documents at once, so that `source` needs no request for them. */
  async preloadSources(heads: readonly (ConfigDocument | undefined)[]): Promise<void> {
    const missing = heads.filter((head) => head !== undefined).filter((head) => !this.preloaded.has(head));
    for (const [head, source] of await readSources(this.cluster.session.connection, missing))
      this.preloaded.set(head, source);
  }
}

export function layersOf(document: ConfigDocument | undefined): string[] {
  return document?.layers?.map(fullName) ?? [];
}
