/** Runs each procedure of the page, and then tries everything that the old party had. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { CertificateFolder } from '../../src/cli/pki/folder.js';
import { type ConnectOptions, connect, type QuorateClient } from '../../src/client/index.js';
import { FakeTerminal } from '../cli/fake-terminal.js';
import { runCli } from '../cli/run-cli.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';
import { WebhookReceiver } from '../support/webhook-receiver.js';
import { Page } from './page.js';
import { perform } from './procedure.js';
import { callsIn } from './shell.js';

const page = new Page('docs/operations/take-access-away.md');
const home = process.cwd();
const later = { at: '+1h' };
let cluster: TestCluster;
let receiver: WebhookReceiver;
let certificates: CertificateFolder;
let token = '';
let root: QuorateClient;

beforeAll(async () => {
  [cluster, receiver] = await Promise.all([
    TestCluster.start({ tls: { clients: 'optional' } }),
    WebhookReceiver.start(),
  ]);
  process.chdir(cluster.directory);
  certificates = new CertificateFolder(path.join(cluster.directory, 'certs'));
  const { auth } = cluster.client();
  await auth.addUser('operator', { roles: ['root'] });
  token = (await auth.createToken('tests', { user: 'operator', grants: ['admin'] })).secret;
  await auth.enable('root', 'of root');
  root = connect({ endpoints: cluster.endpoints, tls: cluster.tls, token });
  await type('quorate secrets keygen k1\nquorate secrets use k1');
  await root.webhooks.create('control', receiver.url('/control'));
  await root.auth.addRole('prod', 'config write prod');
});

afterAll(async () => {
  process.chdir(home);
  await root?.close();
  await Promise.all([cluster?.stop(), receiver?.close()]);
});

/** Runs commands in an administrator's terminal, and returns all that they print. */
async function type(commands: string, ...answers: string[]): Promise<string> {
  let printed = '';
  for (const [, ...line] of callsIn(commands)) {
    const terminal = Object.assign(new FakeTerminal(), { interactive: true, ask: async () => answers.shift() });
    const environment = { QUORATE_CACERT: certificates.file('ca.crt') };
    const { code, output, errors } = await runCli(line, { endpoints: cluster.endpoints, token, environment, terminal });
    expect(code, `${line.join(' ')}: ${errors}`).toBe(0);
    printed += `${output}${errors}\n`;
  }
  expect(answers, 'unused answers').toEqual([]);
  return printed;
}

function as(options: Partial<ConnectOptions>): QuorateClient {
  const client = connect({ endpoints: cluster.endpoints, tls: cluster.tls, ...options });
  onTestFinished(() => client.close());
  return client;
}

function withCertificate({ cert, key }: { cert: string; key: string }): Partial<ConnectOptions> {
  return { tls: { ca: certificates.trusted, cert: readFileSync(cert), key: readFileSync(key) } };
}

/** Returns the names of the credentials that can read a document. */
async function working(credentials: Record<string, Partial<ConnectOptions>>, name = 'prod/any'): Promise<string[]> {
  const tries = Object.entries(credentials).map(([label, options]) =>
    as(options)
      .config.get(name)
      .then(
        () => label,
        // Only a denial counts. An unreachable cluster proves nothing.
        (error) => ([7, 16].includes(error.code) ? [] : Promise.reject(error)),
      ),
  );
  return (await Promise.all(tries)).flat();
}

/** Publishes a document, and returns the paths that were sent its event. */
async function notified(name: string): Promise<string[]> {
  await root.config.put(name, 'new');
  const key = name.slice(name.indexOf('/') + 1);
  const paths = () => receiver.requests.filter(({ body }) => body.includes(key)).map((each) => each.path);
  await until('the event is delivered', () => paths().length > 0);
  await until('no backlog is left', async () => (await root.webhooks.list()).every(({ backlog }) => backlog === 0));
  return [...new Set(paths())];
}

async function openProposals(): Promise<number[]> {
  const ids: number[] = [];
  for await (const { id } of root.config.proposals.list()) ids.push(id);
  return ids;
}

