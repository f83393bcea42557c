import { present } from '../../../base/assert.js';
import { provenanceOf } from '../../../base/documents/provenance.js';
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { ConfigVersion } from '../../../core/model/config-keys.js';
import { CONFIG_ROOT, parseConfigKey } from '../../../core/model/config-keys.js';
import { namesBelow, need } from '../../../core/model/grant.js';
import { isSecret } from '../../../core/model/secret.js';
import { checkConfigKey, checkNamespace, invalidField } from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { firstVersionOf } from '../../../server/config/first-version.js';
import { keysBelow, readBack, readEachKey, walkKeys } from '../../../server/paging/walk.js';
import type { DocumentChange, DocumentSummary } from '../../../wire/http/documents.js';
import type { Input, Output } from '../../../wire/http/routes.js';
import { type ConfigChangeIn, configService, type Document } from '../../../wire/proto/gen/quorate.js';
import { parts } from '../../../wire/proto/parts.js';
import { notFound, onGet } from '../config/config.js';
import { onDelete, onPublish, onPut, onRollback } from '../config/publish.js';
import { onPurge } from '../config/purge.js';
import {
  authorOf,
  bytesFrom,
  bytesJson,
  cursorOf,
  defaultPageSize,
  published,
  readOf,
  tokenOf,
  written,
} from './fields.js';
import { json, native, type RouteHandlers } from './router.js';

export const documentRoutes = {
  'GET /documents': json(onList),
  'GET /documents/{namespace}/{key...}': native(
    configService.get,
    onGet,
    (input) => ({ ...input, read: readOf(input), withoutSecret: !input.reveal }),
    ({ document }) => documentJson(present(document ?? undefined, 'the response includes the document')),
  ),
  'PUT /documents/{namespace}/{key...}': native(
    configService.put,
    onPut,
    (input, call) => ({
      ...withAuthor(input, call),
      value: bytesFrom(input.value, 'value'),
      ...contentTypeFrom(input),
      part: input.part && parts[input.part],
    }),
    published,
  ),
  'POST /documents/{namespace}': native(
    configService.publish,
    onPublish,
    (input, call) => ({ ...withAuthor(input, call), changes: changesFrom(input) }),
    (response) => ({ ...written(response), versions: response.versions }),
  ),
  'DELETE /documents/{namespace}/{key...}': native(configService.delete, onDelete, withAuthor, published),
  'POST /rollback/{namespace}/{key...}': native(configService.rollback, onRollback, withAuthor, (response) => ({
    ...published(response),
    directory: response.directory || undefined,
  })),
  'POST /purge/{namespace}': native(
    configService.purge,
    onPurge,
    (input) => input,
    ({ header, ...purged }) => ({ ...written({ header }), ...purged }),
  ),
  'GET /history/{namespace}/{key...}': json((input, call) => {
    const { namespace, key } = input;
    requireDocument(call, input);
    const before = ({ version }: { readonly version: number }, machine: StateMachine) =>
      machine.configHistory(namespace, key, version, 1).map(documentSummary)[0];
    call.read(readOf(input), (machine) => {
      const { revision } = machine;
      const newest = before({ version: 0 }, machine);
      const nextVersion = machine.documents.nextVersion(namespace, key);
      if (!newest) throw notFound(namespace, key, { nextVersion: String(nextVersion) });
      const first = firstVersionOf(machine, input);
      const marked = (each: DocumentSummary) => (each.version === first ? { ...each, first: true } : each);
      readBack(call, newest, 2 * limits.keptVersions, before, (versions) =>
        call.reply({ revision, versions: versions.map(marked), nextVersion }),
      );
    });
  }),
} satisfies Partial<RouteHandlers>;

function onList(input: Input<'GET /documents'>, call: UnaryCall<Output<'GET /documents'>>): void {
  const { namespace, limit = defaultPageSize } = input;
  if (namespace) checkNamespace(namespace);
  const prefix = namespace ? `${namespace}/` : '';
  const wanted = keysBelow(CONFIG_ROOT + prefix, cursorOf(input.pageToken));
  call.require(need.some({ kind: 'config', verb: 'read', ...namesBelow(prefix) }));
  const keys: Key[] = [];
  const reply = (revision: number): void => {
    const [nextPageToken] = keys.splice(limit).map(tokenOf);
    readEachKey(call, keys, newestSummary, (found) =>
      call.reply({ revision, documents: found.filter(({ deleted }) => !deleted), nextPageToken }),
    );
  };
  call.read(readOf(input), ({ revision }) =>
    walkKeys(
      call,
      call.permissions.readableKeys.intersection(wanted),
      (key) => keys.push(key) <= limit,
      () => reply(revision),
    ),
  );
}

function withAuthor<In extends { readonly author?: string }>(input: In, call: Access): In {
  return { ...input, author: authorOf(input, call) };
}

/** An omitted content type keeps the existing one; an empty one removes it. */
export function contentTypeFrom({ contentType }: { readonly contentType?: string | undefined }) {
  return { keepContentType: contentType === undefined };
}

export function changesFrom({
  namespace,
  changes,
}: {
  readonly namespace: string;
  readonly changes: readonly DocumentChange[];
}): ConfigChangeIn[] {
  // The RPC checks this too, but its message names the field `put`, which the HTTP API does not have.
  const invalid = changes.findIndex((change) => Boolean(change.value) === Boolean(change.delete));
  if (invalid >= 0) throw invalidField(`changes[${invalid}]`, 'must set exactly one of value and delete');
  return changes.map(({ key, ifVersion, delete: deletes, value, part, ...content }, i) => ({
    namespace,
    key,
    ifVersion,
    delete: deletes,
    put: value && {
      ...content,
      ...contentTypeFrom(content),
      part: part && parts[part],
      value: bytesFrom(value, `changes[${i}].value`),
    },
  }));
}

export function requireDocument(call: Access, { namespace, key }: Pick<DocumentSummary, 'namespace' | 'key'>): void {
  checkNamespace(namespace);
  checkConfigKey(key);
  call.require(need.document('read', namespace, key));
}

/** Summarizes the stable version of the document stored under this key. That version may be a deletion. */
export function newestSummary(key: Key, machine: StateMachine): DocumentSummary | undefined {
  const name = parseConfigKey(key);
  const found = name && machine.stableConfig(name.namespace, name.key);
  return found && documentSummary(found);
}

export function documentJson(document: Document): Output<'GET /documents/{namespace}/{key...}'> {
  return { ...documentSummary(document), value: bytesJson(document.value), withheld: document.withheld || undefined };
}

function documentSummary(document: ConfigVersion | Document): DocumentSummary {
  const secret = 'secret' in document ? document.secret : isSecret(document);
  const { namespace, key, version, revision, deleted, contentType, value, author, comment, publishedAtMs } = document;
  const layers = 'layers' in document ? document.layers : document.source?.layers;
  return {
    namespace,
    key,
    version,
    revision,
    release: document.release || undefined,
    deleted,
    contentType,
    size: secret ? 0 : value.length,
    layers: layers?.length
      ? layers.map((each) => ({ namespace: each.namespace, key: each.key, version: each.version }))
      : undefined,
    secret: secret || undefined,
    forgotten: document.forgotten ? true : undefined,
    author,
    comment,
    publishedAtMs,
    ...provenanceOf(document),
  };
}
