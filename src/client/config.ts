/** Config documents: read, publish, follow. */

import { present } from '../base/assert.js';
import { QuorateError } from '../base/errors.js';
import {
  type ConsumerIn,
  type ConsumersResponse,
  configService,
  type DeleteConfigResponse,
  type ForgetResponse,
  type GetConfigResponse,
  type HistoryResponse,
  type ListConfigResponse,
  type ListNamespacesResponse,
  type PublishResponse,
  type PutConfigResponse,
  type RollbackResponse,
} from '../wire/proto/gen/quorate.js';
import { type BindOptions, ConfigBinding } from './binding/binding.js';
import type { Place } from './binding/document-tree.js';
import { SecretReferences } from './binding/secret-references.js';
import type { SchemaOutput, StandardSchema } from './binding/standard-schema.js';
import { type Content, content, jsonContent, list, text, wrong } from './checks.js';
import {
  bytesOf,
  type ConditionalOptions,
  contentTypeFields,
  type DocumentValue,
  invalidName,
  mutationFields,
  needsNewMembers,
  type PublishChange,
  type PublishOptions,
  type PutOptions,
  publishRequest,
  refOf,
} from './config-changes.js';
import { type ConfigSelection, ConfigSource, configViewModel } from './config-watch.js';
import type { Connection } from './connection.js';
import type { ForAllOption } from './consumer.js';
import { ConfigDocument, type DocumentName, parseDocumentName } from './document.js';
import type { ConfigChangesEvent, ConfigEvent, WatchOptions } from './events.js';
import {
  check,
  checkMergeRules,
  type DocumentSource,
  getSource,
  layeringMessage,
  type Merged,
  mergedOf,
  mergeRulesNotKnown,
  type SourceOptions,
} from './layers.js';
import { getNamespace, type NamespaceSettings, putNamespace } from './namespace-settings.js';
import type { CallOptions, ReadOptions } from './options.js';
import { ProposalClient } from './proposals.js';
import { type Purged, type PurgeOptions, purge } from './purge.js';
import { readMessage } from './read.js';
import { type BegunRelease, type CanaryOptions, ReleaseClient } from './releases.js';
import { SchemaClient } from './schemas.js';
import { type Uptake, uptakeOf, type WaitOptions, waitingCall } from './uptake.js';
import { LiveView, type ViewOptions } from './view.js';
import { Watch } from './watch.js';

export interface GetOptions extends ReadOptions, ForAllOption {
  /** One of the kept versions instead of the newest. */
  readonly version?: number;
}

export interface ReleaseOptions extends Omit<PutOptions, 'waitMs'>, CanaryOptions {}

/** A mutation that was committed. */
export interface Published {
  /** The new version of the document. */
  readonly version: number;
  /** The revision of the key space in which it was published. */
  readonly revision: number;
  /** Only with `waitMs`. */
  readonly uptake?: Uptake;
  /** The layered documents that were published with it, if any. */
  readonly merged?: readonly Merged[];
}

export interface ListOptions extends ReadOptions, ForAllOption {
  /** Only keys that begin with this. */
  readonly prefix?: string;
  /** Leave the values out. */
  readonly keysOnly?: boolean;
  /** Documents of one page, at most 1000; 100 unless told. */
  readonly pageSize?: number;
}

export interface ListPageOptions extends ListOptions {
  /** `nextPageToken` of the page before. */
  readonly pageToken?: string;
}

export interface ConfigPage {
  readonly documents: readonly ConfigDocument[];
  /** Undefined on the last page. */
  readonly nextPageToken: string | undefined;
  /** All pages show the state of the first page's revision. */
  readonly revision: number;
}

export interface NamespaceSummary {
  readonly name: string;
  readonly documents: number;
  readonly services: number;
}