it('Someone leaves', async () => {
  await root.auth.addUser('eve', { password: 'of eve', roles: ['root'] });
  const password = { user: 'eve', password: 'of eve' };
  const eve = as(password);
  await eve.auth.addUser('bob', { password: 'set by eve', roles: ['prod'] });
  const had = {
    password,
    session: { token: (await eve.auth.login('eve', 'of eve')).session },
    token: { token: (await eve.auth.createToken('own')).secret },
    spare: { token: (await eve.auth.createToken('spare', { user: 'root', grants: ['admin'] })).secret },
    certificate: withCertificate(await certificates.addClient('eve')),
    bob: { user: 'bob', password: 'set by eve' },
  };
  await eve.webhooks.create('eve', receiver.url('/eve'));
  await as(had.spare).config.proposals.propose([{ name: 'prod/a', put: 'bad' }], later);
  const { id } = await root.config.proposals.propose([{ name: 'prod/b', put: 'bad' }], { ...later, approvals: 1 });
  await eve.config.proposals.approve(id);
  // Later changes fill the default list.
  await eve.auth.addUser('mallory', { roles: ['root'] });
  await Promise.all(Array.from({ length: 100 }, (_, at) => eve.config.put(`busy/${at}`, 'new')));
  expect(await working(had)).toEqual(Object.keys(had));

  await perform(page, 'Someone leaves', async (step) => {
    expect(await type(step('quorate user delete'), 'y')).toContain('by hand: quorate user passwd bob');
    await type(step('quorate user passwd'), 'of bob', 'of bob');
    const [access = '', recent = ''] = step('quorate changes').split('\n');
    expect(await type(access)).toMatch(/mallory.*bob/s);
    const others = await type(recent);
    expect(others).toContain('busy/99');
    expect(others).not.toContain('mallory');
  });
  expect(await working(had)).toEqual([]);
  expect(await openProposals()).toEqual([]);
  expect(await notified('prod/after-leaving')).toEqual(['/control']);
});

it('A credential leaked', async () => {
  await root.auth.addUser('ci', { roles: ['root'] });
  await root.auth.addUser('ann', { password: 'leaked', roles: ['prod'] });
  const password = { user: 'ann', password: 'leaked' };
  const deploy = { token: (await root.auth.createToken('deploy', { user: 'ci', grants: ['admin'] })).secret };
  const had = {
    deploy,
    spare: { token: (await as(deploy).auth.createToken('spare', { user: 'root', grants: ['admin'] })).secret },
    password,
    session: { token: (await root.auth.login('ann', 'leaked')).session },
    made: { token: (await as(password).auth.createToken('made')).secret },
  };
  await root.config.put('prod/limit', 'good');
  await as(had.deploy).config.releases.begin([{ name: 'prod/limit', put: 'bad' }], {
    manual: true,
    steps: [{ percent: 10 }],
  });
  for (const [key, options] of Object.entries(had))
    await as(options).config.proposals.propose([{ name: `prod/${key}`, put: 'bad' }], later);
  expect(await working(had)).toEqual(Object.keys(had));

  await perform(page, 'A credential leaked', async (step) => {
    // This time, run the listed commands instead of accepting the offer.
    const printed = await type(step('quorate token revoke'), 'n', 'new one', 'new one', 'n');
    for (const [, command = ''] of printed.matchAll(/to end it: (.*)/g))
      await type(command, ...(command.includes('token revoke') ? ['n'] : []));
    const used = await type(step('quorate audit --who ci'));
    expect(used).toMatch(/token add root\/spare.*prod\/deploy/s);
    expect(used).not.toContain('prod/spare');
    expect(await type(step('quorate audit --who root'))).toContain('prod/spare');
  });
  expect(await working(had)).toEqual([]);
  expect(await openProposals()).toEqual([]);
  expect((await root.config.releases.list('prod').next()).value).toMatchObject({ state: 'TAKEN_BACK' });
});

