/** Events that clients send each other; the last ones are kept. */

import { createHash, randomUUID } from 'node:crypto';
import { decodeJson } from '../../base/bytes.js';
import type { Key } from '../../base/ids.js';
import { prefixRange } from '../../base/ranges.js';
import { rangeQuery } from '../../instances/range-query.js';
import type { Machine } from '../../machine/machine.js';
import { instanceNeed } from '../../model/instance-need.js';
import { transact } from '../../server/record-txn.js';
import { ownServices } from './agent.js';
import { answerWhenChanged, type Look } from './blocking.js';
import { patternOf } from './filter.js';
import { eventRoot } from './names.js';
import { refusal } from './refusal.js';
import type { ConsulRequest } from './request.js';
import type { Endpoints } from './router.js';
import { wholeCatalog } from './service-rights.js';

export const eventEndpoints: Endpoints = { 'event/fire/': { PUT: onFire }, 'event/list': { GET: onList } };

const kept = 256;
const all = prefixRange(eventRoot as Key);
const digits = 16;

interface Event extends Readonly<Record<'ID' | 'Name' | 'NodeFilter' | 'ServiceFilter' | 'TagFilter', string>> {
  readonly Payload: string | null;
  readonly Version: number;
  readonly LTime: number;
}

function eventsIn(machine: Machine): readonly { readonly key: Key; readonly event: Event }[] {
  const { items } = machine.range(
    rangeQuery(all.key, all.end, { revision: machine.revision, limit: 0, keysOnly: false }),
  );
  return items.map(({ key, value }) => ({ key, event: decodeJson<Event>(value) }));
}

function onFire(request: ConsulRequest): void {
  request.call.require(wholeCatalog(request, 'manage'));
  const { name, body } = request;
  if (name === '') throw refusal(400, 'Missing name');
  for (const filter of ['node', 'service', 'tag'])
    patternOf(request.text(filter), (why) => refusal(400, `Invalid ${filter} filter: ${why}`));
  const sent = {
    ID: randomUUID(),
    Name: name,
    Payload: body.length > 0 ? body.toString('base64') : null,
    NodeFilter: request.text('node'),
    ServiceFilter: request.text('service'),
    TagFilter: request.text('tag'),
    Version: 1,
  };
  transact(
    request.call,
    (txn) => {
      txn.unchanged(all);
      const events = eventsIn(txn.machine);
      const number = (events.at(-1)?.event.LTime ?? 0) + 1;
      for (const { key } of events.slice(0, Math.max(0, events.length + 1 - kept))) txn.delete(key);
      txn.put(`${eventRoot}${String(number).padStart(digits, '0')}` as Key, JSON.stringify({ ...sent, LTime: number }));
    },
    // When it was sent is not known yet, as Consul has it.
    () => request.reply({ ...sent, LTime: 0 }),
  );
}

function onList(request: ConsulRequest): void {
  request.call.require(wholeCatalog(request, 'read'));
  const wanted = request.text('name');
  const look: Look = (machine, found) => {
    const events = eventsIn(machine)
      .map(({ event }) => event)
      .filter((event) => (wanted === '' || event.Name === wanted) && isFor(event, request));
    const last = events.at(-1);
    found({ index: last ? hashOf(last.ID) : 1, isHash: true, body: JSON.stringify(events) });
  };
  answerWhenChanged(request, [all], look, `${request.question} ${request.machine.node}`);
}

/** Whether the machine that asks is among those that the event is for. */
function isFor({ NodeFilter, ServiceFilter, TagFilter }: Event, request: ConsulRequest): boolean {
  if (NodeFilter !== '' && !patternOf(NodeFilter).matcher(request.machine.node).find()) return false;
  if (ServiceFilter === '') return true;
  const [service, tag] = [patternOf(ServiceFilter), patternOf(TagFilter)];
  return ownServices(request).some(
    ({ key, agent: { name, tags = [] } }) =>
      request.call.rights.allows(instanceNeed('read', key)) &&
      service.matcher(name).find() &&
      (TagFilter === '' || tags.some((each) => tag.matcher(each).find())),
  );
}

/** Below 2^53, as clients compare it as a number. */
function hashOf(id: string): number {
  return 1 + createHash('sha256').update(id).digest().readUIntBE(0, 6);
}
