/** Single lasting faults, and the ordinary situations that must not be taken for them. */
import { describe, expect, it } from 'vitest';
import { findConditions } from '../../../src/base/conditions/table.js';
import { limits } from '../../../src/base/limits.js';
import { ClusterSurvey } from '../../../src/server/peer-query/cluster-survey.js';
import { type TestMember, tickMs } from '../harness.js';
import { diagnose } from './operator.js';
import { Scene } from './scene.js';

async function start(...options: Parameters<typeof Scene.start>) {
  const scene = await Scene.start(...options);
  const [a, b, ...others] = scene.cluster.followers as [TestMember, TestMember, ...TestMember[]];
  return { scene, cluster: scene.cluster, leader: scene.leader, a, b, others };
}

const both = (a: TestMember, b: TestMember) => [[a, b] as const, [b, a] as const];

/** Returns the members that report an age or a lag at any time from now on. */
function watchStaleness(scene: Scene): Set<string> {
  const stale = new Set<string>();
  scene.observe = () => {
    for (const member of scene.cluster.running)
      if (scene.freshnessOf(member).staleMs > 0 || member.running.status().lag) stale.add(member.name);
  };
  return stale;
}

async function commits(scene: Scene, member: TestMember): Promise<boolean> {
  const write = member.put('probe');
  await scene.run(500);
  return write.status === 'OK';
}

describe('a follower that hears the leader but cannot send', () => {
  it('reports its true age, is named by doctor, and recovers by itself', async () => {
    const { scene, cluster, leader, a, b } = await start();
    cluster.cut([
      [a, leader],
      [a, b],
    ])();
    await scene.run(30_000);
    const freshness = scene.freshnessOf(a);
    expect(scene.trueAgeMs(a)).toBeGreaterThan(10_000);
    expect(freshness.staleMs).toBeGreaterThanOrEqual(scene.trueAgeMs(a));
    expect(freshness.staleMs).toBeLessThan(32_000);
    expect(freshness).toMatchObject({ isCutOff: true, isLeftBehind: true });
    expect([a.running.status().leader, a.running.isCurrent]).toEqual([undefined, false]);
    expect(diagnose(cluster).join()).toMatch(`${a.name} cannot connect to`);
    expect(diagnose(cluster).filter((finding) => !finding.startsWith(a.name))).toEqual([]);

    cluster.heal();
    for (const other of [leader, b]) cluster.network.reset(a.id, other.id);
    await scene.run(2_000);
    expect(freshness).toMatchObject({ staleMs: 0, isCutOff: false, isLeftBehind: false });
    expect(diagnose(cluster)).toEqual([]);
  });

  it('reports its age even while its connections look open', async () => {
    const { scene, cluster, leader, a } = await start(1_000, 3_000, { bounds: { inflightAppends: 2 } });
    cluster.cut([[a, leader]]);
    await scene.run(8_000);
    expect(scene.freshnessOf(a).staleMs).toBeGreaterThanOrEqual(scene.trueAgeMs(a));
    expect(scene.trueAgeMs(a)).toBeGreaterThan(5_000);
    await scene.run(2_000);
    expect(diagnose(cluster)).toEqual([expect.stringMatching(`^${a.name}: .*no contact with a leader`)]);
  });

  it('does not take a firewall that refuses its connections for a lost quorum', async () => {
    const { scene, cluster, leader, a, b } = await start();
    cluster.cut([
      [a, leader],
      [a, b],
    ]);
    for (const { transport } of [leader, b]) if (transport) a.transport?.lose(transport, true);
    await scene.run(10_000);
    expect(scene.freshnessOf(a)).toMatchObject({ isCutOff: true, isQuorumLost: false });
  });
});

it('a member that restarts alone learns that the quorum is lost, but still gives its peers time to start', async () => {
  const { scene, leader, a, b } = await start();
  for (const member of [leader, a, b]) await member.crash();
  await a.start();
  Object.assign(a.transport ?? {}, { isRefusing: () => true });
  await scene.run(limits.staleAfterStartMs / 2);
  expect(scene.freshnessOf(a).isCutOff).toBe(false);
  await scene.run(limits.staleAfterStartMs);
  expect(scene.freshnessOf(a)).toMatchObject({ isCutOff: true, isQuorumLost: true });
});

