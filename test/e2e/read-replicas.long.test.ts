/** A learner that is marked as a read replica shares the clients and the health checks (docs/operations/deploy.md). */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { limits } from '../../src/base/limits.js';
import { connectWith, type QuorateClient } from '../../src/client/client.js';
import { InstanceDetails } from '../../src/wire/http/services.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

const programs = 24;
const checkedIds = Array.from({ length: 16 }, (_, i) => `c${i}`);
const document = 'prod/counter';
const password = 'a long enough password';

let cluster: TestCluster;
let admin: QuorateClient;
const clients: QuorateClient[] = [];
/** The values that each program's watch has delivered. */
const received: number[][] = [];
const lost: string[] = [];
let published = 0;

beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1, limits: { balanceRoundMs: 200, replicaLagMs: 2_000 } });
  await cluster.prepareJoiner('r1');
  cluster.boot('r1', { flags: ['--stay-learner'] });
  await cluster.leader();
  const endpoints = cluster.member('n1').client;
  await cluster.pinned('n1').auth.enable('root', password);
  admin = connectWith({ endpoints, user: 'root', password }, { membersMs: Number.POSITIVE_INFINITY });
  await admin.auth.grant('anonymous', ['config read prod/counter', 'service read prod/checked']);
  await admin.auth.addRole('web', ['service register prod/web', 'config read prod/flag']);
  await admin.auth.addUser('web', { password, roles: ['web'] });
  const address = '127.0.0.1';
  const port = Number(cluster.member('n1').client.split(':')[1]);
  for (const id of checkedIds) {
    const checks = [{ kind: 'tcp', intervalMs: 500, timeoutMs: 400 }] as const;
    await admin.registry.grant(
      { namespace: 'prod', service: 'checked', id, address, port, checks },
      { ttlMs: 600_000 },
    );
  }
  await admin.config.put(document, '0');
  for (let i = 0; i < programs; i++) {
    const options = { endpoints, user: 'web', password, consumer: { name: `p${i}` } };
    const client = connectWith(options, { rebalanceMs: 500 });
    clients.push(client);
    const onStateChange = (state: string) => state === 'lost' && lost.push(`p${i}`);
    await client.registry.register(
      { namespace: 'prod', service: 'web', id: `p${i}`, address, port },
      { onStateChange },
    );
    await client.registry.view('prod', 'checked').ready();
    received.push(await follow(client));
  }
});

afterAll(async () => {
  await Promise.all([admin, ...clients].map((client) => client?.close()));
  await cluster.stop();
});

async function follow(client: QuorateClient): Promise<number[]> {
  const values: number[] = [];
  const view = client.config.view({ namespace: 'prod', key: 'counter' });
  await view.ready();
  view.onChange(() => values.push(Number(view.current.get('counter')?.text())));
  return values;
}

/** Publishes a change, so that there is traffic during every move, and counts the subscribers on the learner. */
async function subscribersOnLearner(): Promise<number> {
  await admin.config.put(document, String(++published));
  const { subscribers } = await admin.registry.listSubscribers('prod', 'checked');
  return subscribers.filter(({ member }) => member === 'r1').length;
}

/** Returns the names of the members that run the checks, or undefined while a check has no result. */
async function checkers(): Promise<string | undefined> {
  const names = new Set<string | undefined>();
  for (const id of checkedIds) {
    const response = await fetch(`http://${cluster.member('n1').client}/api/v1/services/prod/checked/instances/${id}`);
    names.add(InstanceDetails.parse(await response.json()).checks[0]?.last?.member);
  }
  return names.has(undefined) ? undefined : [...names].sort().join();
}

const untilCheckers = (names: string) => until(`${names} run the checks`, async () => (await checkers()) === names);
const untilShared = (atLeast = programs / 2 - 1) =>
  until(`the replica has ${atLeast} clients`, async () => (await subscribersOnLearner()) >= atLeast, 60_000, 50);

async function expectNothingLost(): Promise<void> {
  const all = Array.from({ length: published }, (_, i) => i + 1);
  await until('all changes have arrived', () => received.every((values) => values.at(-1) === published));
  for (const values of received) expect(values).toEqual(all);
  expect(lost).toEqual([]);
}

it('a plain learner gets no clients and no checks', async () => {
  await untilCheckers('n1');
  expect(await subscribersOnLearner()).toBe(0);
});

it('a read replica gets its share of both, and drains and adoption see its clients', async () => {
  await admin.cluster.setReadReplica('r1', true);
  await untilShared();
  await untilCheckers('n1,r1');
  expect(await subscribersOnLearner()).toBeLessThanOrEqual(programs / 2 + 1);
  const drained = await admin.registry.drain({ namespace: 'prod', service: 'checked', id: 'c0' });
  expect(drained).toMatchObject({ subscribers: programs, acknowledged: programs, silentMembers: [] });
  await until('each consumer is listed once', async () => (await admin.config.consumers(document)).total === programs);
  const { uptake } = await admin.config.put(document, String(++published), { waitMs: 30_000 });
  expect(uptake).toMatchObject({ total: programs, current: programs });
  await expectNothingLost();
});

it('the voter takes over from a killed replica, which is one again after its restart', async () => {
  await cluster.kill('r1');
  await untilCheckers('n1');
  cluster.boot('r1');
  await untilShared();
  const { members } = await cluster.pinned('r1').cluster.members();
  expect(members.filter(({ readReplica }) => readReplica)).toMatchObject([{ name: 'r1', learner: true }]);
  await expectNothingLost();
});

it('a replica that is cut off ends its streams and rejects even stale reads', async () => {
  const replica = cluster.pinned('r1');
  const read = () => replica.config.get(document, { consistency: 'serializable', timeoutMs: 200 }).catch(() => false);
  await cluster.signal('n1', 'SIGSTOP');
  await until('it rejects reads', async () => (await read()) === false);
  await until('it has ended its watches', async () => (await replica.cluster.status()).watchers < programs / 2);
  await cluster.signal('n1', 'SIGCONT');
  await until('it serves again', read);
  // Some clients may reconnect to the replica by themselves, and a small gap starts no rebalancing.
  await untilShared((programs - limits.rebalanceMinClients) / 2 + 1);
  await expectNothingLost();
});

it('clients and checks leave a learner that is unmarked, also during a release', async () => {
  await admin.config.put('prod/flag', 'old');
  const views = clients.map(({ config }) => config.view({ namespace: 'prod', key: 'flag' }));
  await Promise.all(views.map((view) => view.ready()));
  const flags = () => views.map(({ current }) => current.get('flag')?.text());
  const release = await admin.config.release('prod/flag', 'new', { steps: [{ count: programs / 2, forMs: 600_000 }] });
  await until('the canaries have it', () => flags().filter((flag) => flag === 'new').length === programs / 2);
  const before = flags();

  await admin.cluster.setReadReplica('r1', false);
  await until('the learner has no clients', async () => (await subscribersOnLearner()) === 0, 60_000, 50);
  await untilCheckers('n1');
  await expectNothingLost();
  expect(flags()).toEqual(before);
  expect(await admin.config.releases.get(release)).toMatchObject({ state: 'RUNNING' });
});
