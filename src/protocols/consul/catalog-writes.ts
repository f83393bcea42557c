/** The catalogue as somebody writes it who is no agent: it is taken as it is said, and nobody looks after it. */

import type * as z from 'zod';
import type { CheckRecord, NodeRecord } from '../../model/agent-record.js';
import { type RecordTxn, transact } from '../../server/record-txn.js';
import { findPlaceOn, removeCheck } from './checks.js';
import { checkFields, lastOfEachId, serviceDefinition, serviceFields, statusOf } from './definitions.js';
import { flag, listOf, struct, text, textMap } from './json-body.js';
import { checkKey } from './names.js';
import { checkCheckCount } from './record-limits.js';
import { refusal } from './refusal.js';
import {
  findRegistration,
  nodeIn,
  putChecks,
  putNode,
  registerService,
  registrationOf,
  registrationsOf,
  removeNodeRecord,
  removeService,
} from './registrations.js';
import type { ConsulRequest } from './request.js';
import type { Endpoints } from './router.js';
import { ServiceRights, someService, toChangeNodes } from './service-rights.js';
import { requireEnd } from './session-rights.js';
import { endSessionsOn, newLease, sessionsOn } from './sessions.js';

export const catalogWriteEndpoints: Endpoints = {
  'catalog/register': { PUT: onRegister },
  'catalog/deregister': { PUT: onDeregister },
};

const uuid = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;
const catalogCheck = struct({ ...checkFields, Node: text, Output: text });
const registerBody = struct({
  Datacenter: text,
  ID: text,
  Node: text,
  Address: text,
  NodeMeta: textMap,
  TaggedAddresses: textMap,
  SkipNodeUpdate: flag,
  Service: struct({ ...serviceFields, Service: text }),
  Check: catalogCheck,
  Checks: listOf(catalogCheck, checkCheckCount),
});
const deregisterBody = struct({ Datacenter: text, Node: text, ServiceID: text, CheckID: text });

type CatalogCheck = z.output<typeof catalogCheck>;
type RegisterBody = z.output<typeof registerBody>;

function onRegister(request: ConsulRequest): void {
  request.call.requireAtLeast(someService('register'));
  const body = request.json(registerBody);
  const maxBytes = request.call.maxRecordBytes;
  const { Node: name = '', Address: address = '', Service: service, Check: one, Checks: more = [] } = body;
  request.mustBeHere(body.Datacenter);
  if (body.ID && !uuid.test(body.ID)) throw refusal(500, `Bad node ID: ${body.ID} is no UUID`);
  if (name === '' || (address === '' && !body.SkipNodeUpdate)) throw refusal(500, 'Must provide node and address');
  const now = Date.now();
  const checks = [...(one ? [one] : []), ...more];
  transact(
    request.call,
    (txn) => {
      const rights = new ServiceRights(request, txn);
      const node = writeNode(request, txn, body, name, address, now);
      const ofNode = checks.filter(({ ServiceID }) => !ServiceID && !service);
      const ofService = checks.filter((check) => !ofNode.includes(check));
      if (ofNode.length > 0) {
        rights.addChecks(
          name,
          undefined,
          ofNode.map((check) => recordOf(check, now)),
        );
        putNode(txn, { ...node, checks: merged(node.checks, ofNode, now) }, now, maxBytes);
      }
      for (const check of ofNode) txn.put(checkKey(name, idOf(check)), '');
      if (service) {
        const definition = serviceDefinition(name, {
          ...service,
          Name: service.Service ?? service.Name ?? '',
          // The Go client sends zeros for weights that are not set.
          Weights: service.Weights?.Passing === 0 && !service.Weights.Warning ? undefined : service.Weights,
        });
        const own = merged([], ofService, now);
        const options = { replacesChecks: false, takesStatus: true, now, maxBytes, ttlLease: noLease } as const;
        rights.register(definition, own);
        registerService(txn, request.namespace, node.address, definition, own, options);
        return;
      }
      for (const check of ofService) {
        const registration = registrationOf(txn, name, check.ServiceID ?? '');
        if (!registration) throw refusal(500, `Unknown service ID '${check.ServiceID}' for check ID '${idOf(check)}'`);
        rights.addChecks(name, registration, [recordOf(check, now)]);
        putChecks(txn, registration, merged(registration.json.agent.checks, [check], now), now, maxBytes);
        txn.put(checkKey(name, idOf(check)), registration.key);
      }
    },
    () => request.reply(true),
  );
}