it('a learner that hears nothing names no leader', async () => {
  const { scene, cluster } = await start();
  const learner = await cluster.addLearner();
  cluster.isolate(learner);
  await scene.run(3_000);
  expect(learner.running.status().leader).toBeUndefined();
});

it('learners need no link to each other', async () => {
  const { scene, cluster } = await start();
  cluster.cut(both(await cluster.addLearner(), await cluster.addLearner()))();
  await scene.run(12_000);
  expect(diagnose(cluster)).toEqual([]);
});

it('a follower that applies too slowly reports its age in the end', async () => {
  const { scene, cluster, a } = await start(1_000, 3_000, { bounds: { inflightAppends: 1, appendBytes: 1 } });
  a.stuckAt = () => true;
  scene.observe = () => void (cluster.now % 500 === 0 && a.finishWrite());
  await scene.run(40_000);
  expect(scene.trueAgeMs(a)).toBeGreaterThan(15_000);
  expect(scene.freshnessOf(a).staleMs).toBeGreaterThanOrEqual(scene.trueAgeMs(a));
  expect(scene.freshnessOf(a).staleMs).toBeLessThan(scene.trueAgeMs(a) + 3_000);
});

describe('a follower on a thin link', () => {
  async function startThin(share: number) {
    const started = await start();
    const { scene, leader, a } = started;
    scene.value = Buffer.alloc(2_000);
    return { ...started, link: scene.slowDown(leader, a, { bytesPerSecond: share * 6 * 2_000 }) };
  }

  it.each([0.33, 0.4])('that carries %f of the writes reports its true age from 10 s on', async (share) => {
    const { scene, a, link } = await startThin(share);
    const freshness = scene.freshnessOf(a);
    const watch = scene.watchOf(a);
    scene.observe = () => {
      const ageMs = scene.trueAgeMs(a);
      if (ageMs < 8_000) expect(freshness.staleMs).toBe(0);
      if (ageMs > 10_000) expect(freshness.staleMs).toBeGreaterThanOrEqual(ageMs);
      expect(freshness.staleMs).toBeLessThan(ageMs + 2_500);
      expect(watch.uninformedMs).toBeLessThan(2_500);
    };
    await scene.run(40_000);
    expect(scene.trueAgeMs(a)).toBeGreaterThan(20_000);
    expect([freshness.isCutOff, a.running.isCurrent]).toEqual([true, false]);

    scene.observe = () => {};
    link.quality = {};
    await scene.run(1_500);
    expect([freshness.staleMs, freshness.isCutOff, a.running.isCurrent]).toEqual([0, false, true]);
  });

  it('is a condition during one large import, although it answers no query in time', async () => {
    const { scene, leader, a } = await startThin(1);
    const conditions = async () => {
      const survey = new ClusterSurvey(leader.running, 'test').read();
      await scene.run(3_000, { isIdle: true });
      const { cluster } = await survey;
      return findConditions({ cluster }, 0).map(({ kind, subject }) => `${kind} ${subject}`);
    };
    leader.put('import', Buffer.alloc(200_000));
    expect(await conditions()).toEqual([]);
    await scene.run(5_000, { isIdle: true });
    expect(scene.freshnessOf(a).isCutOff).toBe(true);
    expect(await conditions()).toEqual([`member-behind ${a.name}`]);
    await scene.run(8_000, { isIdle: true });
    expect(await conditions()).toEqual([]);
  });
});