it('A namespace changes hands', async () => {
  await root.auth.addRole('research');
  await root.auth.addRole('discovery', 'service read *');
  await root.auth.addUser('gateway', { roles: ['discovery'] });
  await root.auth.addRole('old', ['config write lab', 'config secrets lab', 'service manage lab']);
  await root.auth.addUser('olga', { password: 'of olga', roles: ['old'] });
  const had = {
    password: { user: 'olga', password: 'of olga' },
    token: { token: (await root.auth.createToken('own', { user: 'olga', secrets: true })).secret },
    scoped: { token: (await root.auth.createToken('lab', { grants: ['config secrets lab'] })).secret },
  };
  await root.config.put('lab/password', 'old', { secret: true });
  await root.config.put('apollo-keys/lab/shop', 'k'.repeat(32), { secret: true });
  await root.config.put('prod/job.json', '{"$secret": "lab/password"}');
  await root.webhooks.create('old', receiver.url('/old'), { namespaces: ['lab'] });
  await as(had.password).config.proposals.propose([{ name: 'lab/a', put: 'bad' }], later);
  expect(await working(had, 'lab/password')).toEqual(Object.keys(had));

  await perform(page, 'A namespace changes hands', async (step) => {
    expect(await type(step('quorate config namespace lab --remove --dry-run'))).toContain('config edit prod/job.json');
    await root.config.put('prod/job.json', '{}');
    await type(step('quorate config namespace lab --remove'), 'y', 'y');
    const readers = await type(step('quorate cluster compact'));
    expect(readers).toContain('gateway');
    expect(readers).not.toContain('olga');
  });
  await root.config.put('lab/password', 'new', { secret: true });
  expect(await working(had, 'lab/password')).toEqual([]);
  await expect(as(had.password).registry.listInstances('lab', 'web')).rejects.toMatchObject({
    reason: 'PERMISSION_DENIED',
  });
  expect(await notified('lab/after-removal')).toEqual(['/control']);
  expect(await root.config.get('apollo-keys/lab/shop')).toBeUndefined();
  expect(await openProposals()).toEqual([]);
  expect(await root.auth.remains([{ namespace: 'lab' }])).toMatchObject({ items: [{ name: 'research' }] });
});

it("A member's host is retired", async () => {
  const data = cluster.dataDirectory('n3');
  await root.config.put('prod/password', 'old', { secret: true });
  // A session stands for all that the old signing key can sign.
  const had = { session: { token: (await root.auth.login('root', 'of root')).session } };
  const stolen = withCertificate({ cert: certificates.file('n3.crt'), key: certificates.file('n3.key') });
  const oldKeys = readFileSync('secrets.keys');
  expect(await working(had)).toEqual(['session']);

  await perform(page, "A member's host is retired", async (step) => {
    await type(step('quorate cluster remove'));
    await cluster.exitCode('n3');
    cpSync(data, `${data}-copy`, { recursive: true, filter: (file) => path.basename(file) !== 'reset' });
    execFileSync('sh', ['-ec', step('cp -R').replaceAll('/var/lib/quorate/n3', data)]);
    await type(step('quorate secrets rotate --session-key'), 'y');
  });
  expect([existsSync(data), readdirSync('n3-audit').length > 0]).toEqual([false, true]);
  expect(await working(had)).toEqual([]);

  // The step links to this section, whose command can be repeated.
  const again = { session: { token: (await root.auth.login('root', 'of root')).session } };
  await perform(new Page('docs/operations/security.md'), 'Rotate the session key', (step) =>
    type(step('quorate secrets rotate'), 'y'),
  );
  expect(await working(again)).toEqual([]);

  // With a copy of its directory, the member cannot return.
  renameSync(`${data}-copy`, data);
  cluster.boot('n3');
  await cluster.exitCode('n3');
  cluster.leave('n3');
  expect((await root.cluster.members()).members.map(({ name }) => name).sort()).toEqual(['n1', 'n2']);

  // The old master key opens no data key of this cluster.
  await root.config.put('prod/password', 'new', { secret: true });
  expect(readFileSync('secrets.keys')).not.toEqual(oldKeys);
  expect((await root.secrets.status()).keys).toMatchObject([
    { name: 'k1', dataKeys: 0 },
    { name: 'k2', inUse: true },
  ]);

  const connects = (options: Partial<ConnectOptions>, endpoint: string) =>
    as({ ...options, endpoints: [endpoint], token, timeoutMs: 1_000 })
      .auth.whoAmI()
      .then(Boolean, () => false);
  // Only a new CA ends the member's certificate, and that of a deleted user whose name is used again.
  const former = withCertificate(await certificates.addClient('dan'));
  await root.auth.addUser('dan');
  await root.auth.deleteUser('dan');
  await root.auth.addUser('dan', { roles: ['prod'] });
  expect(await working({ former })).toEqual(['former']);
  expect(await connects(stolen, cluster.member('n1').client)).toBe(true);
  await type('quorate certs rotate-ca\nquorate certs rotate-ca --finish');
  for (const name of ['n1', 'n2']) await certificates.addMember(name);
  const fresh = withCertificate(await certificates.addClient('fresh'));
  for (const endpoint of cluster.endpoints) {
    await until('the member has its new certificate', () => connects(fresh, endpoint), 60_000);
    for (const { tls } of [stolen, former])
      expect(await connects({ tls: { ...tls, ca: certificates.trusted } }, endpoint)).toBe(false);
  }
});