export interface HistoryOptions extends ReadOptions {
  /** At most 100. By default, all kept versions. */
  readonly limit?: number;
  /** Only versions below this one. */
  readonly beforeVersion?: number;
  /** Leave the values out. */
  readonly withoutValues?: boolean;
}

/** Documents by key. */
export type ConfigView = LiveView<ConfigDocument, ConfigChangesEvent>;

export interface ConfigWatchOptions extends ConfigSelection, WatchOptions {}

/** `quorate.config`. Every call fails with a QuorateError; mutations are never applied twice, whatever happens on the way. */
export class ConfigClient {
  readonly releases: ReleaseClient;
  readonly proposals: ProposalClient;
  readonly schemas: SchemaClient;
  private hasNewMembers = false;

  /** Made by connect(). */
  constructor(private readonly connection: Connection) {
    this.releases = new ReleaseClient(connection);
    this.proposals = new ProposalClient(connection);
    this.schemas = new SchemaClient(connection);
  }

  /** The document in its newest or in an older version; undefined when there is none. */
  async get(name: DocumentName, options?: GetOptions): Promise<ConfigDocument | undefined> {
    const ref = parseDocumentName(name);
    if (!ref) return refused(name);
    const request = {
      namespace: ref.namespace,
      key: ref.key,
      version: options?.version ?? 0,
      read: readMessage(options),
      consumer: this.connection.consumer.message(ref.namespace, options),
    };
    const document = await this.connection.unary(procedures.get, request, options);
    if (document && request.consumer && !request.version) this.connection.consumer.holds.note([document]);
    return document;
  }

  /**
   * Publishes a document. Text is stored as UTF-8, an object as JSON.
   * @throws TypeError for a value that is neither, such as a number: `String(5)` and `putJson` say what is meant
   * @throws QuorateError VERSION_MISMATCH, INVALID_NAME, INVALID_KEY, VALUE_TOO_LARGE
   */
  async put(name: DocumentName, value: DocumentValue, options?: PutOptions): Promise<Published> {
    return this.putContent(name, content(value, options?.contentType, 'value'), options);
  }

  private putContent(name: DocumentName, { value, contentType }: Content, options?: PutOptions): Promise<Published> {
    const ref = parseDocumentName(name);
    if (!ref) return refused(name);
    const request = {
      namespace: ref.namespace,
      key: ref.key,
      value: bytesOf(value),
      secret: options?.secret,
      ...layeringMessage(options),
      ...contentTypeFields(contentType, options),
      ifVersion: options?.ifVersion,
      ...mutationFields(this.connection, options),
    };
    const send = () => waitingCall(this.connection, procedures.put, request, options);
    if (!options || !needsNewMembers(options)) return send();
    return this.requireNewMembers([{ ...options, name, put: value, contentType }], options).then(send);
  }

  /** A check of secrets or layers passes only when all members know them, and from then on they always do. */
  private async requireNewMembers(changes: readonly PublishChange[], options?: CallOptions): Promise<void> {
    const usesSpring = changes.some((change) => 'put' in change && change.merge === 'spring');
    if (this.hasNewMembers && !usesSpring) return;
    try {
      if (usesSpring) await this.connection.unary(checkMergeRules, publishRequest(this.connection, changes), options);
      else await this.check(changes, options);
    } catch (error) {
      if (!(error instanceof QuorateError) || error.reason !== 'UNIMPLEMENTED') throw error;
      throw new QuorateError('LEVEL_NOT_KNOWN', 'secrets and layers need all members to know them: update all first');
    }
    this.hasNewMembers = true;
  }

  /** Publishes a value as JSON text, with content type application/json unless told otherwise. */
  async putJson(name: DocumentName, value: unknown, options?: PutOptions): Promise<Published> {
    if (value === undefined || typeof value === 'function' || typeof value === 'symbol')
      throw new QuorateError('INVALID_FIELD', `a ${typeof value} cannot be written as JSON`);
    return this.putContent(name, jsonContent(value, options?.contentType, 'value'), options);
  }

