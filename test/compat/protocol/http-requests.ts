/** Requests for every HTTP/1.1 route on the client port of 0.1.0. */

export interface RecordedRequest {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly body?: object | string;
  /** For a streaming response, the number of lines to read. */
  readonly lines?: number;
}

const key = Buffer.from('http').toString('base64');
const compare = { key, result: 'EQUAL', target: 'VALUE', value: key };

const statusPaths = [
  '/version',
  '/health',
  '/health?serializable=true',
  '/livez',
  '/livez?verbose',
  '/readyz',
  '/readyz?verbose',
  '/nothing',
];
const prometheusPaths = [
  '/sd/prometheus',
  '/sd/prometheus?namespace=proto&service=web',
  '/sd/prometheus?namespace=proto&port=metrics',
  '/sd/prometheus?nonsense=1',
];

/** Each row has a path, a body and, for a stream, the number of lines to read. */
const gatewayRequests: readonly (readonly [string, object | string, number?])[] = [
  ['kv/put', { key, value: key }],
  ['kv/range', { key }],
  ['kv/txn', { compare: [compare], success: [{ requestPut: { key, value: key } }] }],
  ['kv/deleterange', { key }],
  ['kv/compaction', { revision: '4' }],
  ['kv/put', 'nonsense'],
  ['watch', { create_request: { key, start_revision: '30' } }, 1],
  ['lease/grant', { TTL: '3600', ID: '88' }],
  ['lease/keepalive', { ID: '88' }],
  ['lease/timetolive', { ID: '88', keys: true }],
  ['kv/lease/timetolive', { ID: '88' }],
  ['lease/leases', {}],
  ['kv/lease/leases', {}],
  ['lock/lock', { name: key, lease: '88' }],
  ['lock/unlock', { key }],
  ['election/campaign', { name: key, lease: '88', value: key }],
  ['election/leader', { name: key }],
  ['election/observe', { name: key }, 1],
  ['election/proclaim', {}],
  ['election/resign', {}],
  ['lease/revoke', { ID: '88' }],
  ['kv/lease/revoke', { ID: '88' }],
  ['cluster/member/list', {}],
  ['cluster/member/add', {}],
  ['cluster/member/remove', { ID: '5' }],
  ['cluster/member/update', { ID: '5', peerURLs: ['http://127.0.0.1:23996'] }],
  ['cluster/member/promote', { ID: '5' }],
  ['maintenance/alarm', {}],
  ['maintenance/status', {}],
  ['maintenance/defragment', {}],
  ['maintenance/hash', {}],
  ['maintenance/hashkv', {}],
  ['maintenance/snapshot', {}, 1],
  ['maintenance/transfer-leadership', { targetID: '5' }],
  ['auth/status', {}],
  ['auth/user/list', {}],
  ['auth/role/list', {}],
  ['auth/user/get', { name: 'x' }],
  ['auth/role/get', { role: 'x' }],
];

export const httpRequests: readonly RecordedRequest[] = [
  ...statusPaths.map((path) => ({ method: 'GET', path }) as const),
  { method: 'POST', path: '/version' },
  ...prometheusPaths.map((path) => ({ method: 'GET', path }) as const),
  ...['/v3/', '/v3beta/'].flatMap((version) =>
    gatewayRequests.map(([path, body, lines]) => ({
      method: 'POST' as const,
      path: version + path,
      body,
      ...(lines === undefined ? {} : { lines }),
    })),
  ),
];

/** 0.1.0 had no authentication and rejected all requests to these routes, so they only have to exist. */
export const rejectingPaths = [
  'maintenance/downgrade',
  'auth/enable',
  'auth/disable',
  'auth/authenticate',
  'auth/user/add',
  'auth/user/delete',
  'auth/user/changepw',
  'auth/user/grant',
  'auth/user/revoke',
  'auth/role/add',
  'auth/role/delete',
  'auth/role/grant',
  'auth/role/revoke',
].flatMap((path) => ['/v3/', '/v3beta/'].map((version) => version + path));
