import { type Input, partsOf, type RouteName } from '../../../../src/wire/http/routes.js';
import { requestOf } from '../../../support/http-request.js';
import {
  approves,
  compares,
  copies,
  copy,
  document,
  noProposal,
  noRelease,
  registration,
  schema,
} from './native-rows.js';
import { http, type Needs, type Options, type Row } from './row.js';

function row<Name extends RouteName>(name: Name, needs: Needs, input: Input<Name>, options?: Options): Row {
  const { method, url, body } = requestOf(name, input);
  return http(`${method} ${partsOf(name).path}`, needs, { url, body, ...options });
}

const service = { namespace: 'prod', service: 'web' };
const instance = { ...service, id: registration.instance.id };
const reads = ['config read prod/web/a'];
const writes = ['config write prod/web/a'];
const finds = ['service read prod/web'];
const manages = ['service manage prod/web'];
const lists = { lists: true } as const;

export const httpRows: readonly Row[] = [
  row('GET /cluster', 'a name', {}),
  row('POST /cluster/leader', ['members'], { to: 'n2' }),
  row('GET /namespaces', 'a name', {}),
  row('GET /changes', 'a name', {}),
  row('GET /search', 'a name', { q: 'web' }),
  row('GET /events', 'a name', {}, { streams: true }),
  row('GET /services', finds, {}, lists),
  row('GET /services/{namespace}/{service}/settings', finds, service),
  row('PUT /services/{namespace}/{service}/settings', manages, service),
  row('GET /services/{namespace}/{service}/instances', finds, service),
  row('GET /services/{namespace}/{service}/instances/{id}', finds, instance),
  row('DELETE /services/{namespace}/{service}/instances/{id}', ['service register prod/web'], instance),
  row('PUT /services/{namespace}/{service}/instances/{id}/status', manages, { ...instance, status: 'DOWN' }),
  row('POST /services/{namespace}/{service}/instances/{id}/drain', manages, instance),
  row('GET /services/{namespace}/{service}/instances/{id}/drain', finds, instance),
  row('GET /namespaces/{namespace}/settings', reads, { namespace: 'prod' }, lists),
  row('PUT /namespaces/{namespace}/settings', ['admin'], { namespace: 'prod', checkForm: true }),
  row('GET /schemas/{namespace}', reads, { namespace: 'prod' }, lists),
  row('GET /schemas/{namespace}/{pattern...}', reads, schema, { ...lists, fails: /no schema/ }),
  row('PUT /schemas/{namespace}/{pattern...}', ['config write prod/web/*'], { ...schema, text: '{}' }),
  row('DELETE /schemas/{namespace}/{pattern...}', ['config write prod/web/*'], schema, { fails: /no schema/ }),
  row('POST /check/{namespace}/{key...}', writes, { ...document, value: { text: '2' } }),
  row('GET /source/{namespace}/{key...}', reads, document),
  row('GET /documents', reads, {}, lists),
  row('GET /documents/{namespace}/{key...}', reads, document),
  row('PUT /documents/{namespace}/{key...}', writes, { ...document, value: { text: '2' } }),
  row('POST /documents/{namespace}', writes, {
    namespace: 'prod',
    changes: [{ key: document.key, value: { text: '2' } }],
  }),
  row('DELETE /documents/{namespace}/{key...}', writes, document),
  row('GET /history/{namespace}/{key...}', reads, document),
  row('POST /rollback/{namespace}/{key...}', writes, { ...document, toVersion: 1 }),
  row('GET /search/contents', reads, { q: '1' }, lists),
  row('GET /compare/{source}/{target}', compares, { source: copy.source, target: copy.target }, lists),
  row('POST /copy/{source}/{target}', copies, copy),
  row('GET /releases', reads, {}, lists),
  row('GET /releases/{namespace}', reads, document),
  row('POST /releases/{namespace}', writes, { namespace: 'prod', changes: [{ key: document.key, delete: true }] }),
  row('POST /releases/{namespace}/preview', writes, {
    namespace: 'prod',
    changes: [{ key: document.key, delete: true }],
  }),
  row('POST /releases/{namespace}/candidates', reads, { namespace: 'prod', keys: [document.key] }),
  row('GET /releases/{namespace}/{id}', reads, { namespace: 'prod', id: '1' }, noRelease),
  row('POST /releases/{namespace}/{id}/move', writes, { namespace: 'prod', id: '1', move: 'BACK' }, noRelease),
  row('GET /proposals', reads, { namespace: 'prod' }, { lists: true }),
  row('POST /proposals', writes, { namespace: 'prod', changes: [{ key: document.key, delete: true }], at: '+1h' }),
  row('GET /proposals/{id}', reads, { id: '1' }, noProposal),
  row('POST /proposals/{id}/approve', approves, { id: '1' }, noProposal),
  row('POST /proposals/{id}/withdraw', writes, { id: '1' }, noProposal),
  row('GET /subscribers/services', finds, {}, lists),
  row('GET /subscribers/services/{namespace}/{service}', finds, service),
  row('GET /consumers/{namespace}/{key...}', reads, document),
  row('GET /subscribers/documents/{namespace}/{key...}', reads, document),
  row('GET /keys', 'a name', {}),
  row('GET /key', ['key read none'], { key: 'none' }, { fails: /KEY_NOT_FOUND/ }),
  row('GET /session', 'nothing', {}),
  row('POST /session', 'nothing', { user: 'ann', password: 'right' }),
  row('DELETE /session', 'nothing', {}),
  row('GET /users', ['admin'], {}),
  row('POST /users', ['admin'], { user: 'ben' }),
  row('DELETE /users/{user}', ['admin'], { user: 'ann' }),
  row('PUT /users/{user}/password', ['admin'], { user: 'ann', password: 'other' }),
  row('PUT /users/{user}/roles/{role}', ['admin'], { user: 'ann', role: 'user1' }),
  row('DELETE /users/{user}/roles/{role}', ['admin'], { user: 'user1', role: 'user1' }),
  row('GET /roles', ['admin'], {}),
  row('GET /secrets', ['admin'], {}),
  row('POST /forget/{namespace}/{key...}', ['admin'], { ...document, version: 1 }, { fails: /is in use/ }),
  row('POST /purge/{namespace}', ['admin'], { namespace: 'prod' }),
  row('GET /quotas', ['admin'], {}),
  row('GET /usage', 'a name', {}),
  row('PUT /quotas/{scope}', ['admin'], { scope: 'prefix', name: 'unused/', limits: { bytes: 1 } }),
  row('DELETE /quotas/{scope}', ['admin'], { scope: 'anonymous' }, { fails: /no quota is set/ }),
  row('GET /webhooks', ['admin'], {}),
  row('POST /webhooks', ['admin'], { name: 'hook', url: 'http://127.0.0.1:1/' }),
  row('GET /webhooks/{name}', ['admin'], { name: 'missing', reveal: true }, { fails: /no webhook/ }),
  row('PUT /webhooks/{name}', ['admin'], { name: 'missing', paused: true }, { fails: /no webhook/ }),
  row('DELETE /webhooks/{name}', ['admin'], { name: 'missing' }, { fails: /no webhook/ }),
  row('POST /webhooks/{name}/skip', ['admin'], { name: 'missing' }, { fails: /no webhook/ }),
  row('POST /webhooks/{name}/test', ['admin'], { name: 'missing' }, { fails: /no webhook/ }),
  row('GET /audit', ['audit'], {}),
  row('GET /openapi.json', 'nothing', {}),
];
