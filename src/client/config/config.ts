/** Reads, publishes and watches config documents. */

import { present } from '../../base/assert.js';
import { plainCopy, type ValueCopy } from '../../base/documents/value-copy.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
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
} from '../../wire/proto/gen/quorate.js';
import type { Comparison } from '../../wire/proto/plain-comparison.js';
import type { SearchPage } from '../../wire/proto/plain-search.js';
import { type BindOptions, ConfigBinding } from '../binding/binding.js';
import { targetOfName, targetOfParts, warnAboutAlternative } from '../binding/scope.js';
import { SecretReferences } from '../binding/secret-references.js';
import { isSchema, type SchemaOutput, type StandardSchema } from '../binding/standard-schema.js';
import { type Content, content, invalidArgument, jsonContent, list, text } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { readMessage } from '../connection/read.js';
import type { CallOptions, Input, ReadOptions } from '../options.js';
import type { ConfigChangesEvent, ConfigEvent, WatchOptions } from '../watch/events.js';
import { LiveView, type ViewOptions } from '../watch/view.js';
import { Watch } from '../watch/watch.js';
import { adoptionOf, type Uptake, type WaitOptions, waitingCall } from './adoption.js';
import { type CompareOptions, type Copied, type CopiedDocument, type CopyOptions, compare, copy } from './compare.js';
import {
  bytesOf,
  type ConditionalOptions,
  contentTypeFields,
  type DocumentValue,
  mutationFields,
  type PublishChange,
  type PublishOptions,
  type PutOptions,
  publishRequest,
  refOf,
} from './config-changes.js';
import { type ConfigSelection, ConfigSource, configViewModel } from './config-watch.js';
import type { ForAllOption } from './consumer.js';
import { ConfigDocument, type DocumentName, invalidName, parseDocumentName, parseSelection } from './document.js';
import {
  check,
  type DocumentSource,
  getSource,
  layeringMessage,
  type Merged,
  mergedOf,
  type SourceOptions,
} from './layers.js';
import { getNamespace, type NamespaceSettings, putNamespace } from './namespace-settings.js';
import { ProposalClient } from './proposals.js';
import { type Purged, type PurgeOptions, purge } from './purge.js';
import { PolicyClient } from './release-policies.js';
import { type BegunRelease, type CanaryOptions, ReleaseClient } from './releases.js';
import { type NamespaceContents, type RemoveNamespaceOptions, removeNamespace } from './remove-namespace.js';
import { type RequestCounter, requestCounter } from './request-counter.js';
import type { CountedRequest } from './request-tally.js';
import { SchemaClient } from './schemas.js';
import { type SearchOptions, search } from './search.js';
import { type Undone, type UndoOptions, type UndoSelection, undoDocuments } from './undo.js';

/** Options for `config.get`. */
export interface GetOptions extends ReadOptions, ForAllOption {
  /** Reads this version from the history instead of the latest version. */
  readonly version?: number | undefined;
}

/** Options for `config.release`. */
export interface ReleaseOptions extends Omit<PutOptions, 'waitMs'>, CanaryOptions {}

/** The result of `config.redact`. */
export interface Redacted extends Published {
  /** At most 1,000 other places that held the value, starting with those that still do. Absent if there were none. */
  readonly copies?: readonly ValueCopy[];
  /** The number of further copies. */
  readonly unlistedCopies?: number;
}

/** The result of `config.rollback`. */
export interface RolledBack extends Published {
  /** The directory that manages the document with `quorate apply`. Make the rollback there too. */
  readonly directory?: string;
}

/** The result of a committed document write. */
export interface Published {
  /** The new version of the document. */
  readonly version: number;
  /** The store revision of the write. */
  readonly revision: number;
  /** Adoption by consumers. Set only if `waitMs` was given. */
  readonly uptake?: Uptake;
  /** The layered documents that this write merged and published, if any. */
  readonly merged?: readonly Merged[];
}

/** Options for `config.list`. */
export interface ListOptions extends ReadOptions, ForAllOption {
  /** Returns only keys that start with this prefix. */
  readonly prefix?: string | undefined;
  /** Omits the values. */
  readonly keysOnly?: boolean | undefined;
  /** Omits the documents that the caller may not read, instead of failing with PERMISSION_DENIED. */
  readonly readableOnly?: boolean | undefined;
  /** The number of documents per page, at most 1,000. Default: 1,000 for `list`, and 100 for `listPage`. */
  readonly pageSize?: number | undefined;
}

