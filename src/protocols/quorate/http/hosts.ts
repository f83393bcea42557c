/** Hosts are not stored. They are the addresses of the instances that the caller may read, joined with Consul's nodes. */

import { StepMeter, type Steps } from '../../../base/async/steps.js';
import { formatAddress, withoutBrackets } from '../../../base/settings/address.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { lostSince, type NodeRecord, nodeRecordOf, nodeRoot } from '../../../core/model/agent-record.js';
import { need } from '../../../core/model/grant.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import type { Call } from '../../../server/call/call.js';
import { keysBelow, readEach, walkKeys } from '../../../server/paging/walk.js';
import { cachedPer } from '../../../server/registry/derived-cache.js';
import type { IndexedService } from '../../../server/registry/indexed-service.js';
import type { InstanceRow } from '../../../server/registry/instance-row.js';
import type { ServiceIndex } from '../../../server/registry/service-index.js';
import type { Host, HostedInstance } from '../../../wire/http/hosts.js';
import type { InstanceState } from '../../../wire/http/services.js';
import { freshnessOf } from './fields.js';
import { describerOf, TrafficSelection, visibleServices } from './listed-service.js';
import { json, type RouteHandlers } from './router.js';

const maxRows = 500;
const maxLabels = 10;
const unhealthy: readonly InstanceState[] = ['failing', 'suspect', 'down'];

interface HostEntry {
  readonly address: string;
  readonly row: InstanceRow;
  readonly state: InstanceState;
}

interface Residents {
  readonly instances: HostEntry[];
  readonly nodes: NodeRecord[];
}

/** A host with just enough to sort it. Only those that are listed get described. */
interface Ranked extends Pick<Host, 'address' | 'needsAttention'> {
  readonly residents: Residents;
}

export function hostRoutes(index: ServiceIndex) {
  function readHosts<Res>(
    call: Call<Res>,
    input: Parameters<typeof freshnessOf>[0],
    isWanted: (address: string) => boolean,
    done: (hosts: ReadonlyMap<string, Residents>, revision: number) => void,
  ): void {
    call.require(need.some(need.services('read')));
    index.read(call, freshnessOf(input), () => {
      const { revision } = index;
      readNodes(call, (nodes) => {
        const showsIdleNodes = call.permissions.allows(need.services('read'));
        const steps = byAddress(visibleServices(index, call.permissions), nodes, showsIdleNodes, isWanted);
        call.inSteps(steps, (hosts) => done(hosts, revision));
      });
    });
  }

  return {
    'GET /hosts': json((input, call) =>
      readHosts(
        call,
        input,
        () => true,
        (hosts, revision) =>
          call.inSteps(firstHosts(hosts, input.q ?? ''), (found) => call.reply({ revision, ...found })),
      ),
    ),
    'GET /host': json((input, call) => {
      const address = canonical(input.address);
      readHosts(
        call,
        input,
        (each) => each === address,
        (hosts, revision) => {
          const residents = hosts.get(address) ?? { instances: [], nodes: [] };
          const shown = residents.instances.toSorted(unhealthyFirst).slice(0, maxRows);
          shown.sort((a, b) => unhealthyFirst(a, b) || (pathOf(a) < pathOf(b) ? -1 : 1));
          const describe = ({ row }: HostEntry): HostedInstance | undefined => {
            const service = index.service(row);
            const instance = service.view(describerOf)(row, call.machine);
            return instance && { ...service.name, ...instance };
          };
          readEach(call, shown, describe, (instances) =>
            call.reply({ revision, host: hostOf(address, residents), instances }),
          );
        },
      );
    }),
  } satisfies Partial<RouteHandlers>;
}

const nodeOf = cachedPer(
  (version: KeyVersion) => nodeRecordOf(version),
  (_record, { value }) => 4 * value.length,
);

function readNodes<Res>(call: Call<Res>, done: (nodes: NodeRecord[]) => void): void {
  const nodes: NodeRecord[] = [];
  walkKeys(
    call,
    keysBelow(nodeRoot),
    (key, machine) => {
      const version = currentVersion(machine, key);
      if (version) nodes.push(nodeOf(version));
      return true;
    },
    () => done(nodes),
  );
}

