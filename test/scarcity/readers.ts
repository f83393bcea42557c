/** Readers and watchers that need more memory together than a member has. Every one of them must finish. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { mebibytes } from '../../src/base/bytes.js';
import type { QuorateError } from '../../src/base/errors.js';
import { until } from '../support/until.js';
import { reasonOf } from './protocols.js';
import type { Scene } from './scenarios.js';

const waitMs = 120_000;
/** Far more than a member needs to recover, since the host may be busy. */
const recoveryMs = 30_000;

/** Opens views of 40 documents of 100 KB together, and waits until each has the documents and then a change. */
export async function openViews({ site, report }: Scene, member: string, count: number): Promise<void> {
  const { config } = site.cluster.pinned(member);
  for (let i = 0; i < 40; i++) await config.put(`viewed/${i}`, String(i).padEnd(100_000, 'x'));
  report(`${count} views of 4 MB`);
  const selection = { namespace: 'viewed', prefix: '' };
  const views = Array.from({ length: count }, () => site.cluster.pinned(member).config.view(selection));
  const haveAll = (size: number) => views.every((view) => view.current.size === size);
  try {
    await until('every view is complete', () => haveAll(40), waitMs);
    await config.put('viewed/new', 'x');
    await until('every view has the change', () => haveAll(41), waitMs);
  } finally {
    for (const view of views) view.close();
  }
}

/** Reads a growing tree with Consul's `?recurse`, which has no pages. */
export async function readTrees(scene: Scene, member: string): Promise<void> {
  const { load, report } = scene;
  const reader = load.at(member);
  const grow = (count: number) => load.run({ protocol: 'consul', bytes: 500_000, count, atOnce: 3, member });
  await grow(70);
  report('one list of 35 MB');
  assert.equal(await reader.recurse('consul/'), 70);
  await expectValidation(scene, member);

  report('six lists of 35 MB at once');
  const persist = async (prefix: string): Promise<void> => {
    while ((await reader.recurse(prefix)) === 'rejected') await pause(1_000 + 4_000 * Math.random());
  };
  // Different prefixes, because equal queries would share one response.
  await Promise.all(['c', 'co', 'con', 'cons', 'consu', 'consul'].map(persist));

  for (const [more, total] of [
    [90, 160],
    [140, 300],
  ] as const) {
    await grow(more);
    const outcome = await reader.recurse('consul/');
    report(`one list of ${total / 2} MB: ${outcome === total ? 'served' : outcome}`);
    assert(outcome === total || outcome === 'rejected');
    await expectValidation(scene, member);
  }

  report('all of it in an etcd txn that writes');
  assert.match((await reader.readInWrite('consul/', 'consul0')).text, /the response is at least \d{8} bytes/);
}

/** Merging a layer needs a thread, which is the first thing that a member gives up. */
async function expectValidation({ site, report }: Scene, member: string): Promise<void> {
  const { config, cluster } = site.cluster.pinned(member);
  const startedAt = performance.now();
  const changes = [
    { name: 'layered/base', put: { at: startedAt } },
    { name: 'layered/app', put: {}, layers: ['layered/base'] },
  ];
  const isAccepted = () =>
    config.publish(changes).then(
      () => true,
      (error: QuorateError) =>
        ['OVERLOADED', 'DEADLINE_EXCEEDED', 'NO_QUORUM'].includes(reasonOf(error)) ? false : Promise.reject(error),
    );
  try {
    await until(`${member} merges a layer`, isAccepted, recoveryMs, 500);
  } finally {
    const ms = Math.round(performance.now() - startedAt);
    const { memory } = await cluster.status();
    report(`${member} holds ${mebibytes(memory?.unreclaimableBytes ?? 0)}, after ${ms} ms of merging a layer`);
  }
}

/** Once the load has ended, every member accepts everything again, without a restart. */
export async function expectRecovery(scene: Scene): Promise<void> {
  const { site, load } = scene;
  for (const member of site.running) {
    await expectValidation(scene, member);
    const acceptsAll = async () => (await load.rejecting(member, 400_000)).length === 0;
    await until(`${member} accepts a large write in every protocol`, acceptsAll, recoveryMs, 500);
    const view = site.cluster.pinned(member).config.view({ namespace: 'layered', prefix: '' });
    await until(`${member} serves a watch`, () => view.current.size === 2, recoveryMs).finally(() => view.close());
  }
}