/** Options for `config.listPage`. */
export interface ListPageOptions extends ListOptions {
  /** The `nextPageToken` of the previous page. */
  readonly pageToken?: string | undefined;
  /** Lists the documents as they were at this revision, unless it has been compacted. */
  readonly revision?: number | undefined;
}

/** One page of documents. */
export interface ConfigPage {
  readonly documents: readonly ConfigDocument[];
  /** The token for the next page, or undefined on the last page. */
  readonly nextPageToken: string | undefined;
  /** The store revision. All pages reflect the revision of the first page. */
  readonly revision: number;
}

/** A namespace with its document and service counts. */
export interface NamespaceSummary {
  readonly name: string;
  readonly documents: number;
  readonly services: number;
}

/** Options for `config.history`. */
export interface HistoryOptions extends ReadOptions {
  /** The maximum number of versions to return, at most 100. By default, all retained versions are returned. */
  readonly limit?: number | undefined;
  /** Returns only versions below this one. */
  readonly beforeVersion?: number | undefined;
  /** Omits the values. */
  readonly withoutValues?: boolean | undefined;
}

/** A live map of documents by key. */
export type ConfigView = LiveView<ConfigDocument, ConfigChangesEvent>;

/** Options for `config.watch`. */
export interface ConfigWatchOptions extends ConfigSelection, WatchOptions {}

/**
 * Reads, publishes and watches config documents. Available as `quorate.config`. Methods reject with a `QuorateError`.
 * Retried writes are deduplicated, so a write is never applied twice.
 */
export class ConfigClient {
  /** Canary releases. */
  readonly releases: ReleaseClient;
  /** Release policies. */
  readonly policies: PolicyClient;
  /** Reviewed and scheduled changes. */
  readonly proposals: ProposalClient;
  /** JSON Schemas that validate documents. */
  readonly schemas: SchemaClient;

  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {
    this.releases = new ReleaseClient(connection);
    this.policies = new PolicyClient(connection);
    this.proposals = new ProposalClient(connection);
    this.schemas = new SchemaClient(connection);
  }