function noLease(): never {
  throw refusal(500, 'checks of the catalogue have no TTL');
}

/** What is said of a node takes the place of what was known of it, but for its checks. */
function writeNode(
  { call }: ConsulRequest,
  txn: RecordTxn,
  body: RegisterBody,
  name: string,
  address: string,
  now: number,
): NodeRecord {
  const known = nodeIn(txn, name);
  if (known && body.SkipNodeUpdate) return known;
  const { checks } = known ?? {};
  const node: NodeRecord = {
    name,
    address,
    // An agent of its own keeps looking after its node.
    ...((!known || known.external) && { external: true }),
    ...(body.ID && { id: body.ID }),
    ...(body.NodeMeta && { meta: body.NodeMeta }),
    ...(body.TaggedAddresses && { taggedAddresses: body.TaggedAddresses }),
    ...(checks && { checks }),
  };
  if (JSON.stringify(node) === JSON.stringify(known)) return node;
  call.require(toChangeNodes);
  putNode(txn, node, now, call.maxRecordBytes);
  return node;
}

function idOf({ CheckID, ID, Name = '' }: CatalogCheck): string {
  return CheckID || ID || Name;
}

function recordOf(check: CatalogCheck, now: number): CheckRecord {
  const { Name, Notes: notes, Output: output, Status } = check;
  const id = idOf(check);
  return {
    id,
    name: Name || id,
    status: Status ? statusOf(Status, 'check status') : 'critical',
    ...(notes && { notes }),
    ...(output && { output }),
    changedAtMs: now,
  };
}

function merged(known: readonly CheckRecord[] = [], given: readonly CatalogCheck[], now: number): CheckRecord[] {
  const records = lastOfEachId(given.map((check) => recordOf(check, now)));
  return [...known.filter(({ id }) => !records.some((record) => record.id === id)), ...records];
}

function onDeregister(request: ConsulRequest): void {
  const body = request.json(deregisterBody);
  const { Node: node = '', ServiceID: serviceId = '', CheckID: checkId = '' } = body;
  request.mustBeHere(body.Datacenter);
  if (node === '') throw refusal(500, 'Must provide node');
  const now = Date.now();
  const { call } = request;
  call.requireAtLeast(someService('register'));
  transact(
    call,
    (txn) => {
      const rights = new ServiceRights(request, txn);
      const gone: string[] = [];
      const remove = (registration: ReturnType<typeof registrationOf>): void => {
        if (!registration) return;
        rights.remove(registration);
        gone.push(...(registration.json.agent.checks ?? []).map(({ id }) => id));
        removeService(txn, registration);
      };
      if (serviceId !== '') remove(findRegistration(txn, node, serviceId));
      else if (checkId !== '') {
        const place = findPlaceOn(txn, node, checkId);
        if (!place) return;
        rights.changeCheck(node, checkId);
        removeCheck(txn, place, now);
        gone.push(checkId);
      } else {
        call.require(toChangeNodes);
        for (const session of sessionsOn(txn.machine, node)) requireEnd(call, session);
        for (const registration of registrationsOf(txn, node)) remove(registration);
        removeNodeRecord(txn, node, now);
        endSessionsOn(txn, node, 'all', (ms) => newLease(call, ms));
        return;
      }
      endSessionsOn(txn, node, gone, (ms) => newLease(call, ms));
    },
    () => request.reply(true),
  );
}