  /**
   * Deletes a document; its history stays.
   * @throws QuorateError CONFIG_NOT_FOUND, VERSION_MISMATCH
   */
  delete(name: DocumentName, options?: ConditionalOptions): Promise<Published> {
    const ref = parseDocumentName(name);
    if (!ref) return refused(name);
    const request = {
      namespace: ref.namespace,
      key: ref.key,
      ifVersion: options?.ifVersion,
      ...mutationFields(this.connection, options),
    };
    return waitingCall(this.connection, procedures.delete, request, options);
  }

  /** Publishes up to 128 changes in one revision: all of them or none. `versions` are in the order of the changes. */
  async publish(
    changes: readonly PublishChange[],
    options?: PublishOptions,
  ): Promise<Omit<Published, 'version'> & { readonly versions: readonly number[] }> {
    const request = publishRequest(this.connection, changes, options);
    if (changes.some((change) => 'put' in change && needsNewMembers(change)))
      await this.requireNewMembers(changes, options);
    return waitingCall(this.connection, procedures.publish, request, options);
  }

  /** As `put`, but to some consumers first. `releases.begin` takes several documents, and deletions. */
  release(name: DocumentName, value: DocumentValue, options?: ReleaseOptions): Promise<BegunRelease> {
    return this.releases.begin([{ ...options, name, put: value }], options);
  }

  /** Merges and checks changes as `publish` would, and publishes nothing. @throws QuorateError SCHEMA_MISMATCH, DOCUMENT_MALFORMED */
  async check(changes: readonly PublishChange[], options?: CallOptions): Promise<Pick<Published, 'merged'>> {
    return this.connection.unary(check, publishRequest(this.connection, changes), options);
  }

  /** What a document is made of, and what builds on it. @throws QuorateError CONFIG_NOT_FOUND, VERSION_NOT_FOUND */
  async source(name: DocumentName, options?: SourceOptions): Promise<DocumentSource> {
    const request = {
      ...refOf(name),
      version: options?.version,
      origins: options?.origins,
      read: readMessage(options),
    };
    return this.connection.unary(getSource, request, options);
  }

  async namespace(namespace: string, options?: ReadOptions): Promise<NamespaceSettings> {
    return this.connection.unary(getNamespace, { namespace, read: readMessage(options) }, options);
  }

  /** For administrators. What is left out stays as it is. */
  async putNamespace(
    namespace: string,
    settings: Partial<NamespaceSettings>,
    options?: CallOptions,
  ): Promise<NamespaceSettings> {
    const request = { namespace, settings, requestId: this.connection.nextRequestId() };
    const stored = await this.connection.unary(putNamespace, request, options);
    // An older member ignores the field.
    if (settings?.merge === 'spring' && stored.merge !== 'spring') throw mergeRulesNotKnown();
    return stored;
  }

  /** Those with documents or services that the caller may read, by name. */
  async namespaces(options?: ReadOptions): Promise<readonly NamespaceSummary[]> {
    return this.connection.unary(procedures.namespaces, { read: readMessage(options) }, options);
  }

  /** All documents of a namespace (or those under a prefix) in key order, as of one revision; pages are fetched as needed. */
  async *list(namespace: string, options?: ListOptions): AsyncGenerator<ConfigDocument, void, undefined> {
    // The same facts for all pages, or a release could be seen in part.
    const consumer = this.connection.consumer.message(namespace, options);
    let pageToken: string | undefined;
    do {
      const page: ConfigPage = await this.pageFor(consumer, namespace, { ...options, pageToken });
      yield* page.documents;
      pageToken = page.nextPageToken;
    } while (pageToken !== undefined);
  }

  /** One page of `list`. */
  async listPage(namespace: string, options?: ListPageOptions): Promise<ConfigPage> {
    return this.pageFor(this.connection.consumer.message(namespace, options), namespace, options);
  }

