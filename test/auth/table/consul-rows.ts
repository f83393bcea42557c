import { type HttpOptions, http, type Needs, type Row } from './row.js';

/** @param route `METHOD endpoint`, and after a second space the rest of the URL */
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
const lists = { lists: true } as const;
const node = { Node: 'localhost', Address: '127.0.0.1' };

export const consulRows: readonly Row[] = [
  consul('GET status/leader', 'nothing'),
  // As a Consul without ACLs: 401 for everybody.
  ...['GET', 'PUT', 'DELETE'].map((method) => consul(`${method} acl/ token`, 'nothing', { fails: /denied/ })),
  ...['status/peers', 'catalog/datacenters', 'agent/self', 'agent/members'].map((path) =>
    consul(`GET ${path}`, 'a name'),
  ),

  consul('GET kv/ k', ['key read k']),
  consul('GET kv/ k?recurse', ['key read k'], lists),
  consul('GET kv/ ?keys', ['key read k'], lists),
  consul('PUT kv/ k', ['key write k']),
  consul('PUT kv/ l?acquire=SESSION', ['key write l', 'session']),
  consul('DELETE kv/ k', ['key write k']),
  consul('DELETE kv/ k?recurse', ['key write k*']),
  consul('PUT txn', ['key read k', 'key write l'], {
    json: [{ KV: { Verb: 'get', Key: 'k' } }, { KV: { Verb: 'set', Key: 'l' } }],
  }),

  ...[
    'PUT session/create',
    'PUT session/renew/ SESSION',
    'PUT session/destroy/ SESSION',
    'GET session/info/ SESSION',
    'GET session/node/ localhost',
    'GET session/list',
  ].map((route) => consul(route, ['session'])),

  ...[
    'catalog/service/',
    'health/service/',
    'health/checks/',
    'agent/service/',
    'agent/health/service/name/',
    'agent/health/service/id/',
  ].map((path) => consul(`GET ${path} web`, finds)),
  ...[
    'catalog/services',
    'catalog/nodes',
    'catalog/node/ localhost',
    'health/node/ localhost',
    'health/state/ any',
    'agent/services',
    'agent/checks',
  ].map((path) => consul(`GET ${path}`, finds, lists)),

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
  // The node has a session, which ends with it.
  consul('PUT catalog/deregister', [...ofNodes, 'session'], { json: node }),

  consul('GET event/list', ['service read default/*']),
  consul('PUT event/fire/ deploy', ['service manage default/*']),
];
