/**
 * Operations of etcd's API, over gRPC and the JSON gateway. Excludes membership changes, leader transfers and toggling
 * authentication.
 */
import { gatewayPaths } from '../../../src/protocols/etcd/json/gateway-paths.js';
import { type Fields, toJson, type Value } from '../value.js';
import { rpcNamed, withBase64 } from '../wire/protobuf.js';
import { grpcOperation, httpOperation, lease, type Operation, type Traits } from './operation.js';

const rpc = grpcOperation.bind(undefined, 'etcd');

function both(method: string, sample: Fields = {}, traits: Traits = {}): [Operation, Operation] {
  const overGrpc = rpc(method, sample, traits);
  const { path, request, streams } = rpcNamed(method);
  const format = { contentType: 'application/json', write: (body: Value) => toJson(withBase64(request, body)) };
  const route = `POST ${gatewayPaths(path)[0]}`;
  return [
    overGrpc,
    httpOperation('etcd-json', route, { body: overGrpc.sample }, { blocks: streams, ...traits, format }),
  ];
}

/** A path, so that ZooKeeper's clients see it too. */
const key = '/etcd/$n';
const range = { key, rangeEnd: '/etcd/$n~' };
const written = { yields: { revision: /"revision":"(\d+)"/ } };
const put = both('etcdserverpb.KV/Put', { key, value: 'value', lease }, written);
const ofKey = { needs: [put[0]] };
const grant = both('etcdserverpb.Lease/LeaseGrant', { TTL: 60 }, { yields: { granted: /"ID":"(\d+)"/ } });
const ofLease = { needs: [grant[0]] };
const election = { name: 'election/$n', lease, value: 'me' };
const leader = { name: election.name, key: `election/$n/${lease.toString(16)}`, rev: '$revision', lease };
/** Writes the key that a campaign would, since a campaign may have to wait for another case's leader. */
const ofLeader = { needs: [rpc('etcdserverpb.KV/Put', { key: leader.key, lease }, written)] };
const addRole = both('etcdserverpb.Auth/RoleAdd', { name: 'etcd-$n' });
const addUser = both('etcdserverpb.Auth/UserAdd', { name: 'etcd-$n', options: { noPassword: true } });
const permit = both(
  'etcdserverpb.Auth/RoleGrantPermission',
  { name: 'etcd-$n', perm: { permType: 2, ...range } },
  { needs: [addRole[0]] },
);
const grantRole = both(
  'etcdserverpb.Auth/UserGrantRole',
  { user: 'etcd-$n', role: 'etcd-$n' },
  { needs: [addUser[0], permit[0]] },
);

export const etcdOperations: readonly Operation[] = [
  ...put,
  // Consul's clients see the keys that are not paths.
  rpc('etcdserverpb.KV/Put', { key: 'consul/$n', value: '{}' }),
  ...both('etcdserverpb.KV/Range', { ...range, limit: 10, sortOrder: 2, sortTarget: 3 }, ofKey),
  rpc('etcdserverpb.KV/RangeStream', range, ofKey),
  ...both('etcdserverpb.KV/DeleteRange', { ...range, prevKv: true }, ofKey),
  ...both('etcdserverpb.KV/Txn', {
    compare: [{ key, target: 1, createRevision: 0 }],
    success: [{ requestPut: { key, value: 'v' } }, { requestTxn: { success: [{ requestRange: { key } }] } }],
    failure: [{ requestDeleteRange: { key } }],
  }),
  ...both('etcdserverpb.KV/Compact', { revision: '$revision' }, ofKey),
  ...both('etcdserverpb.Watch/Watch', { createRequest: { ...range, startRevision: '$revision', filters: [1] } }, ofKey),
  ...both('etcdserverpb.Watch/Watch', { cancelRequest: { watchId: 1 } }),
  ...both('etcdserverpb.Watch/Watch', { progressRequest: {} }),
  ...grant,
  ...both('etcdserverpb.Lease/LeaseKeepAlive', { ID: '$granted' }, ofLease),
  ...both('etcdserverpb.Lease/LeaseTimeToLive', { ID: '$granted', keys: true }, ofLease),
  ...both('etcdserverpb.Lease/LeaseRevoke', { ID: '$granted' }, ofLease),
  ...both('v3lockpb.Lock/Lock', { name: 'lock/$n', lease }, { blocks: true }),
  ...both('v3lockpb.Lock/Unlock', { key }, ofKey),
  ...both('v3electionpb.Election/Campaign', election, { blocks: true }),
  ...both('v3electionpb.Election/Proclaim', { leader, value: 'news' }, ofLeader),
  ...both('v3electionpb.Election/Leader', { name: election.name }, ofLeader),
  ...both('v3electionpb.Election/Observe', { name: election.name }, ofLeader),
  ...both('v3electionpb.Election/Resign', { leader }, ofLeader),
  ...both('etcdserverpb.Cluster/MemberList'),
  ...both('etcdserverpb.Maintenance/Alarm'),
  ...both('etcdserverpb.Maintenance/HashKV'),
  ...addRole,
  ...addUser,
  ...permit,
  ...grantRole,
  ...both('etcdserverpb.Auth/UserRevokeRole', { name: 'etcd-$n', role: 'etcd-$n' }, { needs: [grantRole[0]] }),
  ...both('etcdserverpb.Auth/RoleRevokePermission', { role: 'etcd-$n', ...range }, { needs: [permit[0]] }),
  ...both('etcdserverpb.Auth/RoleGet', { role: 'etcd-$n' }, { needs: [permit[0]] }),
  ...both('etcdserverpb.Auth/RoleDelete', { role: 'etcd-$n' }, { needs: [grantRole[0]] }),
  ...both('etcdserverpb.Auth/UserDelete', { name: 'etcd-$n' }, { needs: [grantRole[0]] }),
  rpc('etcdserverpb.Auth/UserChangePassword', { name: 'etcd-$n', password: 'a password' }, { needs: [addUser[0]] }),
];
