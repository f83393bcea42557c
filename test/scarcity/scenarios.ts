import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { MiB } from '../../src/base/limits/units.js';
import { minMemoryBytes } from '../../src/base/memory/budgets.js';
import type { Finding } from '../../src/cli/doctor/findings.js';
import { until } from '../support/until.js';
import type { Burst, Load } from './load.js';
import { bulkKeys, reasonOf } from './protocols.js';
import { openViews, readTrees } from './readers.js';
import type { Resources, Site } from './site.js';

export interface Scene {
  readonly site: Site;
  readonly load: Load;
  report(text: string): void;
}

interface Scenario {
  readonly resources: Resources;
  run(scene: Scene): Promise<void>;
}

const chartDefaultMiB = 2_048;
const chartMinimumMiB = 512;
const MB = 1_000_000;
const waitMs = 120_000;

export const scenarios: Readonly<Record<string, Scenario>> = {
  memory: {
    resources: { memoryMiB: minMemoryBytes / MiB },
    async run(scene) {
      const { site, load, report } = scene;
      const member = await site.cluster.leader();
      report('documents of 200 KB, 32 at a time');
      await load.run({ protocol: 'documents', bytes: 200_000, count: 500, atOnce: 32, member });
      report('keys for two thirds of the quota');
      await load.run({ protocol: 'bulk', bytes: 100, count: 85_000 / bulkKeys, atOnce: 4 });
      await validateLargeDocument(scene, member);
      await incidents(scene, 20);
      await expectDiagnosis(scene, ['memory'], async () => {
        for (const name of site.names) await load.attempt({ protocol: 'etcd', bytes: MB, count: 24, member: name });
        // The load itself may have made the members wait for a CPU.
        await pause(31_000);
      });
    },
  },
  watchers: {
    resources: { memoryMiB: minMemoryBytes / MiB },
    run: async (scene) => openViews(scene, await scene.site.cluster.leader(), 60),
  },
  readers: {
    resources: { memoryMiB: minMemoryBytes / MiB },
    run: async (scene) => readTrees(scene, await scene.site.cluster.leader()),
  },
  'parent-cgroup': {
    resources: { memoryMiB: minMemoryBytes / MiB, isParent: true },
    async run({ site, load, report }) {
      const diagnosis = async () => (await site.doctor()).map(({ found, advice }) => `${found}: ${advice}`).join('\n');
      assert.match(await diagnosis(), /the process uses .* of 256 MiB/);
      report('writes of 1 MB, 60 at a time');
      await load.run({ protocol: 'etcd', bytes: MB, count: 60, atOnce: 60, member: await site.cluster.leader() });
      site.raiseMemory(chartMinimumMiB);
      assert.match(await diagnosis(), /now 512 MiB, .* 256 MiB .*restart/);
    },
  },
  cpu: {
    resources: { memoryMiB: chartDefaultMiB, cores: 0.2 },
    async run(scene) {
      await incidents(scene, 3);
      await expectDiagnosis(scene, ['cpu'], () => scene.load.run(...smallWrites(600)));
    },
  },
  fsync: {
    resources: { memoryMiB: chartDefaultMiB, syncMs: 400 },
    async run(scene) {
      await incidents(scene, 5);
      await expectDiagnosis(scene, ['disk'], () =>
        scene.load.run({ protocol: 'etcd', bytes: 100, count: 8, atOnce: 1 }),
      );
    },
  },
  'memory-and-cpu': {
    resources: { memoryMiB: chartMinimumMiB, cores: 0.25 },
    async run({ site, load, report }) {
      report('writes of 1 MB, 180 at a time');
      await load.run({ protocol: 'etcd', bytes: MB, count: 240, atOnce: 180, member: await site.cluster.leader() });
    },
  },
  'mapped-files': {
    resources: { memoryMiB: chartMinimumMiB },
    async run(scene) {
      scene.report('500 MB of values');
      await scene.load.run({ protocol: 'etcd', bytes: MB, count: 500, atOnce: 3 });
      await backUp(scene);
      await expectDiagnosis(scene, [], () => pause(2_000));
    },
  },
};

const smallWrites = (count: number): Burst[] =>
  (['documents', 'etcd', 'gateway', 'consul'] as const).map((protocol) => ({
    protocol,
    bytes: 100,
    count,
    atOnce: 32,
  }));

