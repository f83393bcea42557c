/** The endpoints that only `quorate agent` calls. See docs/internals/agent.md. */

import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { lineageHeaders } from '../../../base/lineage.js';
import { isNodeAddress } from '../../../base/settings/address.js';
import { errorMessage } from '../../../base/thrown.js';
import { wallNow } from '../../../base/wall-clock.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { isProbed, lostSince, nodeKey, nodeRecordOf } from '../../../core/model/agent-record.js';
import { need } from '../../../core/model/grant.js';
import { parseInstanceKey } from '../../../core/model/registry-keys.js';
import { checkNodeName } from '../../../core/model/validate.js';
import { statusOf } from '../../../foreign/consul/definitions.js';
import { consulError } from '../../../foreign/consul/error.js';
import { flag, listOf, struct, text, textMap, texts } from '../../../foreign/consul/json-body.js';
import { checkCheckCount } from '../../../foreign/consul/record-limits.js';
import { type RecordTxn, transact } from '../../../server/call/record-txn.js';
import type { KeepAliveBatcher } from '../../../server/grpc/keep-alive.js';
import { drainQuery } from '../../../server/registry/drain-query.js';
import { agentHeaders, agentPaths } from '../../../wire/agent.js';
import { indexedAgents } from '../catalog/index-records.js';
import { findCheck, nodeIn } from '../catalog/registrations.js';
import { type Report, storeResults } from '../checks/check-writes.js';
import type { ConsulRequest } from '../http/request.js';
import { unsupportedMessage } from '../http/unsupported-endpoints.js';
import { servicesOf, stoppedKey } from '../names.js';
import type { Endpoints } from '../router.js';
import {
  agentLeaseIn,
  endAgentLease,
  hashOfKey,
  joinedBeforeRestore,
  leaseHeldWith,
  startAgentLease,
  unknownAgent,
} from './agent-leases.js';
import { joinHost, withdrawHost } from './host-writes.js';

/** The member's DNS resolver. */
export interface AgentDns {
  start(): void;
  readonly isReady: boolean;
  readonly maxStaleMs: number | undefined;
  respond(query: Buffer, transport: 'udp' | 'tcp', from: string): Buffer | undefined | Promise<Buffer | undefined>;
}

export function hostEndpoints(renewals: KeepAliveBatcher, dns: AgentDns): Endpoints {
  return {
    [agentPaths.join]: { PUT: onJoin },
    [agentPaths.heartbeat]: { PUT: (request) => onHeartbeat(request, renewals, dns) },
    [agentPaths.leave]: { PUT: onLeave },
    'agent/leave': { PUT: authorizeLeave },
    [agentPaths.dns]: { PUT: (request) => onDnsQuery(request, dns) },
  };
}

/** Returns the node in the path, for which the caller must have a grant. */
function authorizedNode(request: ConsulRequest): string {
  const node = request.nameOf('node');
  try {
    checkNodeName(node);
  } catch (error) {
    throw consulError(400, errorMessage(error));
  }
  request.call.require(need.node(node));
  return node;
}

const joinBody = struct({ Key: text, Address: text, Meta: textMap, Services: texts, Checks: texts, Restarted: flag });
const minKeyLength = 32;

function onJoin(request: ConsulRequest): void {
  const { call } = request;
  const node = authorizedNode(request);
  const body = request.json(joinBody);
  const { Key: key = '', Address: address = '', Meta: meta, Services: services = [], Checks: checks = [] } = body;
  if (key.length < minKeyLength) throw consulError(400, `Key must have at least ${minKeyLength} characters`);
  if (!isNodeAddress(address)) throw consulError(400, 'Invalid node address');
  const sha256 = hashOfKey(key);
  call.readAt(undefined, () => {
    const plan = (txn: RecordTxn): void => {
      const holder = agentLeaseIn(txn, node);
      // Only a new process may replace a live agent, or two agents with one name would take turns forever.
      if (holder && holder.sha256 !== sha256 && !(body.Restarted && holder.address === address))
        throw consulError(409, `the node name "${node}" is in use by the agent at ${holder.address}`);
      const arrival = { hasRestarted: body.Restarted === true, hasStopped: txn.get(stoppedKey(node)) !== undefined };
      startAgentLease(txn, { node, address, sha256 });
      const host = { name: node, address, meta, agent: { services, checks } };
      joinHost(txn, host, arrival, wallNow(), call.limits.consulRecordBytes);
    };
    transact(call, plan, () => request.done());
  });
}

/** The agent that forwarded the request leaves if it succeeds. */
function authorizeLeave(request: ConsulRequest): void {
  const { call, clientHost } = request;
  call.require(...(clientHost.hasAgent ? [need.node(clientHost.node)] : []));
  if (!clientHost.hasAgent) throw consulError(404, unsupportedMessage('agent/leave') ?? '');
  call.readAt(undefined, () => request.done());
}

const leaveBody = struct({ Key: text, KeepLease: flag });

/**
 * Records that the agent stops on purpose. Unless it keeps its lease for a restart, its services are drained at once.
 * The leader removes them when the lease is gone (lost-hosts.ts).
 */
