/** Endpoints that describe the agent and the cluster. */

import { lineageHeaders } from '../../../base/lineage.js';
import { parseAddress } from '../../../base/settings/address.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { lostSince, nodeKey } from '../../../core/model/agent-record.js';
import { need } from '../../../core/model/grant.js';
import { ReadFilter } from '../../../core/model/read-filter.js';
import { goDuration } from '../../../foreign/consul/duration.js';
import { consulError } from '../../../foreign/consul/error.js';
import type { MemberInfo } from '../../../replica/types.js';
import { recordsIn } from '../catalog/index-records.js';
import { entireCatalog } from '../catalog/service-permissions.js';
import { nodeOfVersion } from '../catalog/views.js';
import type { ConsulRequest, Json } from '../http/request.js';
import { allNodes, idOfNode } from '../names.js';
import { filteredHeader } from '../queries/filtered.js';
import type { Endpoints, Handler } from '../router.js';

/** The Consul release whose behavior Quorate emulates. */
export const consulVersion = '1.16.2';
export const raftProtocol = '3';
const revision = 'quorate';
const serfStatus = { alive: 1, failed: 4 } as const;

/** Consul clients match on this text, so reads that probe for ACL support get it verbatim. */
const aclsDisabled = 'ACL support disabled';
const onAclWrite = rejectAcl(`${aclsDisabled}: use "quorate auth", "quorate user", "quorate role" and "quorate token"`);

export const infoEndpoints: Endpoints = {
  'agent/self': { GET: onSelf },
  'acl/': { GET: rejectAcl(aclsDisabled), PUT: onAclWrite, POST: onAclWrite, DELETE: onAclWrite },
  'agent/members': { GET: onMembers },
  'catalog/datacenters': { GET: publicHandler(({ settings }) => [settings.datacenter]) },
  'status/leader': { GET: onLeader },
  'status/peers': { GET: publicHandler(({ call }) => call.replica.members.map(({ peerAddress }) => peerAddress)) },
};

/**
 * Builds a handler that requires no permission. Consul needs no token for these endpoints either, and readiness probes
 * send none.
 */
function publicHandler(about: (request: ConsulRequest) => Json): Handler {
  return (request) => {
    request.call.require();
    request.reply(about(request));
  };
}

function rejectAcl(message: string): Handler {
  return ({ call }) => {
    call.require();
    // Flag anonymous callers in the error. Their list responses are filtered without notice, so `quorate import` needs
    // this flag to know that its results may be incomplete.
    const isAnonymous = call.caller.isAnonymous && !call.permissions.isAdmin;
    throw consulError(401, message, isAnonymous ? { anonymous: 'true' } : {});
  };
}

/** An agent sends this to an address that it has learned, to find out which cluster is there. */
function onLeader(request: ConsulRequest): void {
  request.call.require();
  request.reply(leaderOf(request), lineageHeaders(request.call.replica));
}

function leaderOf({ call }: ConsulRequest): string {
  const { leader } = call.replica.status();
  return call.replica.members.find(({ id }) => id === leader)?.peerAddress ?? '';
}

/**
 * Returns a member's Raft ID, which equals its node ID as in Consul. A member that has never started has no name, so
 * its peer address is used.
 */
export function serverId({ name, peerAddress }: Pick<MemberInfo, 'name' | 'peerAddress'>): string {
  return idOfNode(name || peerAddress);
}

/** An entry of `agent/members`. */
interface Agent {
  readonly name: string;
  readonly id: string;
  readonly address: string;
  readonly port: number;
  readonly role: 'consul' | 'node';
  readonly status: keyof typeof serfStatus;
}

function servers({ call: { replica } }: ConsulRequest): readonly Agent[] {
  return replica.members
    .filter(({ name }) => name !== '')
    .map((member) => ({
      name: member.name,
      id: serverId(member),
      address: parseAddress(member.clientAddress)?.host ?? '',
      port: parseAddress(member.peerAddress)?.port ?? 0,
      role: 'consul',
      status: replica.peerQueries.linkTo(member.id).lostAtMs === undefined ? 'alive' : 'failed',
    }));
}

/**
 * Describes the calling host as a Consul agent: a server agent if a cluster member has the same node name, and a client
 * agent if none does.
 */
function ownAgent(request: ConsulRequest): Agent {
  const { call, clientHost } = request;
  const all = servers(request);
  const server = all.find(({ name }) => name === clientHost.node);
  if (server) return server;
  const version = currentVersion(call.machine, nodeKey(clientHost.node));
  const node = version && nodeOfVersion(version);
  return {
    name: clientHost.node,
    id: node?.id || idOfNode(clientHost.node),
    address: node?.address || clientHost.address,
    port: all.find(({ name }) => name === call.replica.memberName)?.port ?? 0,
    role: 'node',
    status: 'alive',
  };
}

