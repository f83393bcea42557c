/** Which histories of another instance make `quorate run --restart` reject a change. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { InstanceStatus, QuorateClient, Registration } from '../../../src/client/index.js';
import { RestartTurns } from '../../../src/programs/run/restart-turns.js';
import { TestCluster } from '../../support/cluster.js';
import { until } from '../../support/until.js';

const restarting = ['DRAINING', 'restart for new configuration c1'] as const;
const failed = ['DRAINING', 'did not start with configuration c1'] as const;
const another = ['DRAINING', 'restart for new configuration c0'] as const;
const down = ['DOWN', ''] as const;
const up = ['UP', ''] as const;
type Step = readonly [InstanceStatus, string] | 'gone';

let cluster: TestCluster;
let client: QuorateClient;
let services = 0;
beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1 });
  client = cluster.client();
});
afterAll(() => cluster?.stop());

async function pair() {
  const service = `web-${++services}`;
  const instanceOf = (id: string) => ({ namespace: 'prod', service, id, address: '127.0.0.1', port: 5000 });
  const other = await client.registry.register(instanceOf('other'));
  const instance = instanceOf('own');
  const own = await client.registry.register(instance);
  const { revision } = await client.config.put(`prod/${service}`, 'new');
  const reports: string[] = [];
  const report = (_event: string, message: string) => reports.push(message);
  const turns = new RestartTurns(own, { client, instance, report } as never);
  const change = { documents: new Map(), isRollback: false, afterRevision: revision };
  const take = (changeId = 'c1', changed = {}) =>
    turns.take(changeId, { ...change, ...changed }, new AbortController().signal).then(
      () => 'granted',
      (error: Error) => error.message,
    );
  return { other, take, reports, register: () => client.registry.register(instanceOf('other')) };
}

async function play(other: Registration, steps: readonly Step[]): Promise<void> {
  for (const step of steps) await (step === 'gone' ? other.close() : other.setStatus(step[0], { reason: step[1] }));
}

const rejected = /^not restarted, because other /;
const histories: [string, Step[], RegExp][] = [
  ['fails and ends at once', [failed, down, 'gone'], rejected],
  ['fails and disappears', [failed, 'gone'], rejected],
  ['ends', [down, 'gone'], rejected],
  ['disappears', ['gone'], rejected],
  ['fails, and then applies another change', [failed, another, up], rejected],
  ['fails, and succeeds in a second try', [failed, restarting, up], /^granted$/],
  ['returns', [up], /^granted$/],
  ['returns, and is scaled down', [up, 'gone'], /^granted$/],
];

describe.each(histories)('an instance that restarts and %s', (_name, steps, expected) => {
  it('while this one waits', async () => {
    const { other, take, reports } = await pair();
    await play(other, [restarting]);
    const result = take();
    await until('it waits', () => reports.length > 0);
    await play(other, steps);
    // A failure that is resolved may have been seen, and the rejection is then retried.
    const first = await result;
    if (expected === rejected || !steps.includes(failed)) expect(first).toMatch(expected);
    expect(await take()).toMatch(expected);
  });

  it('before this one receives the change', async () => {
    const { other, take } = await pair();
    await play(other, [restarting, ...steps]);
    expect(await take()).toMatch(expected);
  });
});

it('a failure ends when a new run of that instance serves', async () => {
  const { other, take, register } = await pair();
  await play(other, [restarting, failed, another, up]);
  expect(await take()).toMatch(/other failed to start/);
  await other.close();
  await register();
  expect(await take()).toBe('granted');
});

it('a loss outlasts a compaction, concerns only its change, and ends when the instance is back', async () => {
  const { other, take, register } = await pair();
  await play(other, [restarting, 'gone']);
  expect(await take()).toMatch(rejected);
  const { revision } = await client.config.put('prod/unrelated', 'value');
  await client.cluster.compact();
  expect(await take('c1', { afterRevision: revision })).toMatch(rejected);
  expect(await take('c2')).toBe('granted');
  expect(await take('c1', { isRollback: true })).toBe('granted');
  await register();
  expect(await take()).toBe('granted');
});
