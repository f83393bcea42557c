/** Consul's user event endpoints. Only the most recent events are retained. */

import { createHash, randomUUID } from 'node:crypto';
import type { Key } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import { eventRoot } from '../../../core/model/consul-keys.js';
import { instancePermission } from '../../../core/model/instance-permission.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { consulError } from '../../../foreign/consul/error.js';
import { checkRecordSize } from '../../../foreign/consul/record-limits.js';
import { transact } from '../../../server/call/record-txn.js';
import { ownServices } from '../agent/agent-reads.js';
import { recordsIn } from '../catalog/index-records.js';
import { entireCatalog } from '../catalog/service-permissions.js';
import type { ConsulRequest } from '../http/request.js';
import { serveBlockingQuery } from '../queries/blocking.js';
import { filteredQuery } from '../queries/filtered.js';
import type { Endpoints } from '../router.js';
import { compileFilters, type EventPatterns, type EventRecord, eventNumber, parseEvent } from './event-record.js';

export const eventEndpoints: Endpoints = { 'event/fire/': { PUT: onFire }, 'event/list': { GET: onList } };

const maxEvents = 256;
const all = prefixRange(eventRoot as Key);
const digits = 16;

/** Caches parsed events, because compiling their filters is expensive. */
const parsed = new WeakMap<KeyVersion, ReturnType<typeof parseEvent>>();

function cachedEvent(version: KeyVersion): ReturnType<typeof parseEvent> {
  if (!parsed.has(version)) parsed.set(version, parseEvent(version));
  return parsed.get(version);
}

function onFire(request: ConsulRequest): void {
  request.call.require(entireCatalog(request, 'manage'));
  const { name, body } = request;
  if (name === '') throw consulError(400, 'Missing name');
  const sent: Omit<EventRecord, 'LTime'> = {
    ID: randomUUID(),
    Name: name,
    Payload: body.length > 0 ? body.toString('base64') : null,
    NodeFilter: request.text('node'),
    ServiceFilter: request.text('service'),
    TagFilter: request.text('tag'),
    Version: 1,
  };
  checkRecordSize('event', Buffer.byteLength(JSON.stringify(sent)), request.call.limits.consulRecordBytes);
  compileFilters(sent);
  transact(
    request.call,
    (txn) => {
      txn.unchanged(all);
      const events = recordsIn(txn.machine, all);
      const number = Math.max(0, ...events.map(eventNumber)) + 1;
      for (const { key } of events.slice(0, Math.max(0, events.length + 1 - maxEvents))) txn.delete(key);
      txn.put(
        `${eventRoot}${String(number).padStart(digits, '0')}` as Key,
        JSON.stringify({ ...sent, LTime: number } satisfies EventRecord),
      );
    },
    // As in Consul, the response to firing an event has no Lamport time yet.
    () => request.reply({ ...sent, LTime: 0 }),
  );
}

function onList(request: ConsulRequest): void {
  const wanted = request.text('name');
  const query = filteredQuery(request, entireCatalog(request, 'read'), { body: '[]' }, (machine, found) => {
    const events = recordsIn(machine, all)
      .flatMap((version) => cachedEvent(version) ?? [])
      .filter(({ event, patterns }) => (wanted === '' || event.Name === wanted) && matchesHost(patterns, request))
      .map(({ event }) => event);
    const last = events.at(-1);
    found({ index: last ? hashOf(last.ID) : 1, isHash: true, body: JSON.stringify(events) });
  });
  serveBlockingQuery(request, [all], query, `${request.queryKey} ${request.clientHost.node}`);
}

/** Whether the calling host matches the event's node, service and tag filters. */
function matchesHost({ node, service, tag }: EventPatterns, request: ConsulRequest): boolean {
  if (node && !node.matcher(request.clientHost.node).find()) return false;
  if (!service) return true;
  return ownServices(request).some(
    ({ key, agent: { name, tags = [] } }) =>
      request.call.permissions.allows(instancePermission('read', key)) &&
      service.matcher(name).find() &&
      (!tag || tags.some((each) => tag.matcher(each).find())),
  );
}

/** Derives the blocking index from an event ID. It stays below 2^53, because clients compare it as a number. */
function hashOf(id: string): number {
  return 1 + createHash('sha256').update(id).digest().readUIntBE(0, 6);
}
