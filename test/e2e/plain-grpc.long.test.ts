/** Runs examples/plain-grpc against members that fail. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { it } from 'vitest';
import { present } from '../../src/base/assert.js';
import { connect } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { startExample } from '../support/plain-grpc.js';
import { parseSource } from '../support/source-files.js';
import { until } from '../support/until.js';

const directory = path.resolve(import.meta.dirname, '../../examples/plain-grpc');
const greeter = { namespace: 'demo', service: 'greeter', address: '127.0.0.1' };

it('imports only the two gRPC packages', ({ expect }) => {
  const imported = readdirSync(directory)
    .filter((name) => name.endsWith('.mjs'))
    .flatMap((name) => parseSource(name, readFileSync(path.join(directory, name), 'utf8')).imports)
    .map(({ specifier }) => specifier)
    .filter((specifier) => !/^(?:node:|\.\/)/.test(specifier));
  expect(new Set(imported)).toEqual(new Set(['@grpc/grpc-js', '@grpc/proto-loader']));
});

it.for([
  { words: ['g2', 'abc'], endpoints: '127.0.0.1:1', error: 'usage:' },
  { words: [], endpoints: '127.0.0.1:1/', error: 'expected host:port' },
])('rejects invalid input with $error', async ({ words, endpoints, error }, context) => {
  const { expect } = context;
  const { program } = startExample(context, { QUORATE_ENDPOINTS: endpoints }, words);
  expect(await program.ended()).toMatchObject({ code: 1, errors: expect.stringContaining(error) });
});

it.concurrent('keeps its lease and misses no change while the leader and its own member fail', async (context) => {
  const { expect, onTestFinished } = context;
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster.stop());
  const leader = await cluster.leader();
  const { auth } = cluster.client();
  await auth.addRole('greeter', ['service register demo/greeter', 'config read demo/greeting']);
  await auth.addUser('greeter', { roles: ['greeter'] });
  await auth.enable('root', 'a password');
  const root = connect({ endpoints: cluster.endpoints, user: 'root', password: 'a password', timeoutMs: 60_000 });
  onTestFinished(() => root.close());
  const { secret } = await root.auth.createToken('example', { user: 'greeter', ttlMs: 3_600_000 });
  const publish = (value: string) => root.config.put('demo/greeting', value);

  const endpoints = [...cluster.others(leader), leader].map((name) => cluster.member(name).client);
  const env = { QUORATE_ENDPOINTS: endpoints.join() };
  expect(await startExample(context, env).program.ended()).toMatchObject({
    code: 1,
    errors: expect.stringContaining('UNAUTHENTICATED'),
  });
  const { program, printed, shows } = startExample(context, { ...env, QUORATE_TOKEN: secret });
  const ownMember = () => {
    const address = program.errors.match(/(?<=trying )\S+/g)?.at(-1) ?? endpoints[0];
    const member = cluster.members.find(({ client }) => client === address);
    return present(member, 'the example uses a member').name;
  };
  const restart = async (name: string) => {
    cluster.boot(name);
    const probe = connect({ endpoints: [cluster.member(name).client], token: secret, timeoutMs: 60_000 });
    await probe.registry.listServices('demo').finally(() => probe.close());
  };
  await shows('instances:', '127.0.0.1:8080');
  await shows('greeting:', 'none');

  await cluster.kill(leader);
  await publish('a');
  await shows('greeting:', 'a');
  await restart(leader);

  // The program is paused during these changes, so only a resumed watch can deliver both.
  const killed = ownMember();
  program.signal('SIGSTOP');
  await cluster.kill(killed);
  await publish('b');
  await publish('c');
  program.signal('SIGCONT');
  await shows('greeting:', 'c');
  await restart(killed);

  // Nothing renews this lease. It has the example's TTL, so its expiry shows that the example's was renewed.
  await root.registry.grant({ ...greeter, id: 'control', port: 1 }, { ttlMs: 10_000 });
  await shows('instances:', '127.0.0.1:8080 127.0.0.1:1');
  await cluster.signal(ownMember(), 'SIGSTOP');
  await shows('instances:', '127.0.0.1:8080');
  await root.config.delete('demo/greeting');
  await shows('greeting:', 'none');
  expect(printed('greeting:')).toEqual(['none', 'a', 'b', 'c', 'none']);
  expect(printed('registered')).toHaveLength(1);

  program.signal('SIGTERM');
  expect(await program.ended()).toMatchObject({ code: 0 });
  expect(await root.registry.listInstances('demo', 'greeter')).toEqual([]);
});

it.concurrent('starts over on a re-created cluster, and stops when its instance is replaced', async (context) => {
  const { expect, onTestFinished } = context;
  const cluster = await TestCluster.start({ members: 1, tls: true });
  onTestFinished(() => cluster.stop());
  const ca = path.join(cluster.directory, 'trusted.pem');
  writeFileSync(ca, present(cluster.tls?.ca, 'the cluster has a CA'));
  const { program, printed, shows } = startExample(context, {
    QUORATE_ENDPOINTS: cluster.endpoints.join(),
    QUORATE_CACERT: ca,
  });
  await shows('instances:', '127.0.0.1:8080');
  await shows('greeting:', 'none');

  // The new cluster's revision is first above the one that the watches resume from, and then below it.
  for (const [value, otherWrites] of [
    ['ahead', 20],
    ['behind', 0],
  ] as const) {
    const registrations = printed('registered').length;
    program.signal('SIGSTOP');
    await cluster.kill('n1');
    await cluster.removeData('n1');
    cluster.boot('n1');
    await cluster.leader();
    const { config } = cluster.client();
    await config.put('demo/greeting', value);
    for (let i = 0; i < otherWrites; i++) await config.put('demo/other', String(i));
    program.signal('SIGCONT');
    await shows('greeting:', value);
    await until('it registers again', () => printed('registered').length > registrations);
  }

  await cluster.client().registry.grant({ ...greeter, id: 'g1', port: 1 }, { ttlMs: 60_000 });
  expect(await program.ended()).toMatchObject({
    code: 1,
    errors: expect.stringContaining('another process has registered g1'),
  });
});

it.concurrent('keeps the old value of a secret whose next version is withheld, and reports it', async (context) => {
  const { expect, onTestFinished } = context;
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const { auth, config, secrets } = cluster.client();
  await quorate(cluster, 'secrets', 'keygen', 'k1', '--file', 'secrets.keys');
  await secrets.use('k1');
  await config.put('demo/greeting', 'plain');
  await auth.addRole('greeter', ['service register demo/greeter', 'config read demo/greeting']);
  await auth.addUser('greeter', { roles: ['greeter'] });
  await auth.enable('root', 'a password');
  const root = connect({ endpoints: cluster.endpoints, user: 'root', password: 'a password', timeoutMs: 60_000 });
  onTestFinished(() => root.close());
  const { secret } = await root.auth.createToken('example', { user: 'greeter', ttlMs: 3_600_000 });
  const env = { QUORATE_ENDPOINTS: cluster.endpoints.join(), QUORATE_TOKEN: secret };
  const { program, printed, shows } = startExample(context, env);
  await shows('greeting:', 'plain');

  await root.config.put('demo/greeting', 'hidden', { secret: true });
  await until('it reacts', () => program.errors !== '' || printed('greeting:').length > 1);
  expect(printed('greeting:')).toEqual(['plain']);
  expect(program.errors).toContain('version 2 of demo/greeting is withheld');

  const late = startExample(context, env, ['g2']);
  await until('a snapshot reports it too', () => late.program.errors.includes('is withheld'));
  expect(late.printed('greeting:')).toEqual([]);
});

it.concurrent("prints a quota's rejection instead of retrying it, but waits out a rate limit", async (context) => {
  const { expect, onTestFinished } = context;
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const { quotas, registry } = cluster.client();
  const env = { QUORATE_ENDPOINTS: cluster.endpoints.join() };
  const demo = { scope: 'namespace', name: 'demo' } as const;
  await registry.grant({ ...greeter, id: 'first', port: 1 }, { ttlMs: 600_000 });
  await quotas.set(demo, { instances: 1 });
  const { program } = startExample(context, env);
  await until('it reacts', () => program.errors !== '');
  expect(program.errors).toMatch(/^error: .*quota/);
  expect(await program.ended()).toMatchObject({ code: 1 });

  await quotas.set(demo, { instances: 10 });
  await quotas.set({ scope: 'anonymous' }, { writesPerSecond: 1 });
  const limited = ['g1', 'g2', 'g3', 'g4'].map((id) => ({ id, ...startExample(context, env, [id]) }));
  for (const { id, shows } of limited) await shows('registered', `demo/greeter/${id}`);
});
