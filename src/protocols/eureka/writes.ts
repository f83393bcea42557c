/** Eureka handlers that modify a single instance. */
import { isDeepStrictEqual } from 'node:util';
import { QuorateError } from '../../base/errors.js';
import { NO_LEASE } from '../../base/ids.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { sourceOf } from '../../core/machine/znodes/discovery/registration.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import { shown } from '../../core/model/validate.js';
import { type RecordTxn, transact } from '../../server/call/record-txn.js';
import type { HttpResponse } from '../../server/http/http-call.js';
import { asCaller } from '../../server/registry/registrar.js';
import { readFields } from '../../server/registry/stored-instance.js';
import type { Context } from './context.js';
import { type Details, findEntry, keyOfName, recordOf, type Source, serviceOfApp } from './entry.js';
import { instanceResponse, needFor, withVipPolicy } from './reads.js';
import { read, readRegistration, timestamp } from './registration.js';
import { type EurekaRequest, empty } from './request.js';
import { readStatus } from './status.js';
import { withMetadata } from './stored.js';
import { withAuthorizedVips } from './vip-addresses.js';
import { EurekaWriter, isRenewable } from './writer.js';

export function onRegister(request: EurekaRequest, context: Context): void {
  const { call } = request;
  call.require(needFor('register', request, context.namespace));
  const registration = readRegistration(request.content('instance'));
  const { app } = registration.details;
  if (app !== request.name.app)
    throw new QuorateError(
      'INVALID_FIELD',
      `instance.app is ${shown(app)}, but the path specifies ${shown(request.name.app)}`,
    );
  withVipPolicy(request, context, registration.details, () => {
    call.require(...context.vips.missingPermissions(call.permissions, registration.details));
    const details = authorized(request, context, registration.details);
    write(request, context, (writer) => writer.register({ ...registration, details }).then(() => empty(204)));
  });
}

/** Records which of the instance's VIP addresses, other than its application name, the caller is authorized to use. */
function authorized(request: EurekaRequest, { vips }: Context, details: Details): Details {
  return vips.appliesTo(details)
    ? withAuthorizedVips(details, vips.authorizedFor(request.call.permissions, details))
    : details;
}

export function onHeartbeat(request: EurekaRequest, context: Context): void {
  const { call } = request;
  const { name } = request;
  call.require(need.service('register', context.namespace, serviceOfApp(name.app)));
  const dirtyAtMs = dirtyTimeOf(request);
  // A 404 makes the client re-register, so it may only be sent after a read barrier.
  const slowPath = (): void =>
    withVipPolicy(request, context, findEntry(call.machine, context.namespace, name)?.details, () =>
      write(request, context, async (writer) => {
        const outcome = await writer.heartbeat(name, dirtyAtMs, (details) => authorized(request, context, details));
        return typeof outcome === 'boolean' ? doneIf(outcome) : instanceResponse(409, outcome, request, context);
      }),
    );
  if (request.source === 'peer') slowPath();
  else call.after(renew(request, context, dirtyAtMs), (isRenewed) => (isRenewed ? call.reply(empty(200)) : slowPath()));
}

function dirtyTimeOf({ call: { query } }: EurekaRequest): number | undefined {
  const text = query.get('lastDirtyTimestamp');
  // Fast path: schema validation would cost as much as sending the heartbeat's response.
  return /^\d{1,15}$/.test(text ?? '') ? Number(text) : read(timestamp, text, 'lastDirtyTimestamp');
}

/**
 * The fast path for an ordinary heartbeat, which is batched with many others into one command. Returns false if the
 * slow path is needed or this member is lagging.
 */
async function renew(request: EurekaRequest, context: Context, dirtyAtMs: number | undefined): Promise<boolean> {
  const { call } = request;
  const key = keyOfName(context.namespace, request.name);
  const wasListed = call.machine.leaseOf(key) !== undefined;
  await context.pace.next();
  const version = currentVersion(call.machine, key);
  // The instance was canceled while the heartbeat waited. Report success, because a 404 would make the departing client
  // re-register.
  if (wasListed && !version) return true;
  const record = version && recordOf(version);
  if (!version || record?.source !== 'client' || !isRenewable(record, dirtyAtMs)) return false;
  const { details } = record;
  if (!isDeepStrictEqual(authorized(request, context, details).authorizedVips, details.authorizedVips)) return false;
  return (
    (await context.batcher.renew(version.lease, call.caller.principal, call.connectionKey)) &&
    call.machine.leaseOf(key) === version.lease
  );
}

export function onCancel(request: EurekaRequest, context: Context): void {
  request.call.require(needFor('register', request, context.namespace));
  write(request, context, (writer) => writer.cancel(request.name).then(doneIf));
}

export function onStatusOverride(request: EurekaRequest, context: Context): void {
  const { call } = request;
  call.require(needFor('manage', request, context.namespace));
  const status = readStatus(call.query.get('value') ?? '');
  write(request, context, (writer) => writer.overrideStatus(request.name, status).then(doneIf));
}

export function onEndStatusOverride(request: EurekaRequest, context: Context): void {
  const { call } = request;
  call.require(needFor('manage', request, context.namespace));
  const status = readStatus(call.query.get('value') ?? 'UNKNOWN');
  write(request, context, (writer) => writer.endStatusOverride(request.name, status).then(doneIf));
}

/** Updates metadata in a txn, so that concurrent updates do not lose each other's keys. */
export function onMetadata(request: EurekaRequest, { namespace }: Context): void {
  const { call } = request;
  call.require(needFor('register', request, namespace));
  const plan = (txn: RecordTxn): boolean => {
    const entry = findEntry(txn.machine, namespace, request.name);
    const version = entry && txn.get(entry.key);
    // An instance that is listed only because of self-preservation must re-register first.
    if (!version || (version.lease !== NO_LEASE && !txn.machine.isClientLease(version.lease))) return false;
    call.require(needFor('register', request, namespace, entry));
    if (sourceOf(readFields(version)))
      throw new QuorateError(
        'INVALID_FIELD',
        'a ZooKeeper client registered the instance: set the metadata in its znode',
      );
    txn.put(version.key, withMetadata(version, metadataIn(call.query)), version.lease);
    return true;
  };
  call.readAt(undefined, () => transact(call, plan, (isFound) => call.reply(doneIf(isFound))));
}

/** Reads metadata from the query string. As in Eureka, the first value of a repeated key wins. */
function metadataIn(query: URLSearchParams): Record<string, string> {
  const metadata = new Map<string, string>();
  for (const [key, value] of query) if (key !== '' && !metadata.has(key)) metadata.set(key, value);
  return Object.fromEntries(metadata);
}

/** Runs a write after a read barrier and responds with its result. */
export function write(
  request: EurekaRequest,
  context: Context,
  step: (writer: EurekaWriter) => Promise<HttpResponse>,
  source: Source = request.source,
): void {
  const { call } = request;
  if (request.source === 'peer') call.require(peerNeed(context));
  const writer = new EurekaWriter(context, source, asCaller(call));
  call.readAt(undefined, () => call.settle(step(writer)));
}

export function peerNeed({ namespace }: Context): RequiredPermission {
  return need.services('manage', namespace);
}

function doneIf(isFound: boolean): HttpResponse {
  return empty(isFound ? 200 : 404);
}