/** Each unit of `scale` adds five large writes, or 4 MB, which all start at once. */
function mixedWrites(scale: number): Burst[] {
  return [
    { protocol: 'documents', bytes: MB, count: scale, atOnce: scale },
    { protocol: 'etcd', bytes: MB, count: scale, atOnce: scale },
    { protocol: 'gateway', bytes: MB, count: scale, atOnce: scale },
    { protocol: 'consul', bytes: MB / 2, count: scale, atOnce: scale },
    { protocol: 'bulk', bytes: 1_000, count: Math.ceil(scale / 10), atOnce: 2 },
    ...smallWrites(16 * scale),
  ];
}

async function incidents(scene: Scene, scale: number): Promise<void> {
  const { site, load, report } = scene;
  const { cluster } = site;
  const [follower = ''] = cluster.others(await cluster.leader());
  report(`bursts without ${follower}`);
  await site.kill(follower);
  await load.run(...mixedWrites(scale), { protocol: 'etcd', bytes: MB, count: 20, atOnce: 2 });

  report('bursts with a Raft snapshot and a backup');
  site.boot(follower);
  const isInstalled = () => cluster.output(follower).includes('installed a Raft snapshot');
  await Promise.all([
    load.run(...mixedWrites(scale)),
    backUp(scene),
    until(`${follower} has installed a Raft snapshot`, isInstalled, waitMs),
  ]);

  const leader = await cluster.leader();
  report(`bursts in which the leader ${leader} is killed`);
  const before = load.acknowledged.length;
  const failOver = async (): Promise<void> => {
    await until('the burst is under way', () => load.acknowledged.length >= before + 8 * scale, waitMs);
    await site.kill(leader);
    await cluster.leader();
    site.boot(leader);
  };
  await Promise.all([load.run(...mixedWrites(scale)), failOver()]);
  await cluster.leader();
}

/** Parsing this document takes more memory than the smallest member has. */
async function validateLargeDocument({ site, report }: Scene, member: string): Promise<void> {
  const { config } = site.cluster.pinned(member);
  await config.schemas.put('checked/*', { type: 'array' });
  const outcome = await config
    .put('checked/list.yaml', '- 1\n'.repeat(250_000), { timeoutMs: 15_000 })
    .then(() => 'accepted', reasonOf);
  report(`a YAML list of 250,000 items with a schema: ${outcome}`);
  assert.match(outcome, /^(accepted|OVERLOADED|CHECK_TOO_COSTLY|DEADLINE_EXCEEDED)$/);
  await config.put('checked/list.yaml', '- 1\n', { timeoutMs: waitMs });
}

async function backUp({ site }: Scene): Promise<void> {
  const { code, errors } = await site.quorate('snapshot', 'save', 'backup.snapshot', '--timeout', '60s');
  assert.equal(code, 0, errors);
}

type Resource = Extract<Finding['check'], 'memory' | 'cpu' | 'disk'>;

/**
 * Waits until `doctor` names exactly these resources. It may name another for a while, because bursts do keep a small
 * host's CPUs and disk busy.
 * @param provoke a load that needs little but the scarce resource
 */
async function expectDiagnosis(
  { site, report }: Scene,
  expected: readonly Resource[],
  provoke: () => Promise<unknown>,
): Promise<void> {
  report(`doctor must name ${expected.join(' and ') || 'no resource'}`);
  const deadline = performance.now() + 90_000;
  for (;;) {
    await provoke();
    const problems = (await site.doctor()).filter(({ state }) => state !== 'ok');
    const lines = problems.map(({ check, of, found }) => `${check} ${of}: ${found}`).join('\n        ');
    report(lines || 'no findings');
    const named = ['memory', 'cpu', 'disk'].filter((resource) => problems.some(({ check }) => check === resource));
    if (named.join() === expected.join()) return;
    assert(performance.now() < deadline, `doctor names ${named.join(' and ') || 'no resource'}`);
  }
}

export async function expectNoLoss({ load, report }: Scene): Promise<void> {
  const { rejected, unavailable } = load.setbacks;
  report(`reading ${load.acknowledged.length} writes back (${rejected} rejections, ${unavailable} other retries)`);
  const lost = await load.lost();
  assert(lost.length === 0, `${lost.length} acknowledged writes do not read back, such as ${lost[0]}`);
}
