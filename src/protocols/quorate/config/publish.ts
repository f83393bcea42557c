/** The mutations of config: Put, Delete, Publish, Rollback. */

import { hash } from 'node:crypto';
import { QuorateError } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import { type Submission, submitPublication } from '../../../config/pipeline.js';
import { checkSize, type Wish, type WishedChange, type WishedContent, wishedAgain } from '../../../config/wish.js';
import type { Machine } from '../../../machine/machine.js';
import type { DocumentName } from '../../../model/config-keys.js';
import type { ConfigChange, Label } from '../../../model/publication.js';
import { type Insistence, insistenceOf } from '../../../model/publication.js';
import {
  checkComment,
  checkConfigKey,
  checkConfigValue,
  checkLabel,
  checkNamespace,
  checkNotNegative,
  checkRequestId,
} from '../../../model/validate.js';
import type {
  ConfigChange as ChangeRequest,
  DeleteConfigRequest,
  DeleteConfigResponseIn,
  PublishRequest,
  PublishResponseIn,
  PutConfigRequest,
  PutConfigResponseIn,
  ResponseHeaderIn,
  RollbackRequest,
  RollbackResponseIn,
} from '../../../proto/quorate.js';
import { headerOf } from '../../../server/header.js';
import type { UnaryCall } from '../../../server/unary-call.js';
import { replyToPublisher, requireWait } from './consumers.js';
import { layeringOf } from './layers.js';

export function onPut(request: PutConfigRequest, call: UnaryCall<PutConfigResponseIn>): void {
  checkProvenance(request);
  const content = { ...contentOf(request.value, request.contentType, '', request.secret), ...layeringOf(request, '') };
  const change = changeOf(request.namespace, request.key, content, request.ifVersion, '', request.keepContentType);
  publish(call, { changes: [change], preconditions: [] }, request, oneVersion);
}

export function onDelete(request: DeleteConfigRequest, call: UnaryCall<DeleteConfigResponseIn>): void {
  checkProvenance(request);
  const change = changeOf(request.namespace, request.key, 'delete', request.ifVersion, '');
  publish(call, { changes: [change], preconditions: [] }, request, oneVersion);
}

export function onPublish(request: PublishRequest, call: UnaryCall<PublishResponseIn>): void {
  checkProvenance(request);
  publish(call, wishOf(request), request, ({ versions }, header) => ({
    header,
    versions: versions.slice(0, request.changes.length),
  }));
}

/** Of any request that has changes as Publish has them. */
export function wishOf(request: Pick<PublishRequest, 'changes' | 'preconditions'>): Wish {
  checkCount(request.changes.length, 'changes');
  checkCount(request.preconditions.length, 'preconditions');
  if (request.changes.length === 0)
    throw new QuorateError('INVALID_FIELD', 'changes is empty: there is nothing to publish', { field: 'changes' });
  const changes = request.changes.map(checkedChange);
  checkDistinct(changes);
  checkSize(changes);
  request.preconditions.forEach(({ namespace, key, version }, i) => {
    const field = `preconditions[${i}]`;
    checkNamespace(namespace, `${field}.namespace`);
    checkConfigKey(key, `${field}.key`);
    checkNotNegative(version, `${field}.version`);
  });
  return { changes, preconditions: request.preconditions };
}

export function onRollback(request: RollbackRequest, call: UnaryCall<RollbackResponseIn>): void {
  const { namespace, key, toVersion, ifVersion, requestId } = request;
  checkProvenance(request);
  checkNamespace(namespace);
  checkConfigKey(key);
  if (toVersion < 1)
    throw new QuorateError('INVALID_FIELD', `to_version ${toVersion} must be 1 or more`, { field: 'to_version' });
  if (ifVersion !== undefined) checkNotNegative(ifVersion, 'if_version');
  requireWait(call, request.waitMs, [request]);
  submitPublication(call, {
    wish: (machine) => ({ changes: restoring(machine, request), preconditions: [], ...insistenceOf(request) }),
    requestId,
    kind: 'configPublish',
    command(publication) {
      const prepared = publication.preparedAt === undefined ? undefined : publication;
      return {
        kind: 'configRollback',
        namespace,
        key,
        toVersion,
        ifVersion,
        prepared,
        ...labelOf(request),
        ...insistenceOf(request),
      };
    },
    done: answering(call, request, [request], oneVersion),
  });
}

