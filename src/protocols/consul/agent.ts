/** Agent endpoints that register, update and remove the calling host's services and checks. */

import { type LeaseId, NO_LEASE } from '../../base/ids.js';
import { instanceNeed } from '../../model/instance-need.js';
import { parseInstanceKey } from '../../model/registry-keys.js';
import { type RecordTxn, transact } from '../../server/record-txn.js';
import { deregisterService, placeOf, type ReportedChecks, removeCheck } from './checks.js';
import { checkBody, checkRecord, checksOfService, serviceBody, serviceDefinition, statusOf } from './definitions.js';
import { onlyWithId } from './index-records.js';
import { struct, text } from './json-body.js';
import { allServices, checkKey, ttlKey } from './names.js';
import { refusal } from './refusal.js';
import {
  ensureNode,
  findRegistration,
  putChecks,
  putNode,
  type Registration,
  registerService,
  registrationOf,
} from './registrations.js';
import type { ConsulRequest } from './request.js';
import type { Endpoints } from './router.js';
import { ServiceRights, serviceNamed, someService, toChangeNodes } from './service-rights.js';
import { endSessionsOn, newLease } from './sessions.js';
import { nodeMaintenance } from './views.js';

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
  const { call, machine } = request;
  const body = request.json(serviceBody);
  const now = Date.now();
  const definition = serviceDefinition(machine.node, body);
  const checks = checksOfService(definition.agent, body, now);
  const replacesChecks = request.has('replace-existing-checks');
  call.require(serviceNamed(request, 'register', definition.agent.name));
  const leases = new Map<string, LeaseId>();
  transact(
    call,
    (txn) => {
      const rights = new ServiceRights(request, txn);
      rights.register(definition, checks);
      registerService(txn, request.namespace, rights.ownAddress(), definition, checks, {
        replacesChecks,
        now,
        maxBytes: call.maxRecordBytes,
        ttlLease({ id, definition: check }) {
          const lease = leases.get(id) ?? newLease(call, check?.ttlMs ?? 0);
          leases.set(id, lease);
          return lease;
        },
      });
    },
    () => request.done(),
  );
}

/** That of the calling machine, else the only one of this id. */
function serviceIn(txn: RecordTxn, request: ConsulRequest): Registration {
  const { name: id, machine } = request;
  const own = findRegistration(txn, machine.node, id);
  if (own) return own;
  const only = onlyWithId(txn.machine, allServices, id, (node) => registrationOf(txn, node, id));
  if (only) return only;
  throw refusal(404, `Unknown service ID "${id}". Ensure that the service ID is passed, not the service name.`);
}

function onDeregister(request: ConsulRequest): void {
  const { call } = request;
  call.requireAtLeast(someService('register'));
  transact(
    call,
    (txn) => {
      const registration = serviceIn(txn, request);
      new ServiceRights(request, txn).remove(registration);
      deregisterService(txn, registration, (ms) => newLease(call, ms));
    },
    () => request.done(),
  );
}

/** An operator's word, whatever way it comes by: other protocols see the same. */
function onServiceMaintenance(request: ConsulRequest): void {
  const enable = enableIn(request);
  const { call } = request;
  call.requireAtLeast(someService('manage'));
  transact(
    call,
    (txn) => {
      const { key } = serviceIn(txn, request);
      call.require(instanceNeed('manage', key));
      return key;
    },
    (key) => {
      const { namespace = '', service = '', instance = '' } = parseInstanceKey(key) ?? {};
      const word = {
        status: enable ? 'DOWN' : 'UP',
        reason: request.text('reason') || (enable ? 'Maintenance mode is enabled for this service' : ''),
        operatorName: 'consul',
        atMs: Date.now(),
      };
      call.apply({ kind: 'setStatus', namespace, service, instance, ...word }, '', 'setStatus', () => request.done());
    },
  );
}

function enableIn(request: ConsulRequest): boolean {
  if (!request.has('enable')) throw refusal(400, 'Missing value for enable');
  const value = request.text('enable');
  if (!/^(?:1|t|true|0|f|false)$/i.test(value)) throw refusal(400, 'Invalid value for enable: not a boolean');
  return /^(?:1|t)/i.test(value);
}

function onNodeMaintenance(request: ConsulRequest): void {
  request.call.require(toChangeNodes);
  const enable = enableIn(request);
  const { machine } = request;
  const now = Date.now();
  const reason = request.text('reason') || 'Maintenance mode is enabled for this node';
  transact(
    request.call,
    (txn) => {
      const node = ensureNode(txn, { name: machine.node, address: machine.address });
      const others = (node.checks ?? []).filter(({ id }) => id !== nodeMaintenance);
      const own = { id: nodeMaintenance, name: 'Node Maintenance Mode', status: 'critical', notes: reason } as const;
      putNode(txn, { ...node, checks: enable ? [...others, { ...own, changedAtMs: now }] : others }, now);
    },
    () => request.done(),
  );
}

function onCheckRegister(request: ConsulRequest): void {
  const { call, machine } = request;
  const body = request.json(checkBody);
  const { Name: name = '', ServiceID: serviceId = '' } = body;
  if (name === '') throw refusal(400, 'Missing check name');
  const now = Date.now();
  const given = checkRecord(body.ID || body.CheckID || name, name, body, now);
  let lease: LeaseId = NO_LEASE;
  call.requireAtLeast(someService('register'));
  transact(
    call,
    (txn) => {
      const { node } = machine;
      const registration = serviceId === '' ? undefined : registrationOf(txn, node, serviceId);
      if (serviceId !== '' && !registration) throw refusal(404, `ServiceID "${serviceId}" does not exist`);
      new ServiceRights(request, txn).addChecks(node, registration, [given]);
      const record = registration ? undefined : ensureNode(txn, { name: node, address: machine.address });
      const before = registration?.json.agent.checks ?? record?.checks ?? [];
      const known = before.find(({ id, problem }) => id === given.id && problem === undefined);
      const check = known ? { ...given, status: known.status, changedAtMs: known.changedAtMs } : given;
      const checks = [...before.filter(({ id }) => id !== given.id), check];
      if (registration) putChecks(txn, registration, checks, now, call.maxRecordBytes);
      else if (record) putNode(txn, { ...record, checks }, now, call.maxRecordBytes);
      txn.put(checkKey(node, check.id), registration?.key ?? '');
      const ttlMs = check.definition?.ttlMs;
      if (ttlMs === undefined || check.status === 'critical') return;
      if (lease === NO_LEASE) lease = newLease(call, ttlMs);
      txn.put(ttlKey(node, check.id), '', lease);
    },
    () => request.done(),
  );
}

function onCheckDeregister(request: ConsulRequest): void {
  request.call.requireAtLeast(someService('register'));
  const { name: id, machine } = request;
  const now = Date.now();
  transact(
    request.call,
    (txn) => {
      const place = placeOf(txn, machine.node, id);
      if (!place)
        throw refusal(404, `Unknown check ID "${id}". Ensure that the check ID is passed, not the check name.`);
      new ServiceRights(request, txn).changeCheck(place.node, id);
      removeCheck(txn, place, now);
      endSessionsOn(txn, place.node, [id], (ms) => newLease(request.call, ms));
    },
    () => request.done(),
  );
}
