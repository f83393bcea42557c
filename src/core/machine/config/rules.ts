/**
 * An in-memory index of the schemas, layers and settings that apply to each document. It lets a publication with no
 * applicable rules skip all reads.
 */
import { decodeJson } from '../../../base/bytes.js';
import { closestMatch, covers } from '../../../base/documents/key-pattern.js';
import { type Key, NO_LEASE, type Revision, revision as revisionOf } from '../../../base/ids.js';
import { RESERVED_ROOT } from '../../../base/ranges.js';
import { type DocumentName, fullName, splitNamespace } from '../../model/config-keys.js';
import { SCHEMA_ROOT } from '../../model/config-schema.js';
import type { KeyVersion } from '../../model/key-version.js';
import { LAYERS_ROOT, type Layer } from '../../model/layers.js';
import { defaultNamespaceSettings, NAMESPACE_ROOT, type NamespaceSettings } from '../../model/namespace-settings.js';
import {
  defaultRules,
  type Freeze,
  type ReleasePolicy,
  type ReleaseRules,
  strictest,
} from '../../model/releases/policy.js';
import type { KeySpace } from '../kv/key-space.js';

export interface SchemaHead {
  readonly pattern: string;
  readonly revision: Revision;
}

export interface LayeredDocument extends DocumentName {
  readonly layers: readonly Layer[];
  /** The revision at which the document was last published. */
  readonly revision: Revision;
}

export class ConfigRules {
  private readonly schemas = new Map<string, readonly SchemaHead[]>();
  private readonly namespaces = new Map<string, { settings: NamespaceSettings; revision: Revision }>();
  private readonly layered = new Map<string, LayeredDocument>();
  /** Maps a layer's name to the documents that use it. */
  private readonly dependents = new Map<string, Set<LayeredDocument>>();

  constructor(private readonly keys: KeySpace) {}

  get isEmpty(): boolean {
    return this.schemas.size + this.namespaces.size + this.layered.size === 0;
  }

  settingsOf(namespace: string): NamespaceSettings {
    return this.namespaces.get(namespace)?.settings ?? defaultNamespaceSettings;
  }

  policyOf({ namespace, key }: DocumentName): ReleasePolicy | undefined {
    const { policies } = this.settingsOf(namespace);
    return policies && closestMatch(policies, key);
  }

  policyOfRelease({ namespace, versions }: { namespace: string; versions: readonly { key: string }[] }): ReleaseRules {
    return strictest([...new Set(versions.map(({ key }) => this.policyOf({ namespace, key }) ?? defaultRules))]);
  }

  /** Returns the freeze that is in effect at a wall-clock time. */
  freezeOf(namespace: string, wallMs: number): Freeze | undefined {
    const { freeze } = this.settingsOf(namespace);
    return freeze && wallMs < freeze.untilMs ? freeze : undefined;
  }

  /** Returns the namespaces that have settings, in no particular order. */
  configuredNamespaces(): Iterable<string> {
    return this.namespaces.keys();
  }

  /** Returns the revision of the policy that forbids deleting the document while it is in use, or 0 if none does. */
  protectedSince(name: DocumentName): number {
    return this.policyOf(name)?.protectInUse ? (this.namespaces.get(name.namespace)?.revision ?? 0) : 0;
  }

  /** Returns the namespace's schemas, sorted by pattern. */
  schemasIn(namespace: string): readonly SchemaHead[] {
    return this.schemas.get(namespace) ?? [];
  }

  schemasOf({ namespace, key }: DocumentName): SchemaHead[] {
    return this.schemasIn(namespace).filter(({ pattern }) => covers(pattern, key));
  }

  /** Returns the document's layers, or undefined if it has none. */
  layersOf(name: DocumentName): readonly Layer[] | undefined {
    return this.layered.get(fullName(name))?.layers;
  }

  /** Returns all layered documents, least recently published first. */
  layeredDocuments(): Iterable<LayeredDocument> {
    return this.layered.values();
  }

  buildsOn(name: DocumentName, { namespace, key }: DocumentName): boolean {
    return this.layersOf(name)?.some((layer) => layer.key === key && layer.namespace === namespace) ?? false;
  }

  /** Returns the documents that use this one as a layer, least recently published first. */
  dependentsOf(name: DocumentName): LayeredDocument[] {
    return [...(this.dependents.get(fullName(name)) ?? [])];
  }

  /**
   * Returns the revision of the newest schema or syntax rule for the document, or 0 if its content is not validated.
   */
  checkedSince(name: DocumentName): number {
    const ofNamespace = this.namespaces.get(name.namespace);
    const form = ofNamespace?.settings.checkForm ? ofNamespace.revision : 0;
    return Math.max(form, ...this.schemasOf(name).map(({ revision }) => revision));
  }

  /**
   * Returns the revision at which the document or a dependent was last merged, or 0 if it has no layers or dependents.
   */
  mergedAt(name: DocumentName): number {
    const own = this.layered.get(fullName(name))?.revision ?? 0;
    return Math.max(own, ...this.dependentsOf(name).map(({ revision }) => revision));
  }

  /**
   * Writes a schema, layer or namespace record in the open revision.
   * @param value undefined to delete the record
   */
  write(key: Key, value: Uint8Array | undefined): void {
    if (value) this.keys.put(key, value, NO_LEASE);
    else this.keys.deleteIfLive(key);
    this.track(key, value, revisionOf(this.keys.revision + 1));
  }

  /**
   * Rebuilds the index of schemas, layers and settings from a snapshot. Called for every key version, in revision
   * order.
   */
  load(version: KeyVersion): void {
    if (version.key.startsWith(RESERVED_ROOT))
      this.track(version.key, version.deleted ? undefined : version.value, version.modRevision);
  }

  private track(key: Key, value: Uint8Array | undefined, revision: Revision): void {
    if (key.startsWith(SCHEMA_ROOT)) this.trackSchema(key.slice(SCHEMA_ROOT.length), value && revision);
    else if (key.startsWith(LAYERS_ROOT))
      this.trackLayers(key.slice(LAYERS_ROOT.length), value && decodeJson<Layer[]>(value), revision);
    else if (key.startsWith(NAMESPACE_ROOT)) this.trackSettings(key.slice(NAMESPACE_ROOT.length), value, revision);
  }

  private trackSettings(namespace: string, value: Uint8Array | undefined, revision: Revision): void {
    const settings = value && { ...defaultNamespaceSettings, ...decodeJson<NamespaceSettings>(value) };
    if (settings) this.namespaces.set(namespace, { settings, revision });
    else this.namespaces.delete(namespace);
  }

  private trackSchema(path: string, revision: Revision | undefined): void {
    const name = splitNamespace(path);
    if (!name) return;
    const heads = this.schemasIn(name.namespace).filter(({ pattern }) => pattern !== name.key);
    if (revision !== undefined) heads.push({ pattern: name.key, revision });
    heads.sort((a, b) => (a.pattern < b.pattern ? -1 : 1));
    if (heads.length > 0) this.schemas.set(name.namespace, heads);
    else this.schemas.delete(name.namespace);
  }

  private trackLayers(path: string, layers: readonly Layer[] | undefined, revision: Revision): void {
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