/** @param showsIdleNodes includes the nodes at whose address the caller sees no instance */
function* byAddress(
  services: readonly IndexedService[],
  nodes: readonly NodeRecord[],
  showsIdleNodes: boolean,
  isWanted: (address: string) => boolean,
): Steps<Map<string, Residents>> {
  const hosts = new Map<string, Residents>();
  const at = (address: string): Residents => {
    const residents = hosts.get(address) ?? { instances: [], nodes: [] };
    if (address !== '') hosts.set(address, residents);
    return residents;
  };
  const meter = new StepMeter();
  for (const service of services)
    for (const entry of service.view(hostEntriesOf)) {
      if (isWanted(entry.address)) at(entry.address).instances.push(entry);
      if (meter.add(0)) yield;
    }
  for (const node of nodes) {
    const address = canonical(node.address);
    if (isWanted(address) && (showsIdleNodes || hosts.has(address))) at(address).nodes.push(node);
    if (meter.add(0)) yield;
  }
  return hosts;
}

function hostEntriesOf(service: IndexedService): HostEntry[] {
  const selection = new TrafficSelection(service);
  return [...service.instances.values()].map((row) => ({
    address: canonical(row.address),
    row,
    state: selection.of(row).state,
  }));
}

function canonical(address: string): string {
  return withoutBrackets(address).toLowerCase();
}

/** Counts the matching hosts and keeps the first of them, without ever sorting all of them at once. */
function* firstHosts(all: ReadonlyMap<string, Residents>, query: string) {
  const words = [...new Set(query.toLowerCase().split(/\s+/).filter(Boolean))];
  const first = (hosts: Ranked[]) => hosts.sort(byAttentionAndAddress).slice(0, maxRows);
  const meter = new StepMeter();
  let hosts: Ranked[] = [];
  let [count, attentionCount] = [0, 0];
  for (const [address, residents] of all) {
    const text = words.length > 0 ? searchText(address, residents) : '';
    if (meter.add(text.length * words.length)) yield;
    if (!words.every((word) => text.includes(word))) continue;
    const host = { address, residents, needsAttention: needsAttention(residents) };
    count++;
    if (host.needsAttention) attentionCount++;
    if (hosts.push(host) === 2 * maxRows) hosts = first(hosts);
  }
  return { hosts: first(hosts).map(({ address, residents }) => hostOf(address, residents)), count, attentionCount };
}

function byAttentionAndAddress(a: Ranked, b: Ranked): number {
  // Comparing lengths first puts 10.0.0.9 before 10.0.0.10.
  const byLength = a.address.length - b.address.length;
  return Number(b.needsAttention) - Number(a.needsAttention) || byLength || (a.address < b.address ? -1 : 1);
}

function searchText(address: string, { instances, nodes }: Residents): string {
  const labels = new Set(instances.map(({ row }) => `${row.namespace}/${row.service} ${row.zone}`));
  const endpoints = new Set(instances.map(({ row: { port } }) => formatAddress({ host: address, port })));
  return [address, ...endpoints, ...nodes.map(({ name }) => name), ...labels].join(' ').toLowerCase();
}

function isUnhealthy({ state }: HostEntry): boolean {
  return unhealthy.includes(state);
}

function unhealthyFirst(a: HostEntry, b: HostEntry): number {
  return Number(isUnhealthy(b)) - Number(isUnhealthy(a));
}

function pathOf({ row }: HostEntry): string {
  return `${row.namespace}/${row.service}/${row.id}`;
}

function needsAttention({ instances, nodes }: Residents): boolean {
  return instances.some(isUnhealthy) || nodes.some((node) => lostSince(node) !== undefined);
}

function hostOf(address: string, { instances, nodes }: Residents): Host {
  const states: Host['states'] = {};
  for (const { state } of instances) states[state] = (states[state] ?? 0) + 1;
  const services = [...new Set(instances.map(({ row }) => `${row.namespace}/${row.service}`))];
  const lostFirst = nodes
    .map((node) => ({ name: node.name, hasAgent: node.agent !== undefined, lostSinceMs: lostSince(node) }))
    .sort((a, b) => (b.lostSinceMs ?? 0) - (a.lostSinceMs ?? 0));
  return {
    address,
    nodes: lostFirst.slice(0, maxLabels),
    instances: instances.length,
    states,
    services: services.slice(0, maxLabels),
    serviceCount: services.length,
    zones: [...new Set(instances.map(({ row }) => row.zone))].filter(Boolean).sort().slice(0, maxLabels),
    needsAttention: needsAttention({ instances, nodes }),
  };
}
