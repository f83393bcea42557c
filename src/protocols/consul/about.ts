/** What clients ask to learn whom they talk to. */

import { need } from '../../model/grant.js';
import { idOfNode } from './names.js';
import { membersOf } from './reading.js';
import { refusal } from './refusal.js';
import type { ConsulRequest, Json } from './request.js';
import type { Endpoints, Handler } from './router.js';

/** The release of Consul whose behaviour is followed. */
const version = '1.16.2';
const revision = 'quorate';

export const aboutEndpoints: Endpoints = {
  'agent/self': { GET: onSelf },
  'acl/': { GET: onAcl, PUT: onAcl, DELETE: onAcl },
  'agent/members': { GET: telling(serverList) },
  'catalog/datacenters': { GET: telling(({ settings }) => [settings.datacenter]) },
  'status/leader': { GET: onLeader },
  'status/peers': {
    GET: telling(({ call }) => call.replica.members.map(({ peerAddress }) => peerAddress)),
  },
};

function telling(about: (request: ConsulRequest) => Json): Handler {
  return (request) => {
    request.call.require(need.status);
    request.reply(about(request));
  };
}

/** For everybody, as in Consul: readiness probes ask without a token. */
function onLeader(request: ConsulRequest): void {
  request.call.require();
  request.reply(leaderOf(request));
}

/** Users and tokens are not managed here: clients know this answer. */
function onAcl({ call }: ConsulRequest): void {
  call.require();
  throw refusal(401, 'ACL support disabled');
}

function leaderOf({ call }: ConsulRequest): string {
  const { leader } = call.replica.status();
  return call.replica.members.find(({ id }) => id === leader)?.peerAddress ?? '';
}

function serverList(request: ConsulRequest): Json[] {
  return membersOf(request).map(({ node, service }) => ({
    Name: node.name,
    Addr: node.address,
    Port: service.port,
    Tags: {
      role: 'consul',
      dc: request.settings.datacenter,
      build: `${version}:${revision}`,
      port: String(service.port),
    },
    Status: 1,
    ProtocolMin: 1,
    ProtocolMax: 5,
    ProtocolCur: 2,
    DelegateMin: 2,
    DelegateMax: 5,
    DelegateCur: 4,
  }));
}

function onSelf(request: ConsulRequest): void {
  const { settings, machine, call } = request;
  call.require(need.status);
  const { datacenter } = settings;
  const leastSession = 10_000_000_000;
  const [self] = serverList(request).filter((_, at) => call.replica.members[at]?.id === call.replica.memberId);
  request.reply({
    Config: {
      Datacenter: datacenter,
      PrimaryDatacenter: datacenter,
      NodeName: machine.node,
      NodeID: idOfNode(machine.node),
      Revision: revision,
      Server: true,
      Version: version,
      BuildDate: '1970-01-01T00:00:01Z',
      SessionTTLMin: leastSession,
    },
    DebugConfig: { Datacenter: datacenter, NodeName: machine.node, SessionTTLMin: leastSession, ServerMode: true },
    Member: self ?? {},
    Stats: { agent: { checks: '0' }, consul: { leader: String(leaderOf(request) !== ''), server: 'true' } },
    Meta: {},
  });
}
