/** The recorded calls to the etcd services. */
import { bytes, callsOf } from './recorded-call.js';

const kv = callsOf('etcdserverpb.KV');
const watch = callsOf('etcdserverpb.Watch');
const lease = callsOf('etcdserverpb.Lease');
const lock = callsOf('v3lockpb.Lock');
const election = callsOf('v3electionpb.Election');
const members = callsOf('etcdserverpb.Cluster');
const maintenance = callsOf('etcdserverpb.Maintenance');
const auth = callsOf('etcdserverpb.Auth');

export const etcdCalls = [
  kv('Put', { key: bytes('k'), value: bytes('1') }),
  kv('Put', { key: bytes('k'), value: bytes('2'), prev_kv: true }),
  kv('Put', { key: bytes('/quorate/x'), value: bytes('2') }),
  kv('Range', { key: bytes('k'), range_end: bytes('l'), limit: 1, sort_order: 'DESCEND', sort_target: 'MOD' }),
  kv('Range', { key: bytes('k'), count_only: true }),
  kv('Range', { key: bytes('k'), revision: 999_999 }),
  kv('Range', { key: bytes('k'), revision: 1 }),
  kv('Txn', {
    compare: [{ result: 'EQUAL', target: 'VALUE', key: bytes('k'), value: bytes('2') }],
    success: [
      { request_put: { key: bytes('k2'), value: bytes('3') } },
      { request_range: { key: bytes('k') } },
      { request_delete_range: { key: bytes('k3') } },
    ],
    failure: [],
  }),
  kv('DeleteRange', { key: bytes('k2'), prev_kv: true }),
  kv('Compact', { revision: 3, physical: true }),
  watch(
    'Watch',
    { create_request: { key: bytes('k'), start_revision: '$revision', prev_kv: true, watch_id: 7 } },
    { answers: 1 },
  ),
  lease('LeaseGrant', { TTL: 3600, ID: 77 }),
  lease('LeaseKeepAlive', { ID: 77 }, { answers: 1 }),
  lease('LeaseTimeToLive', { ID: 77, keys: true }),
  lease('LeaseLeases', {}),
  lock('Lock', { name: bytes('l'), lease: 77 }, { keep: { lock: 'key' } }),
  lock('Unlock', { key: '$lock' }),
  election('Campaign', { name: bytes('e'), lease: 77, value: bytes('me') }, { keep: { leader: 'leader' } }),
  election('Proclaim', { leader: '$leader', value: bytes('me2') }),
  election('Leader', { name: bytes('e') }),
  election('Observe', { name: bytes('e') }, { answers: 1 }),
  election('Resign', { leader: '$leader' }),
  lease('LeaseRevoke', { ID: 77 }),
  lease('LeaseRevoke', { ID: 77 }),
  members('MemberList', {}),
  members('MemberAdd', { peerURLs: ['http://127.0.0.1:23994'], isLearner: true }, { keep: { added: 'member.ID' } }),
  members('MemberUpdate', { ID: '$added', peerURLs: ['http://127.0.0.1:23995'] }),
  members('MemberPromote', { ID: '$added' }),
  members('MemberRemove', { ID: '$added' }),
  maintenance('Status', {}),
  maintenance('Alarm', { action: 'GET' }),
  maintenance('Defragment', {}),
  maintenance('Hash', {}),
  maintenance('HashKV', {}),
  maintenance('Snapshot', {}, { answers: 1 }),
  maintenance('MoveLeader', { targetID: 5 }),
  auth('AuthStatus', {}),
  auth('UserList', {}),
  auth('RoleList', {}),
  auth('UserGet', { name: 'nobody' }),
  auth('RoleGet', { role: 'nobody' }),
];