describe("the only voter's learner, which gets all its messages late,", () => {
  async function startLearner() {
    const scene = await Scene.start(1_000, 3_000, { size: 1 });
    const learner = await scene.cluster.addLearner();
    await scene.run(2_000);
    return { scene, learner, link: scene.slowDown(scene.leader, learner, {}), freshness: scene.freshnessOf(learner) };
  }

  it('reports its true age on a thin link from 20 s on, and recovers by itself', async () => {
    const { scene, learner, link, freshness } = await startLearner();
    scene.value = Buffer.alloc(2_000);
    link.quality = { bytesPerSecond: 3_000 };
    scene.observe = () => {
      const ageMs = scene.trueAgeMs(learner);
      if (ageMs < 8_000) expect(freshness.staleMs).toBe(0);
      if (ageMs > 20_000) expect(freshness.staleMs).toBeGreaterThanOrEqual(ageMs);
      expect(freshness.staleMs).toBeLessThan(ageMs + 2_500);
    };
    await scene.run(50_000);
    expect([scene.trueAgeMs(learner) > 25_000, freshness.isCutOff]).toEqual([true, true]);
    expect(learner.running.status().lag).toEqual({ isDisconnected: false, missesCommits: true });

    scene.observe = () => {};
    link.quality = {};
    await scene.run(1_500);
    expect([freshness.staleMs, freshness.isCutOff, learner.running.isCurrent]).toEqual([0, false, true]);
  });

  it('reports its age during one large write', async () => {
    const { scene, link, freshness } = await startLearner();
    link.quality = { bytesPerSecond: 4_000 };
    scene.leader.put('key', Buffer.alloc(120_000));
    await scene.run(20_000, { isIdle: true });
    expect(freshness.staleMs).toBeGreaterThanOrEqual(20_000);
    await scene.run(15_000, { isIdle: true });
    expect(freshness.staleMs).toBe(0);
  });

  it('reports its age before the first write that it would miss', async () => {
    const { scene, link, freshness } = await startLearner();
    for (let latencyMs = 500; latencyMs <= 20_000; latencyMs += 500) {
      link.quality = { latencyMs };
      await scene.run(500, { isIdle: true });
    }
    await scene.run(20_000, { isIdle: true });
    expect(freshness.staleMs).toBeGreaterThanOrEqual(20_000);
  });

  it("reports no age while its own disk and the voter's are slow", async () => {
    const { scene } = await startLearner();
    const stale = watchStaleness(scene);
    for (const member of scene.cluster.running) member.stuckAt = (synced) => synced;
    for (let writes = 0; writes < 10; writes++) {
      await scene.run(4_000);
      for (const member of scene.cluster.running) await member.finishWrite();
    }
    expect(stale).toEqual(new Set());
  });
});

it('a value whose transfer takes many election timeouts causes no election', async () => {
  const { scene, cluster, leader, a } = await start();
  const { term } = leader.running.status();
  for (const from of cluster.running)
    for (const to of cluster.running) if (from !== to) scene.slowDown(from, to, { bytesPerSecond: 10_000 });
  for (const member of [leader, a]) {
    const write = member.put('large', Buffer.alloc(130_000));
    await scene.run(30_000, { isIdle: true });
    expect([write.status, leader.running.status().term]).toEqual(['OK', term]);
  }
});

