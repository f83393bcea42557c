import { gatewayPaths } from '../../../../src/protocols/etcd/json/gateway-paths.js';
import { writeMessage } from '../../../../src/protocols/etcd/json/json-write.js';
import {
  authService,
  clusterService,
  electionService,
  kvService,
  leaseService,
  lockService,
  maintenanceService,
  watchService,
} from '../../../../src/wire/proto/gen/etcd.js';
import type { Method } from '../../../../src/wire/proto/schema.js';
import { grpc, http, type Needs, type Options, type Row } from './row.js';

/** A row for the gRPC method and one for each of its JSON gateway paths. */
function both<Req extends object>(
  method: Method<Req, object, object, object>,
  needs: Needs,
  request: Req,
  options: Options = {},
): Row[] {
  const body = writeMessage(method.request, method.request.encode(request));
  const paths = gatewayPaths(method.path);
  return [
    grpc(method, needs, request, options),
    ...paths.map((path) => http(`POST ${path}`, needs, { ...options, body, header: 'authorization' })),
  ];
}

/** A key that is attached to lease 7. */
export const key = Buffer.from('k');
/** An election leader created by the first write, with lease 8. */
export const leader = { name: Buffer.from('e'), key: Buffer.from('e/8'), rev: 2, lease: 8 };
const name = Buffer.from('l');
const admin = ['admin'];
const members = ['members'];
const peerURLs = ['http://127.0.0.1:2'];

export const etcdRows: readonly Row[] = [
  both(kvService.range, ['key read k'], { key }),
  both(kvService.range, ['config read prod/web/a'], {
    key: Buffer.from('/quorate/config/prod/web/a'),
    serializable: true,
  }),
  both(kvService.rangeStream, ['key read k'], { key }),
  both(kvService.put, ['key write k'], { key }),
  both(kvService.put, ['key write l', 'key write k'], { key: name, lease: 7 }),
  both(kvService.deleteRange, ['key read k', 'key write k'], { key, prev_kv: true }),
  both(kvService.txn, ['key read k', 'key write l'], {
    compare: [{ key }],
    success: [{ request_txn: { failure: [{ request_put: { key: name } }] } }],
  }),
  both(kvService.txn, ['key read k'], { success: [{ request_range: { key } }] }),
  both(kvService.compact, admin, { revision: 2 }),
  both(watchService.watch, ['key read k'], { create_request: { key } }, { streams: true }),

  both(leaseService.leaseGrant, 'a name', { TTL: 60 }),
  both(leaseService.leaseRevoke, ['key write k'], { ID: 7 }),
  both(leaseService.leaseKeepAlive, ['key write k'], { ID: 7 }),
  both(leaseService.leaseTimeToLive, ['key read k'], { ID: 7, keys: true }),
  both(leaseService.leaseLeases, ['key read *'], {}),

  both(lockService.lock, ['key readwrite l/*'], { name, lease: 9 }),
  both(lockService.unlock, ['key write k'], { key }),
  both(electionService.campaign, ['key readwrite l/*'], { name, lease: 9 }),
  both(electionService.proclaim, ['key readwrite e/8'], { leader }),
  both(electionService.resign, ['key readwrite e/8'], { leader }),
  both(electionService.leader, ['key read e/*'], { name: leader.name }),
  both(electionService.observe, ['key read e/*'], { name: leader.name }, { streams: true }),

  both(clusterService.memberList, 'a name', {}),
  both(clusterService.memberAdd, members, { peerURLs }),
  both(clusterService.memberRemove, members, { ID: 2 }),
  both(clusterService.memberUpdate, members, { ID: 2, peerURLs }),
  both(clusterService.memberPromote, members, { ID: 2 }, { fails: /only promote a learner/ }),

  both(maintenanceService.status, 'a name', {}),
  both(maintenanceService.alarm, 'a name', {}),
  both(maintenanceService.alarm, members, { action: 2, alarm: 1 }),
  both(maintenanceService.defragment, members, {}),
  both(maintenanceService.hash, ['snapshot'], {}),
  both(maintenanceService.hashKV, ['snapshot'], {}),
  both(maintenanceService.snapshot, ['snapshot'], {}),
  both(maintenanceService.moveLeader, members, { targetID: 2 }),
  both(maintenanceService.downgrade, members, {}, { fails: /downgrade is not supported/ }),

  both(authService.authenticate, 'nothing', { name: 'ann', password: 'right' }),
  both(authService.authStatus, 'nothing', {}),
  both(authService.authEnable, admin, {}),
  both(authService.authDisable, admin, {}),
  both(authService.userAdd, admin, { name: 'eve', options: { no_password: true } }),
  both(authService.userGet, admin, { name: 'user1' }),
  both(authService.userList, admin, {}),
  both(authService.userDelete, admin, { name: 'user1' }),
  both(authService.userChangePassword, admin, { name: 'user1', password: 'x' }),
  both(authService.userGrantRole, admin, { user: 'user1', role: 'root' }),
  both(authService.userRevokeRole, admin, { name: 'user1', role: 'user1' }),
  both(authService.roleAdd, admin, { name: 'new' }),
  both(authService.roleGet, admin, { role: 'user1' }),
  both(authService.roleList, admin, {}),
  both(authService.roleDelete, admin, { role: 'user1' }),
  both(authService.roleGrantPermission, admin, { name: 'user1', perm: { key: name } }),
  both(authService.roleRevokePermission, admin, { role: 'user1', key }),
].flat();
