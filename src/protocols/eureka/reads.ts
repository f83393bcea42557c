/** Handlers of queries. All are linearizable, so a client that moves between members never goes back in time. */
import { setTimeout as pause } from 'node:timers/promises';
import { QuorateError } from '../../base/errors.js';
import { type Need, need, type VerbOf } from '../../model/grant.js';
import { Rights } from '../../model/rights.js';
import { asItIs } from '../../server/call.js';
import type { HttpAnswer } from '../../server/http/http-call.js';
import type { Context } from './context.js';
import { type Details, type Entry, findEntry, serviceOfApp } from './entry.js';
import { type EurekaCall, empty } from './eureka-call.js';
import { instanceInfo } from './instance-info.js';
import { mayRead, type Question } from './lists.js';

const directoryPollMs = 5;

export function onList(kind: Question['kind'], call: EurekaCall, context: Context): void {
  const { namespace, lists, pace } = context;
  const all = need.services('read', namespace);
  const name = call.values.address ?? call.name.app;
  call.require(kind === 'app' ? need.service('read', namespace, serviceOfApp(name)) : need.some(all));
  const answer = (): void =>
    withDirectory(call, context, () => {
      // Those who see everything share their lists.
      const rights = call.rights.allows(all) ? Rights.all : call.rights;
      call.settle(lists.answer({ kind, name, rights, format: call.format, acceptsGzip: call.acceptsGzip }));
    });
  if (kind === 'delta') call.after(pace.next(), answer);
  else answer();
}

export function onInstance(call: EurekaCall, context: Context): void {
  const { namespace } = context;
  call.require(needFor('read', call, namespace));
  call.readAt(undefined, (machine) => {
    const entry = findEntry(machine, namespace, call.name);
    if (!entry || !mayRead(call.rights, entry)) call.reply(empty(404));
    else withVipPolicy(call, context, entry.details, () => call.reply(instanceAnswer(200, entry, call, context)));
  });
}

export function onInstanceById(call: EurekaCall, context: Context): void {
  call.require(need.some(need.services('read', context.namespace)));
  withDirectory(call, context, () => {
    const { rights, name } = call;
    context.directory.refresh();
    const entry = context.directory.all.find((each) => each.details.id === name.id && mayRead(rights, each));
    call.reply(entry ? instanceAnswer(200, entry, call, context) : empty(404));
  });
}

/** The right on the service of the instance that the path names. */
export function needFor(
  verb: VerbOf<'service'>,
  call: EurekaCall,
  namespace: string,
  entry = findEntry(call.machine, namespace, call.name),
): Need {
  return need.service(verb, namespace, entry?.instance.service ?? serviceOfApp(call.name.app));
}

export function instanceAnswer(
  status: number,
  entry: Entry,
  { format, machine }: EurekaCall,
  { sid, vips }: Context,
): HttpAnswer {
  const lease = entry.source && machine.isOfClient(entry.lease) ? machine.lease(entry.lease) : undefined;
  const renewedAtMs = lease && Math.round(Date.now() - (lease.ttlMs - lease.remainingMs));
  const body = format.document('instance', format.instance(instanceInfo(vips.filter(entry), { sid, renewedAtMs })));
  return { status, headers: { 'content-type': format.contentType, vary: 'accept' }, body };
}

/** Runs the step once the VIP policy can judge this instance, for which it needs the directory. */
export function withVipPolicy(
  call: EurekaCall,
  context: Context,
  details: Details | undefined,
  step: () => void,
): void {
  if (details && context.vips.appliesTo(details)) withDirectory(call, context, step);
  else step();
}

/** Runs the step once the directory has all that was acknowledged before the call. */
function withDirectory(call: EurekaCall, { directory }: Context, step: () => void): void {
  const end = call.waitUntil;
  const attempt = (): void => {
    if (directory.isCurrent) step();
    else if (performance.now() < end) call.after(pause(directoryPollMs), () => call.readAt(asItIs, attempt));
    else
      throw new QuorateError('MEMBER_STARTING', 'this member is still reading the registry; another one will answer');
  };
  directory.start();
  call.readAt(undefined, attempt);
}