function agentJson({ name, id, address, port, role, status }: Agent, datacenter: string): Json {
  return {
    Name: name,
    Addr: address,
    Port: port,
    Tags: { role, dc: datacenter, id, build: `${consulVersion}:${revision}`, port: String(port), vsn: '2' },
    Status: serfStatus[status],
    ProtocolMin: 1,
    ProtocolMax: 5,
    ProtocolCur: 2,
    DelegateMin: 2,
    DelegateMax: 5,
    DelegateCur: 4,
  };
}

function onMembers(request: ConsulRequest): void {
  const { call, settings } = request;
  call.caller.requireOrFilter(need.status);
  const readable = new ReadFilter(call.permissions);
  const agents = readable.shows(need.status) ? agentsOf(request) : [];
  request.reply(
    agents.map((agent) => agentJson(agent, settings.datacenter)),
    filteredHeader(request, readable),
  );
}

function agentsOf(request: ConsulRequest): readonly Agent[] {
  const all = servers(request);
  if (request.text('wan') !== '')
    return all.map((server) => ({ ...server, name: `${server.name}.${request.settings.datacenter}` }));
  const own = ownAgent(request);
  const known = new Set([own.name, ...all.map(({ name }) => name)]);
  const others = hostAgents(request, own.port).filter(({ name }) => !known.has(name));
  return [...all, ...(own.role === 'node' ? [own] : []), ...others];
}

/** Returns the hosts that run `quorate agent`, if the caller may list all nodes. */
function hostAgents(request: ConsulRequest, port: number): readonly Agent[] {
  const { machine, permissions } = request.call;
  if (!permissions.allows(entireCatalog(request, 'read'))) return [];
  return recordsIn(machine, allNodes)
    .map(nodeOfVersion)
    .filter(({ agent }) => agent)
    .map((node) => {
      const status = lostSince(node) === undefined ? 'alive' : 'failed';
      return { name: node.name, id: node.id, address: node.address, port, role: 'node', status };
    });
}

function onSelf(request: ConsulRequest): void {
  request.call.require(need.status);
  const { datacenter } = request.settings;
  const minSessionTtlNs = 10_000_000_000;
  const own = ownAgent(request);
  const { node, hasAgent } = request.clientHost;
  const version = hasAgent ? currentVersion(request.call.machine, nodeKey(node)) : undefined;
  request.reply({
    Config: {
      Datacenter: datacenter,
      PrimaryDatacenter: datacenter,
      NodeName: own.name,
      NodeID: own.id,
      Revision: revision,
      Server: !hasAgent,
      Version: consulVersion,
      BuildDate: '1970-01-01T00:00:01Z',
      SessionTTLMin: minSessionTtlNs,
    },
    DebugConfig: { Datacenter: datacenter, NodeName: own.name, SessionTTLMin: minSessionTtlNs, ServerMode: !hasAgent },
    Member: agentJson(own, datacenter),
    Stats: statsOf(request),
    Meta: (version && nodeOfVersion(version).meta) ?? {},
  });
}

const raftStates = { leader: 'Leader', follower: 'Follower', candidate: 'Candidate', preCandidate: 'Candidate' };

/** Returns the sections that `consul info` prints, for this member. Every value is a string. */
function statsOf(request: ConsulRequest): Json {
  const { replica, version } = request.call;
  const status = replica.status();
  const configuration = replica.members.map(
    (member) =>
      `{Suffrage:${member.learner ? 'Nonvoter' : 'Voter'} ID:${serverId(member)} Address:${member.peerAddress}}`,
  );
  return {
    agent: { checks: '0' },
    build: { prerelease: '', revision, version: consulVersion, version_metadata: '' },
    consul: {
      acl: 'disabled',
      bootstrap: 'false',
      known_datacenters: '1',
      leader: String(status.role === 'leader'),
      leader_addr: leaderOf(request),
      server: 'true',
    },
    quorate: { member: replica.memberName, version },
    raft: {
      applied_index: String(status.appliedIndex),
      commit_index: String(status.commitIndex),
      fsm_pending: String(Math.max(0, status.commitIndex - status.appliedIndex)),
      last_contact: status.role === 'leader' ? '0' : goDuration(Math.round(status.leaderContactAgeMs)),
      last_log_index: String(status.lastIndex),
      latest_configuration: `[${configuration.join(' ')}]`,
      num_peers: String(replica.members.filter(({ id, learner }) => !learner && id !== replica.memberId).length),
      protocol_version: raftProtocol,
      state: raftStates[status.role],
      term: String(status.term),
    },
  };
}
