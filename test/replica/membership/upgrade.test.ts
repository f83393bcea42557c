/** Tests how the cluster's feature level increases during a rolling upgrade. */
import { afterEach, expect, it } from 'vitest';
import { MIN_LEVEL } from '../../../src/base/levels.js';
import { electionMs, MemoryCluster, type Options, type TestMember } from '../harness.js';

/** The levels of the last release and of one that adds a level. */
const [last, next] = [MIN_LEVEL, MIN_LEVEL + 1];

let cluster: MemoryCluster;
afterEach(async () => {
  const failures = cluster.members.flatMap(({ fatal }) => fatal ?? []);
  await cluster.stop();
  expect(failures).toEqual([]);
});

const levels = () => cluster.members.map(({ running }) => running.status().level);
const formats = () => cluster.members.map(({ store }) => store?.format);

async function startOld(options: Options = {}): Promise<void> {
  cluster = await MemoryCluster.start({ knownLevel: last, ...options });
}

async function update(member: TestMember, knownLevel = next): Promise<void> {
  await member.stop();
  member.knownLevel = knownLevel;
  await member.start();
  await cluster.elected();
  await cluster.converged();
}

async function raise(member: TestMember): Promise<number | string> {
  let result: number | string | undefined;
  member.running.raiseLevel(cluster.now + 20 * electionMs).then(
    (level) => {
      result = level;
    },
    (error: unknown) => {
      result = String(error);
    },
  );
  await cluster.until('the request completes', () => result !== undefined);
  return result ?? '';
}

async function write(): Promise<void> {
  const responses = cluster.members.map((member) => member.put(`by ${member.id}`));
  await cluster.until('all have written', () => responses.every(({ status }) => status === 'OK'));
}

it('a new cluster starts at the highest feature level', async () => {
  cluster = await MemoryCluster.start({ knownLevel: next });
  await cluster.converged();
  expect(levels()).toEqual([next, next, next]);
  await cluster.member(2).crash();
  await cluster.member(2).start();
  expect(levels()[1]).toBe(next);
});

it('an upgraded cluster keeps its feature level and can be downgraded until the level is raised', async () => {
  await startOld();
  const [first, second, third] = cluster.members as [TestMember, TestMember, TestMember];
  await update(first);
  await update(second);
  await write();
  expect(await raise(first)).toMatch(
    `all members must support feature level ${next}: n3 runs a version that supports only feature level ${last}; upgrade and start them, or remove them`,
  );
  await update(second, last);
  await update(second);
  await update(third);
  await cluster.tick(100);
  expect([levels(), formats()]).toEqual([
    [last, last, last],
    [last, last, last],
  ]);
  expect(await raise(cluster.followers[0] ?? first)).toBe(next);
  await cluster.converged();
  expect([levels(), formats()]).toEqual([
    [next, next, next],
    [next, next, next],
  ]);
  await write();
  expect(await raise(first)).toBe(next);
});

it('the feature level cannot be raised while a member is unreachable', async () => {
  await startOld();
  for (const member of cluster.members) await update(member);
  const away = cluster.followers[0] as TestMember;
  await away.stop();
  expect(await raise(cluster.leader as TestMember)).toMatch(`n${away.id} cannot be reached`);
  await away.start();
  expect(await raise(away)).toBe(next);
});

it('the feature level is raised automatically once all members have supported it long enough', async () => {
  await startOld({ bounds: { levelWaitMs: 40 * electionMs } });
  for (const member of cluster.members) await update(member);
  expect(levels()).toEqual([last, last, last]);
  const updatedAt = cluster.now;
  await cluster.until('the level has risen', () => levels().every((level) => level === next), 1_000);
  expect(cluster.now - updatedAt).toBeGreaterThan(35 * electionMs);
});

it('a learner on an older version holds the feature level back', async () => {
  await startOld({ bounds: { levelWaitMs: electionMs } });
  const voters = [...cluster.members];
  const learner = await cluster.addLearner();
  for (const member of voters) await update(member);
  await cluster.tick(100);
  expect(await raise(cluster.leader as TestMember)).toMatch(
    `n4 runs a version that supports only feature level ${last}`,
  );
  expect(levels()).toEqual([last, last, last, last]);
  await update(learner);
  await cluster.until('the level has risen', () => levels().every((level) => level === next), 1_000);
});

it('an older version cannot rejoin, with its old data directory or an empty one', async () => {
  cluster = await MemoryCluster.start({ knownLevel: next });
  await cluster.converged();
  const [old] = cluster.followers as [TestMember];
  await old.stop();
  old.knownLevel = last;
  await expect(old.start()).rejects.toThrow(/was written by a newer version of Quorate/);
  old.loseData();
  await old.start();
  await cluster.tick(100);
  expect([old.running.status().leader, old.running.machine.appliedIndex]).toEqual([undefined, 0]);
  await old.stop();
  old.knownLevel = next;
  old.loseData();
  await old.start();
  await cluster.until('it has caught up', () => levels().every((level) => level === next));
});

it('a leader with an uncommitted level increase does not block members that were downgraded', async () => {
  await startOld();
  for (const member of cluster.members) await update(member);
  const { leader, followers } = cluster as MemoryCluster & { leader: TestMember };
  cluster.passes = ({ message }) => message?.kind !== 'appendRequest';
  leader.running.raiseLevel(cluster.now + electionMs).catch(() => {});
  await cluster.settle();
  expect(leader.running.status().lastIndex).toBeGreaterThan(leader.running.status().commitIndex);
  for (const member of followers) {
    await member.stop();
    member.knownLevel = last;
    await member.start();
  }
  cluster.heal();
  await cluster.until('another leads', () => cluster.leader !== leader && cluster.leader !== undefined);
  await write();
  expect(levels()).toEqual([last, last, last]);
});
