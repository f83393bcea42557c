import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { withNewKey } from '../../src/server/secrets/key-file.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';
import { WebhookReceiver } from '../support/webhook-receiver.js';

const dayMs = 86_400_000;
const password = 'correct horse';
let cluster: TestCluster;
let root: QuorateClient;
let receiver: WebhookReceiver;

beforeAll(async () => {
  [cluster, receiver] = await Promise.all([TestCluster.start(), WebhookReceiver.start()]);
  const write = (name: string, text: string) =>
    writeFileSync(path.join(cluster.directory, name), text, { mode: 0o600 });
  write('secrets.keys', withNewKey('', 'k1'));
  write('password', password);
  const client = cluster.client();
  await client.secrets.use('k1');
  for (const key of ['web/password', 'db/password'])
    await client.config.put(`prod/${key}`, 'hunter2', { secret: true });
  await client.webhooks.create('tokens', receiver.url(), { events: ['token'] });
  await client.auth.addRole('api', ['config secrets prod/*', 'service register prod/api']);
  await client.auth.addUser('api', { roles: ['api'] });
  await client.auth.addUser('nobody');
  await client.auth.enable('root', password);
  root = connect({ endpoints: cluster.endpoints, user: 'root', password });
});
afterAll(async () => {
  await Promise.all([root?.close(), receiver?.close()]);
  await cluster?.stop();
});

const asRoot = (...line: string[]) => quorate(cluster, ...line, '--user', 'root', '--password-file', 'password');

async function clientWithToken(name: string, ttlMs: number) {
  const { secret: token } = await root.auth.createToken(name, { user: 'api', ttlMs });
  const client = connect({ endpoints: cluster.endpoints, token });
  onTestFinished(() => client.close());
  return client;
}

async function tokensInMetrics(member: string) {
  const authorization = `Basic ${btoa(`root:${password}`)}`;
  const page = await (
    await fetch(`http://${cluster.member(member).client}/metrics`, { headers: { authorization } })
  ).text();
  return [...page.matchAll(/^quorate_token_expiry_timestamp_seconds\{user="api",token="(.+)"\}/gm)].map(
    ([, name]) => name,
  );
}

it('announces the expiry of a token in use once, through a killed leader, until it is revoked', async () => {
  await clientWithToken('unused', 2 * dayMs);
  for (const [name, ttlMs] of [
    ['new', 90 * dayMs],
    ['brief', 3_600_000],
  ] as const)
    await (await clientWithToken(name, ttlMs)).auth.whoAmI();
  const ending = await clientWithToken('ending', 10 * dayMs);
  await ending.auth.whoAmI();
  await until('the event arrives', () => receiver.payloads().length > 0);
  const { token } = await ending.auth.whoAmI();
  const data = { user: 'api', name: 'ending', expiresAtMs: token?.expiresAt.getTime() };
  expect(receiver.payloads()).toMatchObject([{ type: 'token.expiring', data }]);
  await until('the delivery is recorded', async () => (await root.webhooks.get('tokens')).backlog === 0);

  const { leaderName: leader } = await root.cluster.status();
  await cluster.kill(leader);
  await ending.auth.whoAmI();
  for (const name of cluster.others(leader)) expect(await tokensInMetrics(name)).toEqual(['ending']);
  cluster.boot(leader);
  const { findings } = JSON.parse((await asRoot('doctor', '--json')).output);
  expect(findings.filter(({ check }: { check: string }) => check === 'tokens')).toMatchObject([
    { state: 'warning', found: expect.stringContaining('token ending of api is in use and expires') },
  ]);
  expect(await root.webhooks.get('tokens')).toMatchObject({ backlog: 0 });
  expect(receiver.payloads()).toHaveLength(1);

  await root.auth.revokeToken('ending', { user: 'api' });
  await until('the metric is gone', async () => (await tokensInMetrics(cluster.others(leader)[0] ?? '')).length === 0);
});

it('counts a stream that was opened before the warning period as use', async () => {
  const client = await clientWithToken('watching', 4_000);
  const watch = client.registry.watch({ namespace: 'prod', services: ['api'] });
  await watch[Symbol.asyncIterator]().next();
  await until('the event arrives', () => receiver.payloads().some(({ data }) => data.name === 'watching'));
});

it('says that the token, not the role, forbids a secret, and --secrets allows it', async () => {
  const create = (name: string, ...flags: string[]) =>
    asRoot('token', 'create', name, '--out', name, '--for', ...flags);
  const get = (token: string, key: string) => quorate(cluster, 'config', 'get', `prod/${key}`, '--token-file', token);
  await Promise.all([
    create('plain', 'api'),
    create('all', 'api', '--secrets'),
    create('web', 'api', '--secrets', '--grant', 'config read prod/web/*'),
  ]);
  const { errors } = await get('plain', 'web/password');
  expect(errors).toContain('may read it, but the token may not; create a token with --secrets');
  expect(errors).not.toContain('administrator');
  const narrow = await quorate(cluster, 'service', 'instances', 'prod/api', '--token-file', 'web');
  expect(narrow.errors).toContain("its user has it, but the token's own grants do not");
  expect((await get('all', 'db/password')).output).toContain('hunter2');
  expect((await get('web', 'web/password')).output).toContain('hunter2');
  expect((await get('web', 'db/password')).errors).toContain('PERMISSION_DENIED');
  expect((await create('none', 'nobody', '--secrets')).errors).toContain('the token can read no secrets');

  const tokens = await root.auth.tokens({ user: 'api' });
  expect(Object.fromEntries(tokens.map(({ name, permissions }) => [name, permissions]))).toMatchObject({
    plain: ['config read prod/*', 'service register prod/api'],
    all: ['config secrets prod/*', 'service register prod/api'],
    web: ['config secrets prod/web/*'],
  });
});
