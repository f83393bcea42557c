/** Agent endpoints that register, update and remove the calling host's services and checks. */

import { wallNow } from '../../../base/wall-clock.js';
import type { CheckRecord } from '../../../core/model/agent-record.js';
import { nodeMaintenance } from '../../../core/model/agent-record.js';
import { instancePermission } from '../../../core/model/instance-permission.js';
import { parseInstanceKey } from '../../../core/model/registry-keys.js';
import {
  checkBody,
  checksOfService,
  scriptsDisabled,
  serviceBody,
  serviceDefinition,
  standaloneCheck,
  statusOf,
} from '../../../foreign/consul/definitions.js';
import { consulError } from '../../../foreign/consul/error.js';
import { struct, text } from '../../../foreign/consul/json-body.js';
import { type RecordTxn, transact } from '../../../server/call/record-txn.js';
import { keepTagsParameter } from '../../../wire/agent.js';
import { ensureNode, findRegistration, type Registration, registrationOf } from '../catalog/registrations.js';
import {
  ServicePermissions,
  serviceNamed,
  someService,
  toChangeNode,
  toChangeSomeCheck,
} from '../catalog/service-permissions.js';
import { deregisterService, registerService } from '../catalog/service-writes.js';
import { addChecks, removeCheck, setChecks, withLastResults } from '../checks/check-writes.js';
import { ownCheckToChange, type ReportedChecks } from '../checks/checks.js';
import type { ConsulRequest } from '../http/request.js';
import { isCopiedService } from '../import/import-markers.js';
import { takeOverOwnNode, takeOverService } from '../import/import-takeover.js';
import type { Endpoints } from '../router.js';
import { isInMaintenance, maintenanceOperator } from './maintenance.js';

export function agentEndpoints(reported: ReportedChecks): Endpoints {
  const report = (status: 'passing' | 'warning' | 'critical') => (request: ConsulRequest) =>
    reported.report(request, request.name, { status, output: request.text('note') });
  return {
    'agent/service/register': { PUT: onRegister },
    'agent/service/deregister/': { PUT: onDeregister },
    'agent/service/maintenance/': { PUT: onServiceMaintenance },
    'agent/maintenance': { PUT: onNodeMaintenance },
    'agent/check/register': { PUT: onCheckRegister },
    'agent/check/deregister/': { PUT: onCheckDeregister },
    'agent/check/pass/': { PUT: report('passing') },
    'agent/check/warn/': { PUT: report('warning') },
    'agent/check/fail/': { PUT: report('critical') },
    'agent/check/update/': { PUT: (request) => onUpdate(request, reported) },
  };
}

const updateBody = struct({ Status: text, Output: text });

function onUpdate(request: ConsulRequest, reported: ReportedChecks): void {
  const { Status = '', Output = '' } = request.json(updateBody);
  reported.report(request, request.name, { status: statusOf(Status, 'check status'), output: Output });
}

function onRegister(request: ConsulRequest): void {
  const { call, clientHost } = request;
  const body = request.json(serviceBody);
  const now = wallNow();
  const definition = serviceDefinition(clientHost.node, body);
  const checks = checksOfService(definition.agent, body, now);
  requireAgentForScripts(request, checks);
  const replacesChecks = request.has('replace-existing-checks');
  const keepsTags = request.has(keepTagsParameter) && definition.agent.enableTagOverride;
  call.require(serviceNamed(request, 'register', definition.agent.name));
  transact(
    call,
    (txn) => {
      const permissions = new ServicePermissions(request, txn);
      permissions.register(definition, checks);
      takeOverOwnNode(txn, request.clientHost.node);
      takeOverService(request, txn, definition, clientHost.address);
      const known = keepsTags ? registrationOf(txn, clientHost.node, definition.agent.id) : undefined;
      const agent = known ? { ...definition.agent, tags: known.json.agent.tags } : definition.agent;
      registerService(txn, { ...definition, agent }, withLastResults(txn, clientHost.node, checks), {
        namespace: request.namespace,
        address: permissions.ownAddress(),
        replacesChecks,
        now,
        maxBytes: call.limits.consulRecordBytes,
      });
    },
    () => request.done(),
  );
}

function requireAgentForScripts({ clientHost }: ConsulRequest, checks: readonly CheckRecord[]): void {
  if (!clientHost.hasAgent && checks.some(({ definition }) => definition?.script)) throw scriptsDisabled();
}