describe('no member reports an age', () => {
  it('while a follower stays 3 s behind', async () => {
    const { scene, leader, a } = await start();
    const stale = watchStaleness(scene);
    const link = scene.slowDown(leader, a, {});
    // A sudden latency would be a silence.
    for (let latencyMs = 100; latencyMs <= 3_000; latencyMs += 100) {
      link.quality = { latencyMs };
      await scene.run(200);
    }
    await scene.run(15_000);
    expect([stale, scene.trueAgeMs(a) > 2_500]).toEqual([new Set(), true]);
  });

  it("while a follower's fsync takes 2 s", async () => {
    const { scene, a } = await start(1_000, 3_000, { bounds: { inflightAppends: 2 } });
    const stale = watchStaleness(scene);
    a.stuckAt = (synced) => synced;
    for (let writes = 0; writes < 8; writes++) {
      await scene.run(2_000);
      await a.finishWrite();
    }
    expect(stale).toEqual(new Set());
  });

  it('while all timers are late', async () => {
    const { scene, cluster } = await start();
    const stale = watchStaleness(scene);
    for (const member of cluster.running) member.timerMs = 500;
    for (let second = 0; second < 15; second++) {
      await scene.run(1_000);
      expect(cluster.running.filter(({ running }) => !running.isCurrent)).toEqual([]);
    }
    expect(stale).toEqual(new Set());
  });

  it('in an idle cluster', async () => {
    const { scene } = await start();
    const stale = watchStaleness(scene);
    await scene.run(30_000, { isIdle: true });
    expect(stale).toEqual(new Set());
  });

  it('during an election', async () => {
    const { scene, cluster, leader } = await start();
    const stale = watchStaleness(scene);
    await leader.crash();
    await scene.run(20_000);
    expect([stale, diagnose(cluster).length]).toEqual([new Set(), 1]);
  });

  it('during an import that a follower trails by some seconds', async () => {
    const { scene, leader, a } = await start(1_000, 3_000, { bounds: { inflightAppends: 4, appendBytes: 1 } });
    const stale = watchStaleness(scene);
    a.stuckAt = () => true;
    let longestMs = 0;
    for (let tick = 0; tick < 500; tick++) {
      for (let n = 0; n < (tick < 120 ? 4 : 0); n++) {
        leader.put('import');
        await scene.cluster.settle();
      }
      await scene.run(tickMs);
      await a.finishWrite();
      longestMs = Math.max(longestMs, scene.trueAgeMs(a));
    }
    expect(longestMs).toBeGreaterThan(3_000);
    expect(stale).toEqual(new Set());
  });

  it('while all disks are slow, and the leader stays', async () => {
    const { scene, cluster, leader } = await start(1_000, 3_000, { bounds: { inflightAppends: 1 } });
    const { term } = leader.running.status();
    const stale = watchStaleness(scene);
    for (const member of cluster.running) member.stuckAt = (synced) => synced;
    for (let writes = 0; writes < 10; writes++) {
      await scene.run(5_000);
      for (const member of cluster.running) await member.finishWrite();
    }
    expect([stale, leader.running.status()]).toMatchObject([new Set(), { role: 'leader', term }]);
    expect(scene.hasLostLease).toBe(false);
  });
});

describe('a leader with a hung disk', () => {
  it('is replaced if its link to one follower is cut', async () => {
    const { scene, cluster, leader, a, b } = await start();
    leader.stuckAt = () => true;
    cluster.cut(both(leader, b))();
    await scene.run(20_000);
    expect([await commits(scene, a), await commits(scene, b), scene.hasLostLease]).toEqual([true, true, false]);
  });

  it.each(['is down', 'is cut off from both', 'hangs too'])(
    'stays and serves reads if one follower %s',
    async (fault) => {
      const { scene, cluster, leader, a, b } = await start();
      const { term } = leader.running.status();
      leader.stuckAt = () => true;
      if (fault === 'is down') await b.crash();
      else if (fault === 'hangs too') b.stuckAt = () => true;
      else cluster.cut([...both(leader, b), ...both(a, b)])();
      await scene.run(40_000);
      const reads = [leader, a].map((member) => member.read('key'));
      await scene.run(tickMs);
      expect(reads.map(({ status }) => status)).toEqual(['OK', 'OK']);
      expect(leader.running.status()).toMatchObject({ role: 'leader', term });
    },
  );
});

it('a healthy leader hands over if a hung disk leaves it too few followers that can write', async () => {
  const { scene, cluster, leader, a, b, others } = await start(1_000, 3_000, { size: 5 });
  a.stuckAt = () => true;
  cluster.cut(others.flatMap((other) => both(leader, other)))();
  await scene.run(25_000);
  expect([await commits(scene, b), scene.hasLostLease]).toEqual([true, false]);
});

it('a member with a full disk stays in service for a peer that does not keep up', async () => {
  const { scene, cluster, leader, a, b } = await start();
  cluster.passes = ({ to, message }) => to !== b.id || message?.kind !== 'appendRequest';
  await scene.run(10_000);
  a.disk.freeBytes = 200 * 2 ** 20;
  await scene.run(10_000);
  const renewal = leader.submit({ kind: 'leaseKeepAlive', ids: [] });
  await scene.run(500);
  expect([a.running.hasSteppedAside(), renewal.status]).toEqual([false, 'OK']);
});
