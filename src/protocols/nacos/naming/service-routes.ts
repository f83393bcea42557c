/** The routes that create, read, change and delete a service. Hyperf calls them before it registers an instance. */
import { need } from '../../../core/model/grant.js';
import { shown } from '../../../core/model/validate.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { transact } from '../../../server/call/record-txn.js';
import type { HttpCall, HttpResponse } from '../../../server/http/http-call.js';
import { invalid, invalidWithCode } from '../errors.js';
import type { Route } from '../http-router.js';
import type { Parameters } from '../parameters.js';
import { json, result } from '../responses.js';
import { checkNoSelector } from './lists.js';
import { joinName, originalName, type ServiceRef } from './names.js';
import type { Naming } from './naming.js';
import { readMetadata } from './registration.js';
import { metadataIn, ok, serviceOf, toNumber } from './route-parameters.js';
import { findServiceRecord, type ServiceRecord, serviceKey, serviceRecordOf } from './service-record.js';
import { requireRegister } from './writes.js';

type Handler = Route<Naming>[2];

interface Details extends ServiceRecord {
  readonly namespaceId: string;
  readonly ref: ServiceRef;
  readonly clusters: readonly string[];
}

const ResultCode = { exists: 21_007, missing: 21_008, notEmpty: 21_009 } as const;
const selector = { type: 'none', contextType: 'NONE' };
const healthChecker = { type: 'TCP' };

export const serviceRoutes: readonly Route<Naming>[] = [
  ['POST', '/nacos/v1/ns/service', onCreate(ok.v1)],
  ['PUT', '/nacos/v1/ns/service', onUpdate(ok.v1)],
  ['DELETE', '/nacos/v1/ns/service', onDelete(ok.v1)],
  ['GET', '/nacos/v1/ns/service', onDetails(detailsInV1)],
  ['POST', '/nacos/v2/ns/service', onCreate(ok.wrapped)],
  ['PUT', '/nacos/v2/ns/service', onUpdate(ok.wrapped)],
  ['DELETE', '/nacos/v2/ns/service', onDelete(ok.wrapped)],
  ['GET', '/nacos/v2/ns/service', onDetails(detailsInV2)],
];

function onCreate(response: HttpResponse): Handler {
  return (parameters, call, naming) => {
    const service = serviceOf(parameters, naming);
    requireRegister(call, service);
    const record = recordIn(parameters, service);
    change(call, naming, service, response, (txn, known) => {
      if (known) throw invalidWithCode(ResultCode.exists, `the service ${shown(joinName(service))} already exists`);
      store(call, txn, service, record, 0);
    });
  };
}

function onUpdate(response: HttpResponse): Handler {
  return (parameters, call, naming) => {
    const service = serviceOf(parameters, naming);
    requireRegister(call, service);
    const record = recordIn(parameters, service);
    change(call, naming, service, response, (txn, known) => {
      if (!known) throw notFound(service);
      store(call, txn, service, { ...record, ephemeral: known.ephemeral }, known.protectThreshold);
    });
  };
}

function onDelete(response: HttpResponse): Handler {
  return (parameters, call, naming) => {
    const service = serviceOf(parameters, naming);
    requireManage(call, service);
    change(call, naming, service, response, (txn, known) => {
      if (!known) throw notFound(service);
      if (naming.directory.nameOf(service))
        throw invalidWithCode(
          ResultCode.notEmpty,
          `the service ${shown(joinName(service))} is not empty; deregister its instances first`,
        );
      txn.delete(serviceKey(service));
    });
  };
}

function onDetails(toResponse: (details: Details) => HttpResponse): Handler {
  return (parameters, call, naming) => {
    const ref = serviceOf(parameters, naming);
    call.require(need.service('read', ref.namespace, ref.service));
    naming.directory.feed.read(call, () => {
      const record = findServiceRecord(call.machine, ref) ?? impliedRecord(naming, ref);
      if (!record) throw notFound(ref);
      const namespaceId = parameters.get('namespaceId') ?? 'public';
      call.reply(toResponse({ ...record, namespaceId, ref, clusters: naming.directory.clustersOf(ref) }));
    });
  };
}

function change(
  call: HttpCall,
  naming: Naming,
  service: ServiceRef,
  response: HttpResponse,
  plan: (txn: RecordTxn, known: ServiceRecord | undefined) => void,
): void {
  const known = (txn: RecordTxn) => serviceRecordOf(txn.get(serviceKey(service))) ?? impliedRecord(naming, service);
  const write = () =>
    transact(
      call,
      (txn) => plan(txn, known(txn)),
      () => call.reply(response),
    );
  naming.directory.feed.read(call, write);
}

/** The threshold decides whether other programs' instances get traffic, so a registrant may not change it. */
function store(call: HttpCall, txn: RecordTxn, service: ServiceRef, record: ServiceRecord, threshold: number): void {
  if (record.protectThreshold !== threshold) requireManage(call, service);
  txn.put(serviceKey(service), JSON.stringify(record));
}

function requireManage(call: HttpCall, { namespace, service }: ServiceRef): void {
  call.require(need.service('manage', namespace, service));
}

/** A service also exists while it has instances. */
function impliedRecord({ directory }: Naming, service: ServiceRef): ServiceRecord | undefined {
  return (
    directory.nameOf(service) && { service: originalName(service), protectThreshold: 0, metadata: {}, ephemeral: true }
  );
}

function recordIn(parameters: Parameters, service: ServiceRef): ServiceRecord {
  checkNoSelector(parameters.get('selector') ?? '');
  const protectThreshold = toNumber(parameters.get('protectThreshold') ?? '0');
  if (!(protectThreshold >= 0 && protectThreshold <= 1))
    throw invalid('the parameter protectThreshold must be a number from 0 to 1');
  const metadata = readMetadata(metadataIn(parameters.get('metadata') ?? '{}'));
  return {
    service: originalName(service),
    protectThreshold,
    metadata,
    ephemeral: parameters.flag('ephemeral') ?? false,
  };
}

/** Hyperf looks for the words "not found", and only after the first character. */
function notFound(service: ServiceRef) {
  return invalidWithCode(ResultCode.missing, `service not found: ${shown(joinName(service))}`);
}

function detailsInV1({ namespaceId, ref, protectThreshold, metadata, clusters: names }: Details): HttpResponse {
  const clusters = names.map((name) => ({ name, healthChecker, metadata: {} }));
  return json({ namespaceId, groupName: ref.group, name: ref.name, protectThreshold, metadata, selector, clusters });
}

function detailsInV2({ namespaceId, ref, protectThreshold, metadata, ephemeral, clusters }: Details): HttpResponse {
  const clusterMap = Object.fromEntries(
    clusters.map((clusterName) => [clusterName, { clusterName, healthChecker, metadata: {}, hosts: null }]),
  );
  const names = { namespace: namespaceId, serviceName: ref.name, groupName: ref.group };
  return result({ ...names, clusterMap, metadata, protectThreshold, selector, ephemeral });
}