/** Returns the calling host's service with the requested ID. Services with the same ID on other hosts are ignored. */
function serviceIn(txn: RecordTxn, request: ConsulRequest): Registration {
  const { name: id, clientHost } = request;
  const own = findRegistration(txn, clientHost.node, id);
  if (own && !isCopiedService(txn.machine, clientHost.node, id)) return own;
  throw consulError(404, `Unknown service ID "${id}". Ensure that the service ID is passed, not the service name.`);
}

function onDeregister(request: ConsulRequest): void {
  const { call } = request;
  call.caller.requireAtLeast(someService('register'));
  transact(
    call,
    (txn) => {
      const registration = serviceIn(txn, request);
      new ServicePermissions(request, txn).remove(registration);
      deregisterService(txn, registration);
    },
    () => request.done(),
  );
}

/** Implements service maintenance mode as a status override, so that it is visible through every protocol. */
function onServiceMaintenance(request: ConsulRequest): void {
  const enable = enableIn(request);
  const { call } = request;
  call.caller.requireAtLeast(someService('manage'));
  transact(
    call,
    (txn) => {
      const { key } = serviceIn(txn, request);
      call.require(instancePermission('manage', key));
      return { key, isEnabled: isInMaintenance(txn, key) };
    },
    ({ key, isEnabled }) => {
      // As in Consul, enabling maintenance again keeps the original reason.
      if (enable && isEnabled) return request.done();
      const { namespace = '', service = '', instance = '' } = parseInstanceKey(key) ?? {};
      const override = {
        status: enable ? 'DOWN' : 'UP',
        reason: request.text('reason') || (enable ? 'Maintenance mode is enabled for this service' : ''),
        operatorName: maintenanceOperator,
        atMs: wallNow(),
      };
      call.executeOrFail({ kind: 'setStatus', namespace, service, instance, ...override }, '', 'setStatus', () =>
        request.done(),
      );
    },
  );
}

function enableIn(request: ConsulRequest): boolean {
  if (!request.has('enable')) throw consulError(400, 'Missing value for enable');
  const value = request.text('enable');
  if (!/^(?:1|t|true|0|f|false)$/i.test(value)) throw consulError(400, 'Invalid value for enable: not a boolean');
  return /^(?:1|t)/i.test(value);
}

function onNodeMaintenance(request: ConsulRequest): void {
  request.call.require(toChangeNode(request, request.clientHost.node));
  const enable = enableIn(request);
  const { clientHost } = request;
  const now = wallNow();
  const reason = request.text('reason') || 'Maintenance mode is enabled for this node';
  transact(
    request.call,
    (txn) => {
      takeOverOwnNode(txn, request.clientHost.node);
      const node = ensureNode(txn, { name: clientHost.node, address: clientHost.address });
      const others = (node.checks ?? []).filter(({ id }) => id !== nodeMaintenance);
      if (enable && others.length < (node.checks ?? []).length) return;
      const own = { id: nodeMaintenance, name: 'Node Maintenance Mode', status: 'critical', notes: reason } as const;
      const checks = enable ? [...others, { ...own, changedAtMs: now }] : others;
      setChecks(txn, { node: node.name, nodeRecord: node }, checks, now);
    },
    () => request.done(),
  );
}

function onCheckRegister(request: ConsulRequest): void {
  const { call, clientHost } = request;
  const body = request.json(checkBody);
  const { ServiceID: serviceId = '' } = body;
  const now = wallNow();
  const given = standaloneCheck(body, now);
  requireAgentForScripts(request, [given]);
  call.caller.requireAtLeast(toChangeSomeCheck(request));
  transact(
    call,
    (txn) => {
      const { node } = clientHost;
      takeOverOwnNode(txn, request.clientHost.node);
      const registration = serviceId === '' ? undefined : registrationOf(txn, node, serviceId);
      if (serviceId !== '' && (!registration || isCopiedService(txn.machine, node, serviceId)))
        throw consulError(404, `ServiceID "${serviceId}" does not exist`);
      new ServicePermissions(request, txn).addChecks(node, registration, [given]);
      const owner = registration
        ? { node, registration }
        : { node, nodeRecord: ensureNode(txn, { name: node, address: clientHost.address }) };
      addChecks(txn, owner, withLastResults(txn, node, [given]), now, call.limits.consulRecordBytes);
    },
    () => request.done(),
  );
}

function onCheckDeregister(request: ConsulRequest): void {
  request.call.caller.requireAtLeast(toChangeSomeCheck(request));
  transact(
    request.call,
    (txn) => removeCheck(txn, ownCheckToChange(request, txn, request.name), wallNow()),
    () => request.done(),
  );
}