  private async pageFor(consumer: ConsumerIn | undefined, namespace: string, options?: ListPageOptions) {
    const request = {
      consumer,
      namespace,
      prefix: options?.prefix,
      pageSize: options?.pageSize,
      pageToken: options?.pageToken,
      keysOnly: options?.keysOnly,
      read: readMessage(options),
    };
    const page = await this.connection.unary(procedures.list, request, options);
    if (consumer) this.connection.consumer.holds.note(page.documents);
    return page;
  }

  /** Who follows a document, on all members, and with which version. */
  async consumers(name: DocumentName, options?: WaitOptions): Promise<Uptake> {
    const ref = parseDocumentName(name);
    if (!ref) return refused(name);
    return waitingCall(this.connection, procedures.consumers, { namespace: ref.namespace, key: ref.key }, options);
  }

  /** The kept versions of a document, newest first. @throws QuorateError CONFIG_NOT_FOUND */
  async history(name: DocumentName, options?: HistoryOptions): Promise<readonly ConfigDocument[]> {
    const ref = parseDocumentName(name);
    if (!ref) return refused(name);
    const request = {
      namespace: ref.namespace,
      key: ref.key,
      limit: options?.limit,
      beforeVersion: options?.beforeVersion,
      withoutValues: options?.withoutValues,
      read: readMessage(options),
    };
    return this.connection.unary(procedures.history, request, options);
  }

  /** Empties an older version for good; for administrators. @throws QuorateError VERSION_NOT_FOUND, VERSION_IN_FORCE */
  async redact(name: DocumentName, version: number, options?: CallOptions): Promise<Published> {
    const ref = parseDocumentName(name);
    if (!ref) return refused(name);
    return this.connection.unary(procedures.forget, { namespace: ref.namespace, key: ref.key, version }, options);
  }

  /** @deprecated Use `redact`. */
  forget(name: DocumentName, version: number, options?: CallOptions): Promise<Published> {
    return this.redact(name, version, options);
  }

  /** Permanently removes the history of a namespace's deleted documents, which frees their quota; for administrators. */
  purge(namespace: string, options?: PurgeOptions): Promise<Purged> {
    return purge(this.connection, namespace, options);
  }

  /** Publishes the content of an older version as a new version. @throws QuorateError VERSION_NOT_FOUND, VERSION_MISMATCH */
  rollback(name: DocumentName, toVersion: number, options?: ConditionalOptions): Promise<Published> {
    const ref = parseDocumentName(name);
    if (!ref) return refused(name);
    const request = {
      namespace: ref.namespace,
      key: ref.key,
      toVersion,
      ifVersion: options?.ifVersion,
      ...mutationFields(this.connection, options),
    };
    return waitingCall(this.connection, procedures.rollback, request, options);
  }

  /**
   * Follows one document, a prefix or a namespace: first the full state, then every change once and in order, across failures of
   * members. Begins when iterated; ends with `break`, the signal, its close() or the client's.
   */
  watch(options: ConfigWatchOptions): Watch<ConfigEvent> {
    return new Watch(new ConfigSource(this.connection, options), options);
  }

  /** A map of the selected documents by key that keeps itself up to date. */
  view(selection: ConfigSelection, options?: ViewOptions): ConfigView {
    const { log } = this.connection.ring;
    return new LiveView(new ConfigSource(this.connection, selection), configViewModel, log, options?.signal);
  }

