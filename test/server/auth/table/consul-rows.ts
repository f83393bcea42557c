import { type HttpOptions, http, type Needs, type Row } from './row.js';

/** @param route `METHOD endpoint`, optionally followed by a space and the rest of the URL */
function consul(route: string, needs: Needs, { json, ...options }: HttpOptions & { json?: object } = {}): Row {
  const [method, path, rest = ''] = route.split(' ');
  return http(`${method} /v1/${path}`, needs, {
    variant: rest,
    url: `/v1/${path}${rest}`,
    body: json && JSON.stringify(json),
    header: 'x-consul-token',
    ...options,
  });
}

const finds = ['service read default/web'];
const registers = ['service register default/web'];
const ofNodes = ['service manage *'];
const emptyList = { empty: '200 []' };
const lists = (empty: string) => ({ lists: true, empty }) as const;
const node = { Node: 'localhost', Address: '127.0.0.1' };
export const agentJoin = { Key: 'k'.repeat(32), Address: '192.0.2.2' };

export const consulRows: readonly Row[] = [
  ...['status/leader', 'status/peers', 'catalog/datacenters'].map((path) => consul(`GET ${path}`, 'nothing')),
  // Like Consul with ACLs disabled, these return 401 to every caller.
  ...['GET', 'PUT', 'POST', 'DELETE'].map((method) => consul(`${method} acl/ token`, 'nothing', { fails: /denied/ })),
  ...['agent/self', 'operator/raft/configuration', 'operator/autopilot/state', 'operator/autopilot/configuration'].map(
    (path) => consul(`GET ${path}`, 'a name'),
  ),
  // The other members of a fake replica never respond.
  consul('GET operator/autopilot/health', 'a name', { fails: /^429 / }),
  consul('GET agent/members', 'a name', emptyList),

  consul('GET kv/ k', ['key read k']),
  consul('GET kv/ k?recurse', ['key read k'], lists('404 ')),
  consul('GET kv/ ?keys', ['key read k'], lists('200 []')),
  consul('PUT kv/ k', ['key write k']),
  consul('PUT kv/ l?acquire=SESSION', ['key write l', 'session']),
  consul('DELETE kv/ k', ['key write k']),
  consul('DELETE kv/ k?recurse', ['key write k*']),
  consul('PUT txn', ['key read m', 'key write l'], {
    json: [{ KV: { Verb: 'check-not-exists', Key: 'm' } }, { KV: { Verb: 'set', Key: 'l' } }],
  }),
  consul('PUT txn', ['key read k'], {
    json: [{ KV: { Verb: 'get', Key: 'k' } }],
    empty: '200 {"Results":[],"Errors":null}',
  }),

  ...['PUT session/create', 'PUT session/renew/ SESSION', 'PUT session/destroy/ SESSION'].map((route) =>
    consul(route, ['session']),
  ),
  ...['info/ SESSION', 'node/ localhost', 'list'].map((path) => consul(`GET session/${path}`, ['session'], emptyList)),

  ...['catalog/service/', 'health/service/', 'health/checks/'].map((path) =>
    consul(`GET ${path} web`, finds, emptyList),
  ),
  ...['agent/service/', 'agent/health/service/name/', 'agent/health/service/id/'].map((path) =>
    consul(`GET ${path} web`, finds),
  ),
  ...Object.entries({
    'catalog/services': '{}',
    'catalog/nodes': '[]',
    'catalog/node/ localhost': 'null',
    'catalog/node-services/ localhost': '{"Node":null,"Services":null}',
    'health/node/ localhost': '[]',
    'health/state/ any': '[]',
    'agent/services': '{}',
    'agent/checks': '{}',
  }).map(([path, empty]) => consul(`GET ${path}`, finds, lists(`200 ${empty}`))),

  consul('PUT agent/service/register', registers, { json: { Name: 'web', ID: 'second' } }),
  consul('PUT agent/service/register', [...registers, 'service register default/db'], {
    json: { Name: 'db', ID: 'web' },
  }),
  consul('PUT agent/service/deregister/ web', registers),
  consul('PUT agent/service/maintenance/ web?enable=true', ['service manage default/web']),
  consul('PUT agent/maintenance ?enable=true', ofNodes),
  consul('PUT agent/check/register', registers, { json: { Name: 'c', ServiceID: 'web', TTL: '60s' } }),
  consul('PUT agent/check/register', ofNodes, { json: { Name: 'c', TTL: '60s' } }),
  ...['deregister', 'pass', 'warn', 'fail'].map((verb) => consul(`PUT agent/check/${verb}/ service:web`, registers)),
  consul('PUT agent/check/update/ service:web', registers, { json: { Status: 'warning' } }),
  consul('PUT catalog/register', ofNodes, { json: { ...node, Node: 'other' } }),
  consul('PUT catalog/register', registers, {
    json: { ...node, SkipNodeUpdate: true, Service: { Service: 'web', ID: 'second' } },
  }),
  consul('PUT catalog/deregister', registers, { json: { ...node, ServiceID: 'web' } }),
  // Deregistering the node also destroys its session.
  consul('PUT catalog/deregister', [...ofNodes, 'session'], { json: node }),
  consul('GET internal/import', ['service read default/*']),
  consul('PUT internal/import', ofNodes, { json: { Verb: 'set', Node: 'copy', Address: '192.0.2.1' } }),
  consul('PUT internal/agent/join/ web-1', ['node write web-1'], { json: agentJoin }),
  consul('PUT internal/agent/heartbeat/ web-1', ['node write web-1'], { json: agentJoin }),
  consul('PUT internal/agent/leave/ web-1', ['node write web-1'], { json: { ...agentJoin, KeepLease: true } }),
  consul('PUT agent/leave', 'nothing', { fails: /can leave/ }),
  // Only an agent's key admits a query, whatever the caller's grants.
  consul('PUT internal/agent/dns', 'nothing', { fails: /denied/ }),

  consul('GET event/list', ['service read default/*'], emptyList),
  consul('PUT event/fire/ deploy', ['service manage default/*']),
];
