/** The stage of the scenario for 0.4.0. */
import * as z from 'zod';
import { audience, SigningKey } from '../../support/issuer.js';
import { redirectUri } from '../../support/sso-login.js';
import { clientId, SsoProvider } from '../../support/sso-provider.js';
import { expectEqual } from '../checks.js';
import { expectContains } from '../difference.js';
import { request } from '../request.js';
import { retryIfStarved, slowIssuer } from '../slow-host.js';
import { readLists } from './read.js';
import { enableAuth, runAsRoot, type Steps } from './resume.js';
import type { Session } from './session.js';
import type { Stage } from './stages.js';
import { json } from './write.js';

const service = '/api/v1/services/shop/cart';
const cart = { address: '127.0.0.3', port: 80, zone: 'a', ttlMs: 3_600_000 };
const commit = 'c0ffee'.padEnd(40, '0');
const clientSecret = 'the secret of the client';
/** Members never connect to this URL, because they are given the keys. */
const workloadIssuer = 'https://pods.invalid';
const key = new SigningKey('pods');
const jwt = () => key.sign({ iss: workloadIssuer, sub: 'pod-1' });

let provider: Promise<SsoProvider> | undefined;

/** One provider serves all clusters until the run ends, because their records contain its URL. */
function ssoProvider(): Promise<SsoProvider> {
  provider ??= SsoProvider.start().then((started) => {
    started.configure({ clientSecret });
    started.person = { sub: 'id-1', preferred_username: 'carol', groups: ['/web'] };
    return started;
  });
  return provider;
}

async function issuers(session: Session): Promise<void> {
  const jwks = JSON.stringify({ keys: [key.jwk] });
  await session.http('POST /api/v1/issuers', { name: 'pods', url: workloadIssuer, audience, jwks });
  await session.http('POST /api/v1/rules', { user: 'ann', name: 'pods', issuer: 'pods', claims: { sub: 'pod-*' } });
  await session.http('POST /api/v1/tokens', { user: 'ann', name: 'reveals', secrets: true });
  const { url } = await ssoProvider();
  const groupMap = [{ group: '/web', role: 'writers' }];
  await session.http('POST /api/v1/issuers', { name: 'corp', url, clientId, clientSecret, groupMap });
  await singleSignOn(session);
}

/** The first login creates the user carol. */
function singleSignOn(session: Session): Promise<void> {
  return retryIfStarved('single sign-on', slowIssuer, () => logIn(session));
}

async function logIn(session: Session): Promise<void> {
  const started = await session.http('POST /api/v1/session/sso', { redirectUri });
  const { url, flow } = z.object({ url: z.string(), flow: z.string() }).parse(started);
  const callback = await (await ssoProvider()).visit(url);
  await session.http('POST /api/v1/session/sso/finish', { flow, callback: callback?.search });
}

async function documents(session: Session): Promise<void> {
  await session.http('PUT /api/v1/documents/shop/traced', { ...json({ n: 1 }), commit, requestId: 'once' });
  await session.http('PUT /api/v1/documents/shop/traced', json({ n: 2 }), { token: '{ann}' });
  await session.http('POST /api/v1/rollback/shop/traced', { toVersion: 1, commit });

  await session.http('PUT /api/v1/documents/shop/guarded/a', json({ n: 1 }));
  const policy = { steps: [{ percent: 10, forMs: 3_600_000 }], bakeMs: 3_600_000, requireRelease: true };
  await session.http('PUT /api/v1/policies/shop/guarded/*', { ...policy, protectInUse: true });
  const changes = [{ key: 'guarded/a', ...json({ n: 2 }) }];
  await session.http('POST /api/v1/releases/shop', { changes, byHand: true, commit });

  await propose(session);
  await session.http('POST /api/v1/proposals/{rejected}/reject', { reason: 'not now', author: 'bob' });
}

/** Creates the proposal `{rejected}`. */
async function propose(session: Session): Promise<void> {
  const changes = [{ key: 'unwanted', ...json({}) }];
  const proposal = await session.http('POST /api/v1/proposals', { namespace: 'shop', changes, at: '+48h', commit });
  session.values.set('rejected', String(z.object({ id: z.number() }).parse(proposal).id));
}