  /**
   * Configuration as a typed value that keeps itself up to date, validated by a schema of any make (zod, valibot, arktype: Standard Schema). What is
   * invalid never comes into force: the last good state stays, and `onProblem` hears of it.
   *
   * @param at documents under a prefix, as an object in which every slash of a key begins another object (`app` and `app/` both mean the keys below
   *   `app/`; empty: the whole namespace); or the value of the one document `key`, undefined while there is none
   */
  bind<Schema extends StandardSchema>(
    namespace: string,
    at: string | { readonly key: string },
    schema: Schema,
    options: BindOptions = {},
  ): ConfigBinding<SchemaOutput<Schema>> {
    if (typeof schema?.['~standard']?.validate !== 'function') throw wrong('schema', 'one of Standard Schema', schema);
    const place = placeOf(namespace, at);
    const secrets = this.referencesOf(options);
    const typed = schema as StandardSchema<unknown, SchemaOutput<Schema>>;
    const source = new ConfigSource(this.connection, place, { isBound: true });
    return new ConfigBinding(source, place, typed, options, this.connection.ring.log, secrets);
  }

  private referencesOf({ secrets, file }: BindOptions): SecretReferences | undefined {
    if (secrets == null) return undefined;
    if (file != null) throw new TypeError('secrets and file cannot both be given: the file would lack the secrets');
    const allowed = list(secrets, 'secrets').map((name, i) => text(name, `secrets[${i}]`));
    return new SecretReferences(allowed, (document) => new ConfigSource(this.connection, document, { isBound: true }));
  }
}

function refused(name: DocumentName): Promise<never> {
  return Promise.reject(invalidName(name));
}

function placeOf(namespace: string, at: string | { readonly key: string }): Place {
  if (typeof at === 'object' && at !== null) return { namespace, key: text(at.key, 'key') };
  const prefix = text(at, 'prefix');
  return { namespace, prefix: prefix === '' || prefix.endsWith('/') ? prefix : `${prefix}/` };
}

function publishedOf(response: PutConfigResponse | DeleteConfigResponse | RollbackResponse): Published {
  return {
    version: response.version,
    revision: response.header?.revision ?? 0,
    ...waitedFor(response),
    ...mergedOf('merged' in response ? response.merged : []),
  };
}

function publicationOf(response: PublishResponse): Omit<Published, 'version'> & { versions: number[] } {
  return {
    versions: response.versions,
    revision: response.header?.revision ?? 0,
    ...waitedFor(response),
    ...mergedOf(response.merged),
  };
}

function waitedFor({ uptake }: Pick<PublishResponse, 'uptake'>): { uptake?: Uptake } {
  return uptake ? { uptake: uptakeOf(uptake) } : {};
}

function pageOf(response: ListConfigResponse): ConfigPage {
  return {
    documents: response.documents.map((document) => new ConfigDocument(document)),
    nextPageToken: response.nextPageToken || undefined,
    revision: response.header?.revision ?? 0,
  };
}

function versionsOf(response: HistoryResponse): ConfigDocument[] {
  return response.versions.map((document) => new ConfigDocument(document));
}

const procedures = {
  get: {
    method: configService.get,
    convert: (response: GetConfigResponse) => (response.document ? new ConfigDocument(response.document) : undefined),
    recover(error: QuorateError): undefined {
      if (error.reason !== 'CONFIG_NOT_FOUND' && error.reason !== 'VERSION_NOT_FOUND') throw error;
    },
  },
  consumers: {
    method: configService.consumers,
    convert: ({ uptake }: ConsumersResponse) => uptakeOf(present(uptake ?? undefined, 'an answer has its uptake')),
  },
  list: { method: configService.list, convert: pageOf },
  namespaces: {
    method: configService.listNamespaces,
    convert: ({ namespaces }: ListNamespacesResponse) =>
      namespaces.map(({ name, documents, services }) => ({ name, documents, services })),
  },
  put: { method: configService.put, convert: publishedOf },
  delete: { method: configService.delete, convert: publishedOf },
  publish: { method: configService.publish, convert: publicationOf },
  history: { method: configService.history, convert: versionsOf },
  forget: {
    method: configService.forget,
    convert: ({ version, header }: ForgetResponse) => ({ version, revision: header?.revision ?? 0 }),
  },
  rollback: { method: configService.rollback, convert: publishedOf },
};
