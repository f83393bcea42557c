/** Agent endpoints that read the services and checks registered from the calling host. */

import { current } from '../../instances/range-query.js';
import { nodeKey } from '../../model/agent-record.js';
import { instanceNeed } from '../../model/instance-need.js';
import { ReadFilter } from '../../model/read-filter.js';
import { filterIn } from './filter.js';
import { filteredHeader } from './filtered.js';
import { indexedInstance, recordsIn } from './index-records.js';
import { servicesOf } from './names.js';
import { refusal } from './refusal.js';
import type { ConsulRequest } from './request.js';
import type { Endpoints } from './router.js';
import { someService, wholeCatalog } from './service-rights.js';
import { agentServiceJson, checkJson, nodeOfVersion, type ServiceView, serviceOf } from './views.js';

export const agentReadEndpoints: Endpoints = {
  'agent/services': { GET: onServices },
  'agent/service/': { GET: onService },
  'agent/checks': { GET: onChecks },
};

/** Services that the agent of the calling machine has registered. */
export function ownServices({ call, machine }: ConsulRequest): readonly ServiceView[] {
  return recordsIn(call.machine, servicesOf(machine.node)).flatMap((index) => {
    const version = indexedInstance(call.machine, index);
    return version ? [serviceOf(version)] : [];
  });
}

function readableServices(request: ConsulRequest, readable: ReadFilter): readonly ServiceView[] {
  return ownServices(request).filter(({ key }) => readable.shows(instanceNeed('read', key)));
}

function onServices(request: ConsulRequest): void {
  request.call.require(someService('read'));
  const { datacenter } = request.settings;
  const filter = filterIn(request);
  request.call.readAt(undefined, () => {
    const readable = new ReadFilter(request.call.rights);
    const services = readableServices(request, readable).map((view) => agentServiceJson(view, datacenter));
    request.reply(
      Object.fromEntries(services.filter((item) => filter(() => item)).map((item) => [String(item.ID), item])),
      filteredHeader(request, readable),
    );
  });
}

function onService(request: ConsulRequest): void {
  request.call.requireAtLeast(someService('read'));
  const { datacenter } = request.settings;
  request.call.readAt(undefined, () => {
    const view = ownServices(request).find(({ agent }) => agent.id === request.name);
    if (!view) throw refusal(404, `unknown service ID: ${request.name}`);
    request.call.require(instanceNeed('read', view.key));
    request.reply({
      ...agentServiceJson(view, datacenter),
      ContentHash: view.modifyIndex.toString(16).padStart(16, '0'),
    });
  });
}

function onChecks(request: ConsulRequest): void {
  request.call.require(someService('read'));
  const filter = filterIn(request);
  request.call.readAt(undefined, (state) => {
    const version = current(state, nodeKey(request.machine.node));
    const ofNode = version ? nodeOfVersion(version).checks.filter(({ id }) => id !== 'serfHealth') : [];
    const readable = new ReadFilter(request.call.rights);
    const services = readableServices(request, readable);
    const shown = ofNode.filter(() => services.length > 0 || readable.shows(wholeCatalog(request, 'read')));
    const checks = [...shown, ...services.flatMap((service) => service.checks)].map((check) =>
      // An agent does not know the indexes of the catalogue.
      checkJson({ ...check, createIndex: 0, modifyIndex: 0 }),
    );
    request.reply(
      Object.fromEntries(checks.filter((item) => filter(() => item)).map((item) => [String(item.CheckID), item])),
      filteredHeader(request, readable),
    );
  });
}
