/** `quorate.v1.RegistryService`. */

import { QuorateError } from '../../base/errors.js';
import { NO_LEASE } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { need } from '../../core/model/grant.js';
import { checkInstance, checkOrigin, instanceJson } from '../../core/model/instance.js';
import { checkStatus } from '../../core/model/instance-status.js';
import { checkProtocolFields, protocolFieldsJson } from '../../core/model/protocol-fields.js';
import { instanceKey } from '../../core/model/registry-keys.js';
import { sanitizeName } from '../../core/model/sanitize-name.js';
import {
  checkInstanceName,
  checkLabel,
  checkLease,
  checkRequestId,
  checkTtl,
  invalidField,
} from '../../core/model/validate.js';
import type { Replica } from '../../replica/types.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import { KeepAliveBatcher, KeepAliveStream } from '../../server/grpc/keep-alive.js';
import { PeerQuerier } from '../../server/peer-query/peer-querier.js';
import type { CheckRunner } from '../../server/registry/check-change.js';
import { instanceCommands } from '../../server/registry/registrar.js';
import type { ServiceIndex } from '../../server/registry/service-index.js';
import { readInstance } from '../../server/registry/stored-instance.js';
import {
  type DeregisterRequest,
  type DeregisterResponseIn,
  type Instance,
  type RegisterRequest,
  type RegisterResponseIn,
  type ResponseHeaderIn,
  registryService,
  type SetStatusRequest,
  type SetStatusResponseIn,
  type SetWeightRequest,
  type SetWeightResponseIn,
} from '../../wire/proto/gen/quorate.js';
import { onAcknowledge, onDrain } from './drain.js';
import { nativeKeepAlive } from './keep-alive-messages.js';
import { onListInstances, onListServices } from './registry-list.js';
import { onGetService, onPutService, onTryChecks } from './service.js';
import { checkSetter } from './status-setter.js';
import { onListSubscribers } from './subscriber-list.js';
import { watchRegistry } from './watch-registry.js';

export function serveRegistry(table: Handlers, replica: Replica, index: ServiceIndex, checks?: CheckRunner): void {
  const batcher = new KeepAliveBatcher(replica);
  table.unary(registryService.register, onRegister);
  table.unary(registryService.deregister, onDeregister);
  table.unary(registryService.setStatus, onSetStatus);
  table.unary(registryService.setWeight, onSetWeight);
  table.unary(registryService.drain, onDrain);
  table.unary(registryService.acknowledge, onAcknowledge);
  table.unary(registryService.putService, (request, call) => onPutService(request, call, checks));
  table.unary(registryService.tryChecks, (request, call) => onTryChecks(request, call, checks));
  table.unary(registryService.getService, (request, call) => onGetService(request, call, index));
  table.unary(registryService.listServices, onListServices);
  table.unary(registryService.listInstances, onListInstances);
  const subscribers = new PeerQuerier(replica, 'subscribers');
  table.unary(registryService.listSubscribers, (request, call) => onListSubscribers(request, call, subscribers));
  table.bidi(registryService.keepAlive, (call) => {
    call.require(need.lease);
    return new KeepAliveStream(nativeKeepAlive(call), batcher, call);
  });
  table.serverStream(registryService.watch, watchRegistry);
}

export function onRegister(request: RegisterRequest, call: UnaryCall<RegisterResponseIn>): void {
  const { instance, requestId } = request;
  if (!instance) throw new QuorateError('INVALID_FIELD', 'instance is missing', { field: 'instance' });
  checkInstance(instance);
  if (instance.origin) checkOrigin(instance.origin);
  checkRequestId(requestId);
  const lease = request.lease === '' ? NO_LEASE : checkLease(request.lease);
  if (lease === NO_LEASE) checkTtl(request.ttlMs);
  const json = instanceJson(instance, Date.now(), {
    protocolFields: copiedFields(instance, call),
    shared: request.shared || undefined,
  });
  call.executeAndReply(
    instanceCommands.register(instance, json, lease, request.ttlMs),
    requestId,
    'register',
    (result, header) => ({ header, lease: result.lease, ttlMs: result.ttlMs }),
  );
}

/** Returns the stored form of a copy's protocol fields. Anyone else only repeats them from an instance that it has read. */
function copiedFields(instance: Instance, call: UnaryCall<RegisterResponseIn>): object | undefined {
  const { namespace, service, origin, protocolFields: fields } = instance;
  if (!origin || !fields) return undefined;
  checkProtocolFields(fields, service);
  const mayUse = (vip: string) => call.permissions.allows(need.service('register', namespace, sanitizeName(vip)));
  return protocolFieldsJson({ ...fields, authorizedVips: fields.authorizedVips.filter(mayUse) });
}

export function onDeregister(request: DeregisterRequest, call: UnaryCall<DeregisterResponseIn>): void {
  const { requestId } = request;
  checkInstanceName(request);
  checkRequestId(requestId);
  const lease = request.lease === '' ? NO_LEASE : checkLease(request.lease);
  call.executeAndReply(instanceCommands.deregister(request, lease), requestId, 'deregister', onlyHeader);
}

export function onSetStatus(request: SetStatusRequest, call: UnaryCall<SetStatusResponseIn>): void {
  const { namespace, service, id, reason, requestId } = request;
  checkInstanceName(request);
  checkRequestId(requestId);
  const status = checkStatus(request.status);
  checkLabel(reason, 'reason');
  const command = instanceCommands.setStatus(request, status, reason, checkSetter(request));
  call.executeAndReply(command, requestId, 'setStatus', (_result, header, machine) => {
    const version = currentVersion(machine, instanceKey(namespace, service, id));
    return { header, status: version && readInstance(version).status };
  });
}

export function onSetWeight(request: SetWeightRequest, call: UnaryCall<SetWeightResponseIn>): void {
  const { namespace, service, weight, operatorName, reason, requestId } = request;
  checkInstanceName(request);
  checkRequestId(requestId);
  checkLabel(operatorName, 'operator_name');
  checkLabel(reason, 'reason');
  if (weight !== undefined && (weight < 1 || weight > limits.maxWeight))
    throw invalidField('weight', `must be 1 to ${limits.maxWeight}; to stop all traffic, drain the instance`);
  call.require(need.service('manage', namespace, service));
  const command = instanceCommands.setWeight(
    request,
    weight,
    call.caller.userName ?? operatorName,
    reason || undefined,
  );
  call.executeAndReply(command, requestId, 'ok', onlyHeader);
}

function onlyHeader(_result: object, header: ResponseHeaderIn): { header: ResponseHeaderIn } {
  return { header };
}
