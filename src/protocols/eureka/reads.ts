/** Eureka read handlers. Reads are linearizable while the member can reach a quorum, and stale otherwise. */
import { QuorateError } from '../../base/errors.js';
import { need, type RequiredPermission, type VerbOf } from '../../core/model/grant.js';
import { Permissions } from '../../core/model/permissions.js';
import { fallbackRead, type ReadLevel } from '../../server/call/call.js';
import type { HttpResponse } from '../../server/http/http-call.js';
import { noteReader } from '../../server/registry/note-reader.js';
import type { Context } from './context.js';
import { type Details, type Entry, findEntry, serviceOfApp } from './entry.js';
import { instanceInfo } from './instance-info.js';
import { type ListQuery, mayRead } from './lists.js';
import { type EurekaRequest, empty } from './request.js';

/** The default of `registryFetchIntervalSeconds`. Requests do not state it. */
const refresh = { protocol: 'Eureka', pollMs: 30_000 };

export function onList(kind: ListQuery['kind'], request: EurekaRequest, context: Context): void {
  const { call } = request;
  const { namespace, lists, pace } = context;
  const all = need.services('read', namespace);
  const name = call.values.address ?? request.name.app;
  call.require(kind === 'app' ? need.service('read', namespace, serviceOfApp(name)) : need.some(all));
  if (kind === 'app') noteReader(call.caller, { namespace, service: serviceOfApp(name) }, refresh);
  else call.replica.subscribers.readers.note(`${namespace}/`, call.caller.origin.address, refresh);
  const respond = (): void =>
    readDirectory(request, context, () => {
      // A client that asks for changes has a list to use while it looks for a fresher member.
      if (kind === 'delta' && call.freshness.shouldRedirect(`eureka ${call.caller.origin.address}`))
        throw new QuorateError('NO_QUORUM', 'this member is cut off from the quorum; try another member');
      // Callers who may read every service share the same cached lists.
      const permissions = call.permissions.allows(all) ? Permissions.all : call.permissions;
      const { format, acceptsGzip, source } = request;
      const isForPeer = kind === 'all' && source === 'peer';
      call.settle(lists.response({ kind, name, permissions, format, acceptsGzip, isForPeer }));
    });
  if (kind === 'delta') call.after(pace.next(), respond);
  else respond();
}

export function onInstance(request: EurekaRequest, context: Context): void {
  const { call } = request;
  const { namespace } = context;
  call.require(needFor('read', request, namespace));
  call.readAt(fallbackRead, (machine) => {
    const entry = findEntry(machine, namespace, request.name);
    if (!entry || !mayRead(call.permissions, entry)) call.reply(empty(404));
    else
      withVipPolicy(
        request,
        context,
        entry.details,
        () => call.reply(instanceResponse(200, entry, request, context)),
        fallbackRead,
      );
  });
}

export function onInstanceById(request: EurekaRequest, context: Context): void {
  const { call } = request;
  call.require(need.some(need.services('read', context.namespace)));
  readDirectory(request, context, () => {
    const { name } = request;
    const { permissions } = request.call;
    context.directory.refresh();
    const entry = context.directory.all.find((each) => each.details.id === name.id && mayRead(permissions, each));
    call.reply(entry ? instanceResponse(200, entry, request, context) : empty(404));
  });
}

function readDirectory({ call }: EurekaRequest, { directory }: Context, step: () => void): void {
  directory.feed.read(call, step, fallbackRead);
}

/** Returns the required permission on the service of the instance in the request path. */
export function needFor(
  verb: VerbOf<'service'>,
  request: EurekaRequest,
  namespace: string,
  entry = findEntry(request.call.machine, namespace, request.name),
): RequiredPermission {
  return need.service(verb, namespace, entry?.instance.service ?? serviceOfApp(request.name.app));
}

export function instanceResponse(
  status: number,
  entry: Entry,
  { format, call: { machine } }: EurekaRequest,
  { sid, vips }: Context,
): HttpResponse {
  const lease = entry.source && machine.isClientLease(entry.lease) ? machine.lease(entry.lease) : undefined;
  const renewedAtMs = lease && Math.round(Date.now() - (lease.ttlMs - lease.remainingMs));
  const body = format.document('instance', format.instance(instanceInfo(vips.filter(entry), { sid, renewedAtMs })));
  return { status, headers: { 'content-type': format.contentType, vary: 'accept' }, body };
}

/**
 * Runs the step once the instance's VIP addresses can be authorized. If they need authorization, this waits for the
 * in-memory index of Eureka instances to load.
 */
export function withVipPolicy(
  request: EurekaRequest,
  context: Context,
  details: Details | undefined,
  step: () => void,
  level?: ReadLevel,
): void {
  if (details && context.vips.appliesTo(details)) context.directory.feed.read(request.call, step, level);
  else step();
}
