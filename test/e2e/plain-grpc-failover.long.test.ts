/** Runs examples/plain-grpc/python, which follows "Failover" in common.proto, against members that fail. */
import { beforeAll, it } from 'vitest';
import { Network } from '../chaos/network.js';
import { isInstalled } from '../clients/contract/libraries.js';
import { TestCluster } from '../support/cluster.js';
import { failoverExample, startExample } from '../support/plain-grpc.js';
import { until } from '../support/until.js';

const hasPython = isInstalled('Python');
const patient = { timeoutMs: 60_000 };
let command: string[];

beforeAll(async () => {
  if (hasPython) command = await failoverExample();
}, 600_000);

it.skipIf(!hasPython).concurrent.for(['paused', 'cut off'])(
  'stays current and registered while its member is %s',
  async (fault, context) => {
    const { expect, onTestFinished } = context;
    const network = new Network();
    onTestFinished(() => network.close());
    const cluster = await TestCluster.prepare({ detours: network.detours });
    onTestFinished(() => cluster.stop());
    for (const member of cluster.members) await network.add(member, cluster.directory);
    for (const { name } of cluster.members) cluster.boot(name);
    const leader = await cluster.leader();
    const { config, registry } = cluster.pinned(leader);

    // The spare member is paused at first, so that both watches open on the member that will fail.
    const [faulty = '', spare = ''] = cluster.others(leader);
    await cluster.signal(spare, 'SIGSTOP');
    const env = { QUORATE_ENDPOINTS: [faulty, spare].map((name) => cluster.member(name).client).join() };
    const { printed, shows } = startExample(context, env, [], command);
    await shows('greeting:', 'none');
    await shows('instances:', '127.0.0.1:8080');
    await cluster.signal(spare, 'SIGCONT');
    await cluster.pinned(spare).config.listPage('demo', patient);

    if (fault === 'paused') await cluster.signal(faulty, 'SIGSTOP');
    else
      for (const other of cluster.others(faulty)) {
        network.block(faulty, other);
        network.block(other, faulty);
      }
    await config.put('demo/greeting', 'new', patient);
    // Nothing renews this lease. It outlasts the example's TTL, so its expiry shows that the example's was renewed.
    const control = { namespace: 'demo', service: 'greeter', id: 'control', address: '127.0.0.1', port: 1 };
    await registry.grant(control, { ttlMs: 12_000, ...patient });
    await shows('greeting:', 'new');
    await until('it sees the other lease expire', () => printed('instances:').slice(-2)[0]?.endsWith(':1'));
    expect(printed('instances:').at(-1)).toBe('127.0.0.1:8080');
    expect(printed('greeting:')).toEqual(['none', 'new']);
    expect(printed('registered')).toHaveLength(1);
  },
);

it.skipIf(!hasPython).concurrent('keeps its state and starts without a quorum, and recovers', async (context) => {
  const { expect, onTestFinished } = context;
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster.stop());
  const { config } = cluster.client();
  await config.put('demo/greeting', 'old', patient);
  const env = { QUORATE_ENDPOINTS: cluster.endpoints.join() };
  const early = startExample(context, env, [], command);
  await early.shows('greeting:', 'old');
  await early.shows('instances:', '127.0.0.1:8080');
  await cluster.pinned('n1').config.listPage('demo', patient);

  await cluster.kill('n2');
  await cluster.signal('n3', 'SIGSTOP');
  const late = startExample(context, env, ['p2', '8081'], command);
  await late.shows('greeting:', 'old');
  await late.shows('instances:', '127.0.0.1:8080');

  cluster.boot('n2');
  await config.put('demo/greeting', 'new', patient);
  for (const { program, shows } of [early, late]) {
    await shows('greeting:', 'new');
    await shows('instances:', '127.0.0.1:8080 127.0.0.1:8081');
    expect(program.errors).toBe('');
  }
  expect(early.printed('greeting:')).toEqual(['old', 'new']);
  expect(early.printed('registered')).toHaveLength(1);
});
