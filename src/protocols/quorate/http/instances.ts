import type { AllFields } from '../../../base/all-fields.js';
import type { LeaseId } from '../../../base/ids.js';
import type { AssignedField } from '../../../base/registry/assigned-field.js';
import { currentVersion, previousVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { statusName, statusOfName } from '../../../core/model/instance-status.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { instanceKey } from '../../../core/model/registry-keys.js';
import { checkInstanceName, checkLease, invalidField } from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import type { Call } from '../../../server/call/call.js';
import type { Calls } from '../../../server/call/calls.js';
import { KeepAliveBatcher } from '../../../server/grpc/keep-alive.js';
import { type InTurns, readBack } from '../../../server/paging/walk.js';
import { PeerQuerier, type PeerResponses } from '../../../server/peer-query/peer-querier.js';
import { drainQuery } from '../../../server/registry/drain-query.js';
import { readRow } from '../../../server/registry/instance-row.js';
import { type InstanceName, notRegistered, renewInstance } from '../../../server/registry/registrar.js';
import type { ServiceIndex } from '../../../server/registry/service-index.js';
import { readInstance } from '../../../server/registry/stored-instance.js';
import type { Drain, InstanceDetails, InstanceEvent } from '../../../wire/http/services.js';
import { type Instance as InstanceMessage, registryService } from '../../../wire/proto/gen/quorate.js';
import { awaitSubscribers, type DrainProgress, drain } from '../drain.js';
import { onDeregister, onRegister, onSetStatus, onSetWeight } from '../registry.js';
import { serviceSettings } from '../service.js';
import { authorOf, freshnessOf, leaseJson, readOf, written } from './fields.js';
import { lastEventOf } from './instance-state.js';
import { describerOf, summarize } from './listed-service.js';
import { json, native, type RouteHandlers } from './router.js';
import { checkJson, checkMessage, requireService } from './services.js';

const defaultTtlMs = 10_000;
const maxEvents = 20;
const drainWaitMs = 500;

export function instanceRoutes({ replica, log }: Calls, index: ServiceIndex) {
  const probes = new PeerQuerier(replica, 'probes');
  const batcher = new KeepAliveBatcher(replica);
  let hasWarnedAboutWeight = false;
  return {
    'GET /services/{namespace}/{service}/instances/{id}': json((input, call) => {
      checkInstanceName(input);
      requireService(call, input);
      index.read(call, freshnessOf(input), () => replyWithDetails(call, input, index, probes));
    }),
    'PUT /services/{namespace}/{service}/instances/{id}': native(
      registryService.register,
      onRegister,
      ({ lease, ttlMs, shared = true, requestId, ...fields }) => {
        if (lease !== undefined && ttlMs !== undefined)
          throw invalidField('ttlMs', 'must not be set together with lease, which keeps its TTL');
        if (fields.weight === 0 && !hasWarnedAboutWeight) {
          hasWarnedAboutWeight = true;
          log.warn(
            { service: `${fields.namespace}/${fields.service}`.slice(0, 257) },
            "a registration has the weight 0, which selects the default of 100; to stop an instance's traffic, drain it",
          );
        }
        const { namespace, service, id, address, port, ports, weight, zone, version, metadata } = fields;
        const instance = {
          namespace,
          service,
          id,
          address,
          port,
          ports,
          weight,
          zone,
          version,
          metadata,
          status: statusOfName(fields.status),
          checks: fields.checks?.map(checkMessage),
        } satisfies AllFields<InstanceMessage, AssignedField | 'origin' | 'protocolFields'>;
        return { instance, lease, ttlMs: ttlMs ?? defaultTtlMs, shared, requestId };
      },
      (response) => ({ ...written(response), lease: response.lease, ttlMs: response.ttlMs }),
    ),
    'POST /services/{namespace}/{service}/instances/{id}/renew': json((input, call) => {
      checkInstanceName(input);
      renewInstance(call, batcher, input, checkLease(input.lease));
    }),
    'DELETE /services/{namespace}/{service}/instances/{id}': native(
      registryService.deregister,
      onDeregister,
      (input) => input,
      written,
    ),
    'PUT /services/{namespace}/{service}/instances/{id}/status': native(
      registryService.setStatus,
      onSetStatus,
      (input, call) => ({ ...input, status: statusOfName(input.status), ...setterOf(input, call) }),
      (response) => ({ ...written(response), status: statusName(response.status) }),
    ),
    'PUT /services/{namespace}/{service}/instances/{id}/weight': native(
      registryService.setWeight,
      onSetWeight,
      (input, call) => ({ ...input, operatorName: authorOf(input, call) }),
      written,
    ),
    'DELETE /services/{namespace}/{service}/instances/{id}/weight': native(
      registryService.setWeight,
      onSetWeight,
      (input, call) => ({ ...input, operatorName: authorOf(input, call) }),
      written,
    ),
    'POST /services/{namespace}/{service}/instances/{id}/drain': json((input, call) => {
      const request = {
        waitMs: 0,
        reason: '',
        requestId: '',
        force: false,
        ...input,
        ...setterOf(input, call),
      };
      drain(request, call, (progress) => drainOf(call.machine, input, progress));
    }),
    'GET /services/{namespace}/{service}/instances/{id}/drain': json((input, call) => {
      checkInstanceName(input);
      requireService(call, input);
      call.read(readOf(input), (machine) => {
        const stored = storedOf(machine, input);
        if (!stored) throw notRegistered(input);
        const query = drainQuery(machine, input, stored.modRevision);
        awaitSubscribers(call, query, drainWaitMs, (progress) => drainOf(call.machine, input, progress));
      });
    }),
  } satisfies Partial<RouteHandlers>;
}

function replyWithDetails(
  call: Call<InstanceDetails>,
  name: InstanceName,
  index: ServiceIndex,
  probes: PeerQuerier<'probes'>,
): void {
  const { machine } = call;
  const service = index.service(name);
  const listed = service.instances.get(instanceKey(name.namespace, name.service, name.id));
  const instance = listed && describerOf(service)(listed, machine);
  const stored = storedOf(machine, name);
  if (!stored || !instance) throw notRegistered(name);
  const { lease, checks: own } = readInstance(stored);
  const checks = own.length > 0 ? own : serviceSettings(machine, name.namespace, name.service).checks;
  const known = {
    revision: index.revision,
    summary: service.view(summarize),
    instance,
    lease: leaseJson(machine, lease as LeaseId),
  };
  readHistory(call, stored, (history) => {
    if (checks.length === 0) return call.reply({ ...known, history, checks: [] });
    call.after(probes.queryAll(stored.key), (responses) =>
      call.reply({
        ...known,
        history,
        checks: checks.map((check, at) => ({ ...checkJson(check), last: lastProbe(responses, at) })),
      }),
    );
  });
}

function readHistory(call: InTurns, newest: KeyVersion, done: (history: InstanceEvent[]) => void): void {
  const before = ({ key, modRevision }: KeyVersion, machine: StateMachine) =>
    previousVersion(machine, key, modRevision);
  readBack(call, newest, maxEvents, before, (versions) => {
    const events = versions.map(readRow).map(lastEventOf);
    // Drop consecutive duplicate events. A write that changes only a field without a timestamp, such as the lease,
    // yields the same event as the version before it.
    done(events.filter(({ what, atMs }, at) => what !== events[at + 1]?.what || atMs !== events[at + 1]?.atMs));
  });
}

/** Returns the newest probe result. Two members may both run a check during a handover. */
function lastProbe({ responses }: PeerResponses<'probes'>, check: number): InstanceDetails['checks'][number]['last'] {
  const found = [...responses].flatMap(([member, probes]) => (probes[check] ? { ...probes[check], member } : []));
  return found.sort((a, b) => b.atMs - a.atMs)[0];
}

/** The drain does not count as done if the instance has been set back to UP in the meantime. */
function drainOf(machine: StateMachine, name: InstanceName & { lease?: string }, progress: DrainProgress): Drain {
  const stored = storedOf(machine, name);
  // Another worker keeps a shared instance in service.
  if (name.lease !== undefined && stored?.lease !== name.lease) return progress;
  return stored && readRow(stored).status === 'UP' ? { ...progress, done: false, ended: true } : progress;
}

function storedOf(machine: StateMachine, { namespace, service, id }: InstanceName): KeyVersion | undefined {
  return currentVersion(machine, instanceKey(namespace, service, id));
}

/** A request with a lease comes from the instance itself. Any other is an operator's override. */
function setterOf(input: { readonly lease?: string; readonly author?: string }, call: Access) {
  if (input.lease === undefined) return { lease: '', operatorName: authorOf(input, call) };
  if (input.author !== undefined) throw invalidField('author', 'must not be set together with lease');
  return { lease: input.lease, operatorName: '' };
}