async function directory(session: Session): Promise<void> {
  session.writeFile('git/quorate.yaml', 'name: git\n');
  session.writeFile('git/documents/applied/app.json', '{"n":1}');
  await session.cli(`apply git --yes --commit ${commit} --json`);
}

/** Registers an instance, and keeps its lease as `{name}`. */
async function register(session: Session, id: string, name: string, fields: object = cart): Promise<void> {
  const registered = await session.http(`PUT ${service}/instances/${id}`, fields);
  session.values.set(name, z.object({ lease: z.string() }).parse(registered).lease);
}

async function instances(session: Session): Promise<void> {
  await session.http(`PUT ${service}/settings`, { minDrainMs: 600_000 });
  for (const worker of ['firstWorker', 'secondWorker']) await register(session, 'shared', worker);
  await session.http(`PUT ${service}/instances/shared/weight`, { weight: 7, author: 'ann' });
  await register(session, 'drained', 'drained', { ...cart, port: 81 });
  await session.http(`POST ${service}/instances/drained/drain`, { lease: session.fill('{drained}'), waitMs: 1 });

  const origin = { kind: 'kubernetes', name: 'eu', id: 'uid' };
  const instance = { namespace: 'shop', service: 'pods', id: 'p1', address: '127.0.0.4', port: 80, origin };
  await session.raw.call('quorate.v1.RegistryService/Register', { instance, ttl_ms: 3_600_000 });
  // Its check has never passed.
  await session.http('PUT /v1/catalog/register', {
    ...{ Node: 'new-host', Address: '127.0.0.5', Service: { ID: 'cold-1', Service: 'cold', Port: 80 } },
    Check: { CheckID: 'cold-alive', Name: 'cold', ServiceID: 'cold-1', Status: 'critical' },
  });
}

async function chatBot(session: Session): Promise<void> {
  const settings = { name: 'ding', url: 'http://127.0.0.1:1/bot', events: ['config.*'], namespaces: ['quiet'] };
  await session.http('POST /api/v1/webhooks', { ...settings, format: 'dingtalk', botSecret: 'SECabcdefghijklmnop' });
}

async function nacos(session: Session, method: string, query = '', status = 200): Promise<void> {
  const path = `/nacos/v2/ns/service?serviceName=orders${query}`;
  const response = await request(session.nacosAddress, { method, path });
  expectEqual(response.status, status, `${method} ${path}: ${response.text}: status`);
  session.note(`${method} ${path}`, JSON.parse(response.text));
}

const paths = [
  'issuers/pods',
  'policies/shop',
  'history/shop/traced',
  'releases/shop',
  'proposals/{rejected}',
  'owner/applied/app.json',
  'services/shop/cart?balanced&zone=a',
  'services/shop/cart/settings',
  'services/shop/cart/instances',
  'services/shop/pods/instances',
  'services/default/cold/instances',
  'hosts',
  'host?address=127.0.0.3',
  'keys?folders&internal=false',
  'tokens',
  'webhooks/ding',
];

const steps: Steps = {
  async 'a workload rule accepts a JWT'(session) {
    const tested = await session.http('POST /api/v1/issuers/pods/test', { jwt: jwt() });
    expectContains(tested, { jwt: { error: '', user: 'ann', rule: 'pods' } });
  },

  async "single sign-on uses the issuer's client secret"(session) {
    await singleSignOn(session);
  },

  async 'a release policy rejects a direct write'(session) {
    const rejected = await session.http('PUT /api/v1/documents/shop/guarded/b', json({}), { status: 412 });
    expectContains(rejected, { reason: 'RELEASE_REQUIRED' });
  },

  async 'a directory still owns its document'(session) {
    expectContains(await session.http('GET /api/v1/owner/applied/app.json'), { directory: 'git' });
  },

  async 'a request ID cannot be reused for another operation'(session) {
    const rejected = await session.http('DELETE /api/v1/documents/shop/traced', { requestId: 'once' }, { status: 400 });
    expectContains(rejected, { reason: 'REQUEST_ID_REUSED' });
  },

  async 'a shared instance outlasts one of its workers, and keeps its weight override'(session) {
    await session.http(`DELETE ${service}/instances/shared`, { lease: session.fill('{secondWorker}') });
    const listed = { instances: [{ id: 'shared', weight: 7 }] };
    expectContains(await session.http(`GET ${service}?usable`), listed);
    await register(session, 'shared', 'thirdWorker');
    await session.http(`POST ${service}/instances/shared/renew`, { lease: session.fill('{thirdWorker}') });
    expectContains(await session.http(`GET ${service}?usable`), listed);
  },

  async 'a drain lasts for the minimum drain time, which a put without one keeps'(session) {
    await session.http(`PUT ${service}/settings`, { policy: 'least_request' });
    expectContains(await session.http(`GET ${service}/settings`), { minDrainMs: 600_000 });
    expectContains(await session.http(`GET ${service}/instances/drained/drain`), { done: false });
  },

  async 'a Nacos service cannot be created twice'(session) {
    await nacos(session, 'POST', '', 400);
  },
};

