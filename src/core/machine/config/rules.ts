/** Which schemas, layers and settings apply to a document. Derived from their records, so that a publication to which none apply reads none. */
import { decodeJson } from '../../../base/bytes.js';
import { type Key, NO_LEASE, type Revision, revision as revisionOf } from '../../../base/ids.js';
import { RESERVED_ROOT } from '../../../base/ranges.js';
import { type DocumentName, fullName, splitNamespace } from '../../model/config-keys.js';
import { covers, SCHEMA_ROOT } from '../../model/config-schema.js';
import type { KeyVersion } from '../../model/key-version.js';
import { LAYERS_ROOT, type Layer } from '../../model/layers.js';
import { defaultNamespaceSettings, NAMESPACE_ROOT, type NamespaceSettings } from '../../model/namespace-settings.js';
import type { KeySpace } from '../kv/key-space.js';

export interface SchemaHead {
  readonly pattern: string;
  readonly revision: Revision;
}

export interface LayeredDocument extends DocumentName {
  readonly layers: readonly Layer[];
  /** In which it was last published. */
  readonly revision: Revision;
}

export class ConfigRules {
  private readonly schemas = new Map<string, readonly SchemaHead[]>();
  private readonly namespaces = new Map<string, { settings: NamespaceSettings; revision: Revision }>();
  private readonly layered = new Map<string, LayeredDocument>();
  /** By the name of a layer. */
  private readonly dependents = new Map<string, Set<LayeredDocument>>();

  constructor(private readonly keys: KeySpace) {}

  get isEmpty(): boolean {
    return this.schemas.size + this.namespaces.size + this.layered.size === 0;
  }

  settingsOf(namespace: string): NamespaceSettings {
    return this.namespaces.get(namespace)?.settings ?? defaultNamespaceSettings;
  }

  /** In the order of their patterns. */
  schemasIn(namespace: string): readonly SchemaHead[] {
    return this.schemas.get(namespace) ?? [];
  }

  schemasOf({ namespace, key }: DocumentName): SchemaHead[] {
    return this.schemasIn(namespace).filter(({ pattern }) => covers(pattern, key));
  }

  /** Undefined: it is not layered. */
  layersOf(name: DocumentName): readonly Layer[] | undefined {
    return this.layered.get(fullName(name))?.layers;
  }

  /** In the order of their last publications. */
  layeredDocuments(): Iterable<LayeredDocument> {
    return this.layered.values();
  }

  buildsOn(name: DocumentName, { namespace, key }: DocumentName): boolean {
    return this.layersOf(name)?.some((layer) => layer.key === key && layer.namespace === namespace) ?? false;
  }

  /** Those that name it as a layer, in the order of their last publications. */
  dependentsOf(name: DocumentName): LayeredDocument[] {
    return [...(this.dependents.get(fullName(name)) ?? [])];
  }

  /** The revision of the newest rule for the document's content; 0: it may hold anything. */
  checkedSince(name: DocumentName): number {
    const ofNamespace = this.namespaces.get(name.namespace);
    const form = ofNamespace?.settings.checkForm ? ofNamespace.revision : 0;
    return Math.max(form, ...this.schemasOf(name).map(({ revision }) => revision));
  }

  /** The revision in which the document, or one that builds on it, was last merged; 0: it has no layers and is none. */
  mergedAt(name: DocumentName): number {
    const own = this.layered.get(fullName(name))?.revision ?? 0;
    return Math.max(own, ...this.dependentsOf(name).map(({ revision }) => revision));
  }

  /** Sets one of the records in the revision that is being made. @param value undefined: it is deleted, if it is there */
  write(key: Key, value: Uint8Array | undefined): void {
    if (value) this.keys.put(key, value, NO_LEASE);
    else this.keys.deleteIfLive(key);
    this.note(key, value, revisionOf(this.keys.revision + 1));
  }

  /** Sees every version of an image, in revision order. */
  load(version: KeyVersion): void {
    if (version.key.startsWith(RESERVED_ROOT))
      this.note(version.key, version.deleted ? undefined : version.value, version.modRevision);
  }

  private note(key: Key, value: Uint8Array | undefined, revision: Revision): void {
    if (key.startsWith(SCHEMA_ROOT)) this.noteSchema(key.slice(SCHEMA_ROOT.length), value && revision);
    else if (key.startsWith(LAYERS_ROOT))
      this.noteLayers(key.slice(LAYERS_ROOT.length), value && decodeJson<Layer[]>(value), revision);
    else if (key.startsWith(NAMESPACE_ROOT) && value) {
      const settings = { ...defaultNamespaceSettings, ...decodeJson<NamespaceSettings>(value) };
      this.namespaces.set(key.slice(NAMESPACE_ROOT.length), { settings, revision });
    }
  }

  private noteSchema(path: string, revision: Revision | undefined): void {
    const name = splitNamespace(path);
    if (!name) return;
    const heads = this.schemasIn(name.namespace).filter(({ pattern }) => pattern !== name.key);
    if (revision !== undefined) heads.push({ pattern: name.key, revision });
    heads.sort((a, b) => (a.pattern < b.pattern ? -1 : 1));
    if (heads.length > 0) this.schemas.set(name.namespace, heads);
    else this.schemas.delete(name.namespace);
  }

  private noteLayers(path: string, layers: readonly Layer[] | undefined, revision: Revision): void {
    const before = this.layered.get(path);
    if (before) this.forgetLayers(before);
    const name = splitNamespace(path);
    if (!layers || !name) return;
    const document = { ...name, layers, revision };
    this.layered.set(path, document);
    for (const layer of layers.map(fullName))
      this.dependents.set(layer, (this.dependents.get(layer) ?? new Set<LayeredDocument>()).add(document));
  }

  private forgetLayers(document: LayeredDocument): void {
    this.layered.delete(fullName(document));
    for (const layer of document.layers.map(fullName)) {
      const dependents = this.dependents.get(layer);
      dependents?.delete(document);
      if (dependents?.size === 0) this.dependents.delete(layer);
    }
  }
}