  /**
   * Reads the latest or a specific version of a document. Returns undefined if it does not exist.
   * @example
   * const doc = await quorate.config.get('shop/db/url');
   * console.log(doc?.text() ?? 'not set');
   */
  async get(name: DocumentName, options?: GetOptions): Promise<ConfigDocument | undefined> {
    const ref = parseDocumentName(name);
    if (!ref) return rejectInvalidName(name);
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
   * Publishes a document. Strings are stored as UTF-8, bytes as they are, and other objects as JSON.
   * @throws TypeError for any other value, such as a number. Use `String(5)` or `putJson` instead.
   * @throws QuorateError VERSION_MISMATCH, INVALID_NAME, INVALID_KEY, VALUE_TOO_LARGE
   * @example
   * // Fails with VERSION_MISMATCH if someone else writes in between.
   * const doc = await quorate.config.get('shop/counter');
   * await quorate.config.put('shop/counter', String(Number(doc?.text() ?? 0) + 1), { ifVersion: doc?.version ?? 0 });
   */
  async put(name: DocumentName, value: DocumentValue, options?: PutOptions): Promise<Published> {
    return this.putContent(name, content(value, options?.contentType, 'value'), options);
  }

  private putContent(name: DocumentName, { value, contentType }: Content, options?: PutOptions): Promise<Published> {
    const ref = parseDocumentName(name);
    if (!ref) return rejectInvalidName(name);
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
    return waitingCall(this.connection, procedures.put, request, options);
  }

  /** Publishes any value as JSON. The content type defaults to application/json. */
  async putJson(name: DocumentName, value: unknown, options?: PutOptions): Promise<Published> {
    if (value === undefined || typeof value === 'function' || typeof value === 'symbol')
      throw new QuorateError('INVALID_FIELD', `a ${typeof value} cannot be written as JSON`);
    return this.putContent(name, jsonContent(value, options?.contentType, 'value'), options);
  }

  /**
   * Deletes a document and keeps its history.
   * @throws QuorateError CONFIG_NOT_FOUND, VERSION_MISMATCH
   */
  delete(name: DocumentName, options?: ConditionalOptions): Promise<Published> {
    const ref = parseDocumentName(name);
    if (!ref) return rejectInvalidName(name);
    const request = {
      namespace: ref.namespace,
      key: ref.key,
      ifVersion: options?.ifVersion,
      ...mutationFields(this.connection, options),
    };
    return waitingCall(this.connection, procedures.delete, request, options);
  }

  /** Publishes up to 128 changes atomically, in one revision. The returned `versions` are in the order of `changes`. */
  async publish(
    changes: readonly PublishChange[],
    options?: PublishOptions,
  ): Promise<Omit<Published, 'version'> & { readonly versions: readonly number[] }> {
    const request = publishRequest(this.connection, changes, options);
    return waitingCall(this.connection, procedures.publish, request, options);
  }

  /**
   * Like `put`, but starts a canary release that reaches some consumers first. Use `releases.begin` for several
   * documents or for deletions.
   */
  release(name: DocumentName, value: DocumentValue, options?: ReleaseOptions): Promise<BegunRelease> {
    return this.releases.begin([{ ...options, name, put: value }], options);
  }

  /**
   * A dry run of `publish`: merges and validates the changes without publishing them.
   * @throws QuorateError SCHEMA_MISMATCH, DOCUMENT_MALFORMED
   */
  async check(changes: readonly PublishChange[], options?: CallOptions): Promise<Pick<Published, 'merged'>> {
    return this.connection.unary(check, publishRequest(this.connection, changes), options);
  }

  /**
   * Returns a document's layers, own values and dependents.
   * @throws QuorateError CONFIG_NOT_FOUND, VERSION_NOT_FOUND
   */
  async source(name: DocumentName, options?: SourceOptions): Promise<DocumentSource> {
    const request = {
      ...refOf(name),
      version: options?.version,
      origins: options?.origins,
      read: readMessage(options),
    };
    return this.connection.unary(getSource, request, options);
  }

  /** Returns a namespace's settings, or the defaults if none were set. */
  async namespace(namespace: string, options?: ReadOptions): Promise<NamespaceSettings> {
    return this.connection.unary(getNamespace, { namespace, read: readMessage(options) }, options);
  }

  /** Updates a namespace's settings. Omitted settings are unchanged. Requires the `admin` permission. */
  async putNamespace(
    namespace: string,
    settings: Input<Partial<NamespaceSettings>>,
    options?: CallOptions,
  ): Promise<NamespaceSettings> {
    const request = { namespace, settings, requestId: this.connection.nextRequestId() };
    return this.connection.unary(putNamespace, request, options);
  }

  /**
   * Permanently removes a namespace and everything in it, including documents that are not deleted, the grants inside
   * it, and its name in webhook filters. Requires the `admin` permission. If it fails partway, the error's
   * `metadata.erased` is set, and another call finishes it.
   * @throws QuorateError NAMESPACE_IN_USE, NAMESPACE_FROZEN
   */
  removeNamespace(namespace: string, options?: RemoveNamespaceOptions): Promise<NamespaceContents> {
    return removeNamespace(this.connection, namespace, options);
  }

  /** Lists the namespaces that contain documents or services that the caller may read, sorted by name. */
  async namespaces(options?: ReadOptions): Promise<readonly NamespaceSummary[]> {
    return this.connection.unary(procedures.namespaces, { read: readMessage(options) }, options);
  }

  /**
   * Iterates over the documents in a namespace in key order, as of one revision. Pages are fetched on demand.
   * @example
   * for await (const doc of quorate.config.list('shop', { prefix: 'db/' })) console.log(doc.key, doc.text());
   */
  async *list(namespace: string, options?: ListOptions): AsyncGenerator<ConfigDocument, void, undefined> {
    // Use the same consumer identity for all pages. Otherwise the listing could include only part of a release.
    const consumer = this.connection.consumer.message(namespace, options);
    const pageSize = options?.pageSize ?? limits.pageItems;
    let pageToken: string | undefined;
    do {
      const page: ConfigPage = await this.pageFor(consumer, namespace, { ...options, pageSize, pageToken });
      yield* page.documents;
      pageToken = page.nextPageToken;
    } while (pageToken !== undefined);
  }

  /** Returns one page of `list`. */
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
      revision: options?.revision,
      keysOnly: options?.keysOnly,
      readableOnly: options?.readableOnly,
      read: readMessage(options),
    };
    const page = await this.connection.unary(procedures.list, request, options);
    if (consumer) this.connection.consumer.holds.note(page.documents);
    return page;
  }

  /**
   * Finds literal text in the documents that the caller may read, except secrets and binary values. Returns one page,
   * which ends after half a second and can be empty. The search is complete once there is no `nextPageToken`.
   */
  search(text: string, options?: SearchOptions): Promise<SearchPage> {
    return search(this.connection, text, options);
  }

  /**
   * Lists the documents that differ between two namespaces, as of one revision. Only keys that the caller may read in
   * both are compared, and the values of secrets only with the `config secrets` permission.
   */
  compare(source: string, target: string, options?: CompareOptions): Promise<Comparison> {
    return compare(this.connection, source, target, options);
  }

  /**
   * Copies up to 128 documents to another namespace, as one publication, canary release or proposal. A secret stays a
   * secret, and copying it requires the `config secrets` permission in the source.
   * @param documents keys, optionally with the versions that were compared
   * @throws QuorateError CONFIG_NOT_FOUND, VERSION_MISMATCH, REVIEW_NEEDED, or any error of `publish`
   */
  copy(
    source: string,
    target: string,
    documents: readonly (string | CopiedDocument)[],
    options?: CopyOptions,
  ): Promise<Copied> {
    return copy(this.connection, source, target, documents, options);
  }

  /** Lists the consumers that watch a document on any member, and the version that each one uses. */
  async consumers(name: DocumentName, options?: WaitOptions): Promise<Uptake> {
    const ref = parseDocumentName(name);
    if (!ref) return rejectInvalidName(name);
    return waitingCall(this.connection, procedures.consumers, { namespace: ref.namespace, key: ref.key }, options);
  }

  /**
   * Returns the retained versions of a document, newest first.
   * @throws QuorateError CONFIG_NOT_FOUND
   */
  async history(name: DocumentName, options?: HistoryOptions): Promise<readonly ConfigDocument[]> {
    const ref = parseDocumentName(name);
    if (!ref) return rejectInvalidName(name);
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

  /**
   * Permanently erases the value of an older version, and that of the unused rollbacks and merges made from it. Lists
   * other versions with the same key and value. Requires the `admin` permission.
   * @throws QuorateError VERSION_NOT_FOUND, VERSION_IN_FORCE
   */
  async redact(name: DocumentName, version: number, options?: CallOptions): Promise<Redacted> {
    const ref = parseDocumentName(name);
    if (!ref) return rejectInvalidName(name);
    return this.connection.unary(procedures.forget, { namespace: ref.namespace, key: ref.key, version }, options);
  }

  /**
   * Permanently removes the history of deleted documents to free their quota. Requires the `admin` permission.
   * @param name A namespace, or one document.
   */
  purge(name: string, options?: PurgeOptions): Promise<Purged> {
    return purge(this.connection, name, options);
  }

  /**
   * Publishes the content of an older version as a new version.
   * @throws QuorateError VERSION_NOT_FOUND, VERSION_MISMATCH
   */
  rollback(name: DocumentName, toVersion: number, options?: ConditionalOptions): Promise<RolledBack> {
    const ref = parseDocumentName(name);
    if (!ref) return rejectInvalidName(name);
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
   * Rolls back a document, a prefix or a namespace to a time, or a document to its previous version. It takes one
   * revision where the limits of a publication allow.
   * @throws QuorateError UNDO_BLOCKED, UNDO_CONFLICT, VERSION_NOT_FOUND
   */
  undo(selection: string | UndoSelection, options?: UndoOptions): Promise<Undone> {
    return undoDocuments(this.connection, selection, options);
  }

  /**
   * Watches a document (`shop/db`), a prefix (`shop/db/`) or a namespace (`shop`).
   * Yields a snapshot, then the changes in order and without duplicates,
   * even across failovers. An event marked `conflated` or `resync` skips intermediate values. The watch starts when it
   * is iterated. It ends on `break`, when its signal is aborted, or when it or the client is closed.
   * @example
   * for await (const event of quorate.config.watch('shop/db/')) {
   *   if (event.kind !== 'progress') for (const doc of event.items) console.log(doc.key, doc.deleted || doc.text());
   * }
   */
  watch(name: string, options?: WatchOptions & ForAllOption): Watch<ConfigEvent>;
  /** The same, with a selection that may list several keys, or have a prefix that does not end with a slash. */
  watch(options: ConfigWatchOptions): Watch<ConfigEvent>;
  watch(selected: string | ConfigWatchOptions, more?: WatchOptions & ForAllOption): Watch<ConfigEvent> {
    const options = typeof selected === 'string' ? { ...more, ...parseSelection(selected) } : selected;
    return new Watch(new ConfigSource(this.connection, options), options);
  }

  /**
   * Returns a map of documents by key, which updates automatically. It selects them as `watch` does.
   * @example
   * const view = quorate.config.view('shop/db/');
   * await view.ready();
   * console.log(view.current.get('db/url')?.text());
   */
  view(name: string, options?: ViewOptions & ForAllOption): ConfigView;
  view(selection: ConfigSelection, options?: ViewOptions): ConfigView;
  view(selected: string | ConfigSelection, options?: ViewOptions & ForAllOption): ConfigView {
    const selection = typeof selected === 'string' ? { ...options, ...parseSelection(selected) } : selected;
    const { log } = this.connection;
    return new LiveView(new ConfigSource(this.connection, selection), configViewModel, log, options?.signal);
  }

  /**
   * Returns middleware that counts an HTTP server's requests for canary analysis: whether each one succeeded, was
   * refused, failed or hung, and how long it took.
   * Pass it to `server.on('request', …)`, or to `app.use` in Express.
   */
  requestCounter(): RequestCounter {
    return requestCounter((request) => this.countServed(request));
  }

  /** @internal Counts a request that a server of this program has handled. */
  countServed(request: CountedRequest): void {
    this.connection.consumer.countServed(request);
  }

  /**
   * Binds configuration to a typed value that updates automatically. Any Standard Schema library (zod, valibot,
   * arktype) can validate it. Invalid configuration is never applied: the binding keeps the last valid value and calls
   * its `onProblem` listeners.
   *
   * @param name `shop/app` is one document, whose value is undefined while it does not exist. `shop/app/` and `shop` are
   * prefixes. Their documents form one object, in which slashes in keys become nesting.
   * @example
   * const settings = quorate.config.bind('shop/app.json', z.object({ limit: z.number() }));
   * await settings.ready({ signal: AbortSignal.timeout(30_000) });
   * console.log(settings.current.limit);
   */
  bind<Schema extends StandardSchema>(
    name: string,
    schema: Schema,
    options?: BindOptions,
  ): ConfigBinding<SchemaOutput<Schema>>;
  /** The same, with the namespace apart. A string in `at` is always a prefix, with or without a slash. */
  bind<Schema extends StandardSchema>(
    namespace: string,
    at: string | { readonly key: string },
    schema: Schema,
    options?: BindOptions,
  ): ConfigBinding<SchemaOutput<Schema>>;
  bind(
    name: string,
    second: StandardSchema | string | { readonly key: string },
    third?: StandardSchema | BindOptions,
    fourth?: BindOptions,
  ): ConfigBinding<unknown> {
    const hasParts = !isSchema(second) && (isSchema(third) || !String(name).includes('/'));
    const [schema, options = {}] = hasParts ? [third, fourth] : [second, third as BindOptions | undefined];
    if (!isSchema(schema)) throw invalidArgument('schema', 'a Standard Schema', schema);
    const { scope, alternative } = hasParts ? targetOfParts(name, second) : targetOfName(name);
    const { connection } = this;
    const secrets = this.referencesOf(options);
    const source = new ConfigSource(connection, scope, { isBound: true });
    const onEmpty = alternative && (() => warnAboutAlternative(this, connection, scope.namespace, alternative));
    return new ConfigBinding(source, scope, schema, options, connection, secrets, onEmpty);
  }

  private referencesOf({ secrets, file }: BindOptions): SecretReferences | undefined {
    if (secrets == null) return undefined;
    if (file != null)
      throw new TypeError(
        'the secrets and file options cannot be combined, because the file would not contain the secrets',
      );
    const allowed = list(secrets, 'secrets').map((name, i) => text(name, `secrets[${i}]`));
    return new SecretReferences(allowed, (document) => new ConfigSource(this.connection, document, { isBound: true }));
  }
}

function rejectInvalidName(name: DocumentName): Promise<never> {
  return Promise.reject(invalidName(name));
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
  return uptake ? { uptake: adoptionOf(uptake) } : {};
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
    convert: ({ uptake }: ConsumersResponse) =>
      adoptionOf(present(uptake ?? undefined, 'the response includes the adoption')),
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
    writes: true,
    convert: ({ version, header, copies, unlistedCopies }: ForgetResponse): Redacted => ({
      version,
      revision: header?.revision ?? 0,
      ...(copies.length > 0 && { copies: copies.map(plainCopy), unlistedCopies }),
    }),
  },
  rollback: {
    method: configService.rollback,
    convert: (response: RollbackResponse): RolledBack => ({
      ...publishedOf(response),
      ...(response.directory && { directory: response.directory }),
    }),
  },
};