async function commands(session: Session): Promise<void> {
  session.writeFile('jwt', jwt());
  session.writeFile('jwks', JSON.stringify({ keys: [key.jwk] }));
  await propose(session);
  for (const line of [
    'issuer add ci https://ci.invalid --audience ci --jwks-file jwks',
    'issuer set ci --max-lifetime 1h',
    'token create jobs --for ann --issuer ci --claim sub=job',
    'issuer list',
    'issuer show pods',
    'issuer test pods --jwt-file jwt',
    'issuer remove ci',
    'config policy put shop/other --to 1 --bake 1m --require-signal',
    'config policy list shop',
    'config policy delete shop/other',
    'config reject {rejected}',
    'service weight shop/cart/shared 9',
    'plan git',
    'describe described --namespace applied',
    'context set local --endpoints {address}',
    'context list',
  ])
    await session.cli(`${line} --json`);
  // QUORATE_ENDPOINTS would take precedence over the context.
  for (const line of ['context use local', 'context current', 'logout', 'context remove local'])
    await session.cli(`${line} --json`, { endpoints: '' });
}

async function workloadLogin(session: Session): Promise<void> {
  await enableAuth(session);
  await session.http('GET /api/v1/config/prod/plain', undefined, { token: jwt() });
  await session.cli('login --jwt-file jwt --out exchanged --json');
  await runAsRoot(session, 'auth disable --yes --json');
}

async function rest(session: Session): Promise<void> {
  session.values.set('address', session.address);
  await commands(session);
  await workloadLogin(session);

  await session.http('GET /api/v1/issuers');
  await session.http('PUT /api/v1/issuers/pods', { maxLifetimeMs: 3_600_000 });
  for (const name of ['pods', 'corp']) await session.http(`DELETE /api/v1/issuers/${name}`, {});
  await session.http('DELETE /api/v1/policies/shop/guarded/*', {});
  await session.http(`DELETE ${service}/instances/shared/weight`, {});
  await session.http(`PUT ${service}/instances/shared/status`, {
    status: 'DOWN',
    lease: session.fill('{thirdWorker}'),
  });
  await nacos(session, 'PUT', '&protectThreshold=0.2');
  await nacos(session, 'DELETE');

  const agent = { Key: 'k'.repeat(32), Address: '127.0.0.6' };
  for (const action of ['join', 'leave']) await session.http(`PUT /v1/internal/agent/${action}/agent-host`, agent);
  // A compaction records the deletions that it removes.
  const { revision } = z.object({ revision: z.number() }).parse(await session.http('GET /api/v1/namespaces'));
  await session.http('POST /v3/kv/compaction', { revision: String(revision) });
}

export const stage040: Stage = {
  since: '0.4.0',
  async write(session) {
    for (const write of [issuers, documents, directory, instances, chatBot]) await write(session);
    await nacos(session, 'POST', '&protectThreshold=0.5&metadata=team%3Dshop');
  },
  async read(session) {
    for (const path of paths) await session.http(`GET /api/v1/${path}`);
    await nacos(session, 'GET');
    await readLists(session);
  },
  steps,
  rest,
};
