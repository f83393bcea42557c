/** Agent endpoints that read the services and checks registered from the calling host. */

import { createHash } from 'node:crypto';
import type { Key } from '../../../base/ids.js';
import { isObject } from '../../../base/json/json-object.js';
import { prefixRange } from '../../../base/ranges.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { nodeKey } from '../../../core/model/agent-record.js';
import { instancePermission } from '../../../core/model/instance-permission.js';
import { ReadFilter } from '../../../core/model/read-filter.js';
import { REGISTRY_ROOT } from '../../../core/model/registry-keys.js';
import { consulError } from '../../../foreign/consul/error.js';
import { indexedInstance, recordsIn } from '../catalog/index-records.js';
import { entireCatalog, someService } from '../catalog/service-permissions.js';
import { agentServiceJson, checkJson, nodeOfVersion, type ServiceView, serviceOf } from '../catalog/views.js';
import type { ConsulRequest, Json } from '../http/request.js';
import { isCopiedNode, isCopiedService } from '../import/import-markers.js';
import { serviceKey, servicesOf } from '../names.js';
import { type Query, serveHashBlockingQuery } from '../queries/blocking.js';
import { filterIn } from '../queries/filter.js';
import { filteredHeader } from '../queries/filtered.js';
import type { ChangeFilter } from '../queries/shared-watches.js';
import type { Endpoints } from '../router.js';

export const agentReadEndpoints: Endpoints = {
  'agent/services': { GET: onServices },
  'agent/service/': { GET: onService },
  'agent/checks': { GET: onChecks },
};

/** Returns the services that the calling host has registered through the agent API. */
export function ownServices({ call, clientHost }: ConsulRequest): readonly ServiceView[] {
  return recordsIn(call.machine, servicesOf(clientHost.node)).flatMap((index) => {
    const version = indexedInstance(call.machine, index);
    const view = version && serviceOf(version);
    return view && !isCopiedService(call.machine, clientHost.node, view.agent.id) ? [view] : [];
  });
}

function readableServices(request: ConsulRequest, readable: ReadFilter): readonly ServiceView[] {
  if (!readable.shows(someService('read'))) return [];
  return ownServices(request).filter(({ key }) => readable.shows(instancePermission('read', key)));
}

function onServices(request: ConsulRequest): void {
  request.call.caller.requireOrFilter(someService('read'));
  const { datacenter } = request.settings;
  const filter = filterIn(request);
  request.call.readAt(undefined, () => {
    const readable = new ReadFilter(request.call.permissions);
    const services = readableServices(request, readable).map((view) => agentServiceJson(view, datacenter));
    request.reply(
      Object.fromEntries(services.filter((item) => filter(() => item)).map((item) => [String(item.ID), item])),
      filteredHeader(request, readable),
    );
  });
}

/** A service can be registered again under another name or namespace, which moves its instance. */
const allInstances = prefixRange(REGISTRY_ROOT as Key);

function onService(request: ConsulRequest): void {
  const { call, name: id, clientHost: host } = request;
  call.caller.requireAtLeast(someService('read'));
  const indexKey = serviceKey(host.node, id);
  let authorized: Key | undefined;
  const query: Query = (machine, found) => {
    const index = currentVersion(machine, indexKey);
    const version = index && indexedInstance(machine, index);
    const view = version && serviceOf(version);
    if (view?.agent.id !== id || isCopiedService(machine, host.node, id))
      throw consulError(404, `unknown service ID: ${id}`);
    // Require the permission only once per instance: the request remembers it and rechecks it before every read.
    if (view.key !== authorized) call.require(instancePermission('read', view.key));
    authorized = view.key;
    const service = agentServiceJson(view, request.settings.datacenter);
    const contentHash = hashOf(service);
    const body = JSON.stringify({ ...service, ContentHash: contentHash });
    found({ index: view.modifyIndex, contentHash, body, dependsOn: changesTo(indexKey, view.key) });
  };
  serveHashBlockingQuery(
    request,
    [{ key: indexKey, end: undefined }, allInstances],
    query,
    `${request.queryKey} ${host.node}`,
  );
}

function changesTo(...keys: readonly Key[]): ChangeFilter {
  return ({ key }) => keys.includes(key);
}

/** Hashes a service definition, regardless of the key order in maps such as Meta. */
function hashOf(definition: Json): string {
  const sorted = (_key: string, value: unknown): unknown =>
    isObject(value) ? Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)) : value;
  return createHash('sha256').update(JSON.stringify(definition, sorted)).digest('hex').slice(0, 16);
}

function onChecks(request: ConsulRequest): void {
  request.call.caller.requireOrFilter(someService('read'));
  const filter = filterIn(request);
  request.call.readAt(undefined, (state) => {
    const version = currentVersion(state, nodeKey(request.clientHost.node));
    const nodeChecks =
      version && !isCopiedNode(state, request.clientHost.node)
        ? nodeOfVersion(version).checks.filter(({ id }) => id !== 'serfHealth')
        : [];
    const readable = new ReadFilter(request.call.permissions);
    const services = readableServices(request, readable);
    const shown = nodeChecks.filter(() => services.length > 0 || readable.shows(entireCatalog(request, 'read')));
    const checks = [...shown, ...services.flatMap((service) => service.checks)].map((check) =>
      // Agent endpoints report no catalog indexes, as in Consul.
      checkJson({ ...check, createIndex: 0, modifyIndex: 0 }),
    );
    request.reply(
      Object.fromEntries(checks.filter((item) => filter(() => item)).map((item) => [String(item.CheckID), item])),
      filteredHeader(request, readable),
    );
  });
}