/** Of a version that cannot come back, the machine says why. */
function restoring(machine: Machine, { namespace, key, toVersion, ifVersion }: RollbackRequest): WishedChange[] {
  const target = machine.configVersion(namespace, key, toVersion);
  if (!target || target.deleted || target.forgotten) return [];
  return [{ namespace, key, content: wishedAgain(target), ifVersion }];
}

interface Provenance {
  readonly author: string;
  readonly comment: string;
  readonly requestId: string;
}

export function checkProvenance({ author, comment, requestId }: Provenance): void {
  checkLabel(author, 'author');
  checkComment(comment);
  checkRequestId(requestId);
}

export function labelOf({ author, comment }: Provenance): Label {
  return { author, comment, publishedAtMs: Date.now() };
}

function publish<Response extends object>(
  call: UnaryCall<Response>,
  wish: Wish,
  request: Provenance & Insistence & Waiting,
  answer: Answer<Response>,
): void {
  requireWait(call, request.waitMs, wish.changes);
  submitPublication(call, {
    wish,
    requestId: request.requestId,
    kind: 'configPublish',
    command: (publication) => ({
      kind: 'configPublish',
      ...publication,
      ...labelOf(request),
      ...insistenceOf(request),
    }),
    done: answering(call, request, wish.changes, answer),
  });
}

type Waiting = Pick<PublishRequest, 'waitMs'>;
type Answer<Response> = (result: { readonly versions: readonly number[] }, header: ResponseHeaderIn) => Response;

function answering<Response extends object>(
  call: UnaryCall<Response>,
  { waitMs }: Waiting,
  wished: readonly DocumentName[],
  answer: Answer<Response>,
): Submission<'configPublish'>['done'] {
  return (result, revision, { changes, merged }) => {
    const documents = changes.length > 0 ? changes : wished;
    const response = answer(result, headerOf(call.replica, revision));
    replyToPublisher(call, waitMs, { documents, revision }, merged ? { ...response, merged } : response);
  };
}

/** `at` is put before the names of fields in errors. @throws QuorateError INVALID_NAME, INVALID_KEY, INVALID_FIELD */
export function changeOf(
  namespace: string,
  key: string,
  content: WishedChange['content'],
  ifVersion: number | undefined,
  at: string,
  keepContentType = content !== 'delete' && content.contentType === '',
): WishedChange {
  checkNamespace(namespace, `${at}namespace`);
  checkConfigKey(key, `${at}key`);
  if (ifVersion !== undefined) checkNotNegative(ifVersion, `${at}if_version`);
  const defaultType = keepContentType && content !== 'delete' ? content.contentType : undefined;
  return { namespace, key, content, ifVersion, defaultType };
}

/** @throws QuorateError VALUE_TOO_LARGE, INVALID_FIELD */
export function contentOf(value: Buffer, contentType: string, at: string, secret = false): WishedContent {
  checkConfigValue(value, `${at}value`);
  checkLabel(contentType, `${at}content_type`);
  if (secret) return { value, contentType, sha256: '', secret };
  return { value, contentType, sha256: hash('sha256', value) };
}

function checkedChange(change: ChangeRequest, i: number): WishedChange {
  const at = `changes[${i}].`;
  const { put } = change;
  if (Boolean(put) === Boolean(change.delete))
    throw new QuorateError('INVALID_FIELD', `changes[${i}] must either put or delete`, { field: `changes[${i}]` });
  const content = put ? { ...contentOf(put.value, put.contentType, at, put.secret), ...layeringOf(put, at) } : 'delete';
  return changeOf(change.namespace, change.key, content, change.ifVersion, at, put?.keepContentType);
}

function checkCount(count: number, field: string): void {
  if (count > limits.changesPerPublish)
    throw new QuorateError(
      'TOO_MANY_CHANGES',
      `${field} of ${count} entries must have at most ${limits.changesPerPublish}`,
      { field },
    );
}

function checkDistinct(changes: readonly ConfigChange[]): void {
  const seen = new Set<string>();
  for (const { namespace, key } of changes) {
    const name = `${namespace}/${key}`;
    if (seen.has(name))
      throw new QuorateError('DUPLICATE_KEY', `changes names ${name} more than once`, { namespace, key });
    seen.add(name);
  }
}

function oneVersion(
  { versions }: { readonly versions: readonly number[] },
  header: ResponseHeaderIn,
): { header: ResponseHeaderIn; version: number } {
  return { header, version: versions[0] ?? 0 };
}