function onLeave(request: ConsulRequest): void {
  const { call } = request;
  const name = authorizedNode(request);
  const { Key: key = '', KeepLease } = request.json(leaveBody);
  const now = wallNow();
  const plan = (txn: RecordTxn): readonly Key[] => {
    const [node, holder] = [nodeIn(txn, name), agentLeaseIn(txn, name)];
    // A successor may have taken over the node.
    if (!node?.agent || (holder && holder.sha256 !== hashOfKey(key))) return [];
    if (!KeepLease) endAgentLease(txn, name);
    txn.put(stoppedKey(name), '');
    return KeepLease ? [] : withdrawHost(txn, name, now);
  };
  call.readAt(undefined, () => transact(call, plan, (withdrawn) => replyWhenDrained(request, withdrawn, now)));
}

/** Responds with the services whose consumers may still send requests when the wait ends. */
function replyWhenDrained(request: ConsulRequest, instances: readonly Key[], atMs: number): void {
  const { call } = request;
  const { machine, replica } = call;
  const deadline = call.waitAtMost(limits.agentLeaveMs);
  const names = instances.flatMap((key) => parseInstanceKey(key) ?? []);
  const services = new Map(names.map((name) => [`${name.namespace}/${name.service}`, { ...name, id: name.instance }]));
  const drains = [...services].map(
    ([service, name]) =>
      new Promise<string[]>((resolve) =>
        replica.awaitSubscribers(drainQuery(machine, name, machine.revision, atMs), deadline, (error) =>
          resolve(error || performance.now() >= deadline ? [service] : []),
        ),
      ),
  );
  call.after(Promise.all(drains), (undrained) => request.reply({ undrained: undrained.flat() }));
}

const heartbeatBody = struct({
  Key: text,
  /** The hash of the checks that the agent already has. */
  Hash: text,
  Results: listOf(struct({ ID: text, Status: text, Output: text }), checkCheckCount),
});

/** Renews the lease, stores check results, and responds with the checks that the agent must run. */
function onHeartbeat(request: ConsulRequest, renewals: KeepAliveBatcher, dns: AgentDns): void {
  const { call } = request;
  const node = authorizedNode(request);
  const { Key: key = '', Hash: hash, Results = [] } = request.json(heartbeatBody);
  const results = new Map<string, Report>(
    Results.map(({ ID = '', Status = '', Output = '' }) => [
      ID,
      { status: statusOf(Status, 'check status'), output: Output },
    ]),
  );
  const held = leaseHeldWith(call.machine, node, key);
  const version = currentVersion(call.machine, nodeKey(node));
  // If a catalog write has failed `serfHealth`, joining again restores it.
  if (!held || !version || lostSince(nodeRecordOf(version)) !== undefined) throw unknownAgent();
  if (joinedBeforeRestore(call.machine, node)) throw unknownAgent();
  dns.start();
  call.caller.usage.isKeepAlive = true;
  const reply = () => replyWithChecks(request, node, hash);
  call.after(renewals.renew(held.lease, call.caller.principal), (isRenewed) => {
    // The renewal also fails if the grant has just been revoked.
    call.caller.check();
    if (!isRenewed) throw unknownAgent();
    if (results.size === 0) reply();
    else transact(call, (txn) => storeAgentResults(txn, node, results), reply);
  });
}

function storeAgentResults(txn: RecordTxn, node: string, results: ReadonlyMap<string, Report>): void {
  for (const [id, result] of results) {
    const owned = findCheck(txn, node, id);
    if (owned && isProbed(owned.check)) storeResults(txn, owned, new Map([[id, result]]), wallNow());
  }
}

function replyWithChecks(request: ConsulRequest, node: string, knownHash: string | undefined): void {
  const { machine, balancer } = request.call;
  const version = currentVersion(machine, nodeKey(node));
  const owners = [
    version && nodeRecordOf(version),
    ...indexedAgents(machine, servicesOf(node)).map(([, each]) => each),
  ];
  const checks = owners.flatMap((owner) => owner?.checks?.filter(isProbed) ?? []);
  const hash = createHash('sha256').update(JSON.stringify(checks)).digest('hex');
  const members = balancer.servingMembers.map(({ clientAddress }) => clientAddress).filter((address) => address !== '');
  request.replyText(
    JSON.stringify({ leaseMs: limits.agentLeaseMs, members, hash, checks: hash === knownHash ? undefined : checks }),
    lineageHeaders(request.call.replica),
  );
}

const dnsWaitMs = 1_000;
const dnsPollMs = 20;

/**
 * The agent's key admits the query, which then has the permissions of the `dns` role, like any other. An agent that
 * cannot join for lack of a quorum names its node instead, and needs the grant that joining needs.
 */
function onDnsQuery(request: ConsulRequest, dns: AgentDns, end = performance.now() + dnsWaitMs): void {
  const { call, clientHost, body } = request;
  const node = request.text('node');
  call.require(...(node === '' ? [] : [need.node(node)]));
  if (!clientHost.hasAgent && node === '') throw consulError(403, 'Permission denied');
  dns.start();
  if (!dns.isReady && performance.now() < end) {
    call.after(sleep(dnsPollMs), () => onDnsQuery(request, dns, end));
    return;
  }
  const reply = (response: Buffer | undefined): void => {
    const { staleMs } = call.freshness;
    const headers = {
      'content-type': 'application/dns-message',
      ...lineageHeaders(call.replica),
      ...(staleMs > 0 && { [agentHeaders.staleMs]: String(staleMs) }),
      ...(dns.maxStaleMs && { [agentHeaders.maxStaleMs]: String(dns.maxStaleMs) }),
    };
    call.reply({ status: 200, headers, body: response ?? '' });
  };
  const response = dns.respond(body, request.has('tcp') ? 'tcp' : 'udp', call.caller.origin.address);
  if (response instanceof Promise) call.after(response, reply);
  else reply(response);
}
