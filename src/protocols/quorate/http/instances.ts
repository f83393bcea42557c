import type { QuorateError } from '../../../base/errors.js';
import type { LeaseId } from '../../../base/ids.js';
import { asError } from '../../../core/machine/failure.js';
import { current, previous } from '../../../core/machine/kv/range-query.js';
import { instanceNotFound } from '../../../core/machine/registry/ownership.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { instanceFromVersion } from '../../../core/model/instance.js';
import { statusName, statusOfName } from '../../../core/model/instance-status.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { instanceKey } from '../../../core/model/registry-keys.js';
import { checkInstanceName } from '../../../core/model/validate.js';
import type { Call } from '../../../server/call/call.js';
import type { Calls } from '../../../server/call/calls.js';
import { type InTurns, readBack } from '../../../server/paging/walk.js';
import { PeerQuerier, type PeerResponses } from '../../../server/peer-query/peer-querier.js';
import type { Drain, InstanceDetails, InstanceEvent, ServiceName } from '../../../wire/http/services.js';
import { registryService } from '../../../wire/proto/gen/quorate.js';
import { awaitSubscribers, type DrainProgress, drain } from '../drain.js';
import { onDeregister, onSetStatus } from '../registry.js';
import { serviceSettings } from '../service.js';
import type { Catalog, SharedCatalog } from './catalog.js';
import { authorOf, leaseJson, readOf, written } from './fields.js';
import { lastEventOf, listedOf } from './instance-state.js';
import { json, native, type RouteHandlers } from './router.js';
import { checkJson, requireService } from './services.js';

type InstanceName = ServiceName & { readonly id: string };

const maxEvents = 20;
const drainWaitMs = 500;

export function instanceRoutes({ replica }: Calls, catalogs: SharedCatalog) {
  const probes = new PeerQuerier(replica, 'probes');
  return {
    'GET /services/{namespace}/{service}/instances/{id}': json((input, call) => {
      checkInstanceName(input);
      requireService(call, input);
      catalogs.read(call, input, (catalog) => replyWithDetails(call, input, catalog, probes));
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
      (input, call) => ({ ...input, status: statusOfName(input.status), operatorName: authorOf(input, call) }),
      (response) => ({ ...written(response), status: statusName(response.status) }),
    ),
    'POST /services/{namespace}/{service}/instances/{id}/drain': json((input, call) => {
      const request = {
        waitMs: 0,
        reason: '',
        requestId: '',
        ...input,
        lease: '',
        operatorName: authorOf(input, call),
      };
      drain(request, call, (progress) => drainOf(call.machine, input, progress));
    }),
    'GET /services/{namespace}/{service}/instances/{id}/drain': json((input, call) => {
      checkInstanceName(input);
      requireService(call, input);
      call.read(readOf(input), (machine) => {
        const stored = storedOf(machine, input);
        if (!stored) throw missing(input);
        const query = { namespace: input.namespace, service: input.service, revision: stored.modRevision };
        awaitSubscribers(call, query, drainWaitMs, (progress) => drainOf(call.machine, input, progress));
      });
    }),
  } satisfies Partial<RouteHandlers>;
}

function replyWithDetails(
  call: Call<InstanceDetails>,
  name: InstanceName,
  catalog: Catalog,
  probes: PeerQuerier<'probes'>,
): void {
  const { machine } = call;
  const service = catalog.service(name);
  const listed = service.instances.get(name.id);
  const instance = listed && service.describer()(listed, machine);
  const stored = storedOf(machine, name);
  if (!stored || !instance) throw missing(name);
  const { lease, checks: own } = instanceFromVersion(stored);
  const checks = own.length > 0 ? own : serviceSettings(machine, name.namespace, name.service).checks;
  const known = {
    revision: catalog.revision,
    summary: service.summary,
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
  const before = ({ key, modRevision }: KeyVersion, machine: StateMachine) => previous(machine, key, modRevision);
  readBack(call, newest, maxEvents, before, (versions) => {
    const events = versions.map(listedOf).map(lastEventOf);
    // Drop consecutive duplicate events. A write that changes only a field without a timestamp, such as the lease,
    // yields the same event as the version before it.
    done(events.filter(({ what, atMs }, at) => what !== events[at + 1]?.what || atMs !== events[at + 1]?.atMs));
  });
}

/** Returns the newest probe result. Two members may both run a check during a handover. */
function lastProbe({ answers }: PeerResponses<'probes'>, check: number): InstanceDetails['checks'][number]['last'] {
  const found = [...answers].flatMap(([member, probes]) => (probes[check] ? { ...probes[check], member } : []));
  return found.sort((a, b) => b.atMs - a.atMs)[0];
}

/** The drain does not count as done if the instance has been set back to UP in the meantime. */
function drainOf(machine: StateMachine, name: InstanceName, progress: DrainProgress): Drain {
  const stored = storedOf(machine, name);
  return { ...progress, done: progress.done && (!stored || listedOf(stored).status !== 'UP') };
}

function storedOf(machine: StateMachine, { namespace, service, id }: InstanceName): KeyVersion | undefined {
  return current(machine, instanceKey(namespace, service, id));
}

function missing({ namespace, service, id }: InstanceName): QuorateError {
  return asError(instanceNotFound({ namespace, service, instance: id }));
}
