/** Handlers of what changes one instance. */
import { isDeepStrictEqual } from 'node:util';
import { QuorateError } from '../../base/errors.js';
import { NO_LEASE } from '../../base/ids.js';
import { since } from '../../base/levels.js';
import { current } from '../../instances/range-query.js';
import { type Need, need } from '../../model/grant.js';
import { shown } from '../../model/validate.js';
import type { HttpAnswer } from '../../server/http/http-call.js';
import { atLevel } from '../../server/level.js';
import { type RecordTxn, transact } from '../../server/record-txn.js';
import type { Context } from './context.js';
import { type Details, findEntry, keyOfName, recordOf, type Source, serviceOfApp } from './entry.js';
import { type EurekaCall, empty } from './eureka-call.js';
import { instanceAnswer, needFor, withVipPolicy } from './reads.js';
import { isRenewable, Registrar } from './registrar.js';
import { read, readRegistration, timestamp } from './registration.js';
import { readStatus } from './status.js';
import { withMetadata } from './stored.js';
import { withAuthorizedVips } from './vip-addresses.js';

export function onRegister(call: EurekaCall, context: Context): void {
  call.require(needFor('register', call, context.namespace));
  const registration = readRegistration(call.content('instance'));
  const { app } = registration.details;
  if (app !== call.name.app)
    throw new QuorateError('INVALID_FIELD', `instance.app is ${shown(app)}, but the path says ${shown(call.name.app)}`);
  withVipPolicy(call, context, registration.details, () => {
    call.require(...context.vips.missingPermissions(call.rights, registration.details));
    const details = authorized(call, context, registration.details);
    write(call, context, (registrar) => registrar.register({ ...registration, details }).then(() => empty(204)));
  });
}

/** Records which of the instance's foreign VIP addresses the caller has the permission for. */
function authorized(call: EurekaCall, { vips }: Context, details: Details): Details {
  return vips.appliesTo(details) ? withAuthorizedVips(details, vips.authorizedFor(call.rights, details)) : details;
}

export function onHeartbeat(call: EurekaCall, context: Context): void {
  const { name } = call;
  call.require(need.service('register', context.namespace, serviceOfApp(name.app)));
  const dirtyAtMs = dirtyTimeOf(call);
  // A 404 makes the client register, so only a member that is up to date may say it.
  const makeSure = (): void =>
    withVipPolicy(call, context, findEntry(call.machine, context.namespace, name)?.details, () =>
      write(call, context, async (registrar) => {
        const outcome = await registrar.heartbeat(name, dirtyAtMs, (details) => authorized(call, context, details));
        return typeof outcome === 'boolean' ? doneIf(outcome) : instanceAnswer(409, outcome, call, context);
      }),
    );
  if (call.source === 'peer') makeSure();
  else call.after(renew(call, context, dirtyAtMs), (isRenewed) => (isRenewed ? call.reply(empty(200)) : makeSure()));
}

function dirtyTimeOf({ query }: EurekaCall): number | undefined {
  const text = query.get('lastDirtyTimestamp');
  // The schema would cost a heartbeat as much as sending its answer.
  return /^\d{1,15}$/.test(text ?? '') ? Number(text) : read(timestamp, text, 'lastDirtyTimestamp');
}

/** The usual heartbeat, in one command with many others. False: there is more to it, or this member is behind. */
async function renew(call: EurekaCall, context: Context, dirtyAtMs: number | undefined): Promise<boolean> {
  const key = keyOfName(context.namespace, call.name);
  const wasListed = call.machine.leaseOf(key) !== undefined;
  await context.pace.next();
  const version = current(call.machine, key);
  // A cancel has overtaken it. After a 404 the client that is just leaving would register again.
  if (wasListed && !version) return true;
  const record = version && recordOf(version);
  if (!version || record?.source !== 'client' || !isRenewable(record, dirtyAtMs)) return false;
  const { details } = record;
  if (!isDeepStrictEqual(authorized(call, context, details).authorizedVips, details.authorizedVips)) return false;
  return (await context.batcher.renew(version.lease, call.principal)) && call.machine.leaseOf(key) === version.lease;
}

export function onCancel(call: EurekaCall, context: Context): void {
  call.require(needFor('register', call, context.namespace));
  write(call, context, (registrar) => registrar.cancel(call.name).then(doneIf));
}

export function onOverride(call: EurekaCall, context: Context): void {
  call.require(needFor('manage', call, context.namespace));
  const status = readStatus(call.query.get('value') ?? '');
  atLevel(call, since.marks, () =>
    write(call, context, (registrar) => registrar.override(call.name, status).then(doneIf)),
  );
}

export function onEndOverride(call: EurekaCall, context: Context): void {
  call.require(needFor('manage', call, context.namespace));
  const status = readStatus(call.query.get('value') ?? 'UNKNOWN');
  write(call, context, (registrar) => registrar.endOverride(call.name, status).then(doneIf));
}

/** In a txn, so that of two callers at once neither loses its keys. */
export function onMetadata(call: EurekaCall, { namespace }: Context): void {
  call.require(needFor('register', call, namespace));
  const plan = (txn: RecordTxn): boolean => {
    const entry = findEntry(txn.machine, namespace, call.name);
    const version = entry && txn.get(entry.key);
    // One that only the guard still lists has to register first.
    if (!version || (version.lease !== NO_LEASE && !txn.machine.isOfClient(version.lease))) return false;
    call.require(needFor('register', call, namespace, entry));
    txn.put(version.key, withMetadata(version, metadataIn(call.query)), version.lease);
    return true;
  };
  call.readAt(undefined, () => transact(call, plan, (isFound) => call.reply(doneIf(isFound))));
}

/** As in Eureka, the first value of a repeated key counts. */
function metadataIn(query: URLSearchParams): Record<string, string> {
  const metadata = new Map<string, string>();
  for (const [key, value] of query) if (key !== '' && !metadata.has(key)) metadata.set(key, value);
  return Object.fromEntries(metadata);
}

/** Answers with what the step does, once this member is up to date. */
export function write(
  call: EurekaCall,
  context: Context,
  step: (registrar: Registrar) => Promise<HttpAnswer>,
  source: Source = call.source,
): void {
  if (call.source === 'peer') call.require(peerNeed(context));
  const registrar = new Registrar(context, source, (command, done) =>
    call.replicate(command, '', call.waitUntil, done),
  );
  call.readAt(undefined, () => call.settle(step(registrar)));
}

export function peerNeed({ namespace }: Context): Need {
  return need.services('manage', namespace);
}

function doneIf(isFound: boolean): HttpAnswer {
  return empty(isFound ? 200 : 404);
}
