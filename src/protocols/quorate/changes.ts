/** `quorate.v1.ChangeService`. */
import { changeKinds, maxSearchLength } from '../../base/change-kinds.js';
import { QuorateError } from '../../base/errors.js';
import { need } from '../../core/model/grant.js';
import {
  checkAtMost,
  checkConfigKey,
  checkLimit,
  checkNamespace,
  checkNotNegative,
  checkServiceName,
  invalidField,
  shown,
} from '../../core/model/validate.js';
import type { Access } from '../../server/call/access.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { ChangeReader } from '../../server/changes/change-reader.js';
import { TimelineView } from '../../server/changes/timeline-view.js';
import { requireEntry } from '../../server/changes/visibility.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import type { ServiceName } from '../../server/registry/indexed-service.js';
import type * as wire from '../../wire/proto/gen/quorate.js';
import { changeService } from '../../wire/proto/gen/quorate.js';

export function serveChanges(table: Handlers, reader: ChangeReader): void {
  table.unary(changeService.list, (request, call) => onListChanges(request, call, reader));
  table.unary(changeService.get, onGetChange);
  table.unary(changeService.listDegradations, (request, call) => onListDegradations(request, call, reader));
}

export function onListChanges(
  request: wire.ListChangesRequest,
  call: UnaryCall<wire.ListChangesResponseIn>,
  reader: ChangeReader,
): void {
  const { namespace, service, key, kinds, sinceMs, untilMs, author, afterId, group, search } = request;
  checkAtMost('search', search.length, 'characters', maxSearchLength);
  checkNotNegative(afterId, 'after_id');
  checkNotNegative(sinceMs, 'since_ms');
  checkNotNegative(untilMs, 'until_ms');
  const unknown = kinds.find((kind) => !changeKinds.some((known) => known === kind));
  if (unknown !== undefined) throw invalidField('kinds', `${shown(unknown)} must be one of ${changeKinds.join(', ')}`);
  const limit = checkLimit(request.limit, 'limit', 100, 1_000);
  const beforeId = idOfToken(request.pageToken);
  if (key !== '') {
    if (service !== '') throw invalidField('key', 'cannot be combined with service');
    checkNamespace(namespace);
    checkConfigKey(key);
    call.require(need.document('read', namespace, key));
  } else requireScope(call, request);
  const filter = {
    namespace,
    service,
    key,
    sinceMs,
    untilMs,
    author,
    afterId,
    group,
    search,
    maxPerGroup: request.maxPerGroup,
    kinds: [...new Set(kinds)],
  };
  call.read(request.read, () => {
    const header = headerOf(call.replica, call.revision);
    call.after(reader.list(call.permissions, filter, limit, beforeId), ({ changes, nextBeforeId, ...notes }) =>
      call.reply({ header, changes, nextPageToken: String(nextBeforeId ?? ''), ...notes }),
    );
  });
}

export function onGetChange({ id, read }: wire.GetChangeRequest, call: UnaryCall<wire.GetChangeResponseIn>): void {
  checkNotNegative(id, 'id');
  call.require(need.status);
  call.read(read, () => {
    const change = new TimelineView(call.machine.changeLog, call.permissions).describe(requireEntry(call, id));
    call.reply({ header: headerOf(call.replica, call.revision), change });
  });
}

export function onListDegradations(
  request: wire.ListDegradationsRequest,
  call: UnaryCall<wire.ListDegradationsResponseIn>,
  reader: ChangeReader,
): void {
  requireScope(call, request);
  call.read(request.read, ({ revision }) => {
    const header = headerOf(call.replica, revision);
    call.after(reader.degradations(call.permissions, request), (found) => call.reply({ header, ...found }));
  });
}

function requireScope(call: Access, { namespace, service }: ServiceName): void {
  if (namespace !== '' || service !== '') checkNamespace(namespace);
  if (service !== '') checkServiceName(service);
  call.require(service === '' ? need.status : need.service('read', namespace, service));
}

/** A token is the ID of the last entry examined, so it is valid on every member and after any eviction. */
function idOfToken(token: string): number | undefined {
  if (token === '') return undefined;
  if (/^\d{1,15}$/.test(token)) return Number(token);
  throw new QuorateError('INVALID_PAGE_TOKEN', 'page_token is not a next_page_token returned by this list request', {
    field: 'page_token',
  });
}
