/** An older member skips a command that it does not know, so no command may enter the log before its feature level. */
import { afterEach, expect, it } from 'vitest';
import { ANONYMOUS } from '../../../src/base/ids.js';
import { KNOWN_LEVEL, since } from '../../../src/base/levels.js';
import { seededRandom } from '../../../src/base/random.js';
import { type Command, levelOfCommand } from '../../../src/core/machine/commands/all.js';
import { submitAsMember } from '../../../src/replica/writes/submit.js';
import { Driver } from '../../core/machine/driver.js';
import { generators } from '../../core/machine/twin/random-log.js';
import { Scene } from '../../core/machine/twin/scene.js';
import { MemoryCluster, put, type TestMember } from '../harness.js';

let cluster: MemoryCluster | undefined;
afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
});

const scene = new Scene(seededRandom(1));
scene.machine = new Driver().machine;
const drawn = Object.values(generators).flatMap((generator) => Array.from({ length: 60 }, () => generator.draw(scene)));
/** One command for each kind and level. The generators cover every kind, or they would not compile. */
const samples = [...new Map(drawn.map((command) => [`${command.kind} ${levelOfCommand(command)}`, command])).values()];
const neededLevels = new Set(samples.map(levelOfCommand));
/** The levels on both sides of each threshold. */
const levels = Array.from({ length: KNOWN_LEVEL }, (_, at) => at + 1).filter(
  (level) => neededLevels.has(level) || neededLevels.has(level + 1),
);

const logout: Command = {
  kind: 'changeAuth',
  change: { action: 'endSession', id: 's', principal: ANONYMOUS, untilMs: 1 },
};
const expiry: Command = { kind: 'changeAuth', change: { action: 'announceExpiry', sha256: 'a' } };

async function reach(started: MemoryCluster, level: number): Promise<void> {
  await started.until(`the level is ${level}`, () =>
    started.running.every((each) => each.running.machine.level === level),
  );
}

it.each(levels)('at level %i, exactly the commands of higher levels are rejected', async (knownLevel) => {
  cluster = await MemoryCluster.start({ size: 1, knownLevel });
  await reach(cluster, knownLevel);
  const member = cluster.member(1);
  const sequenceOf = () => member.running.machine.originState(member.id)?.lastSequence ?? 0;
  const before = sequenceOf();
  const responses = samples.map((command) => member.submit(command));
  await cluster.settle();
  expect(responses.map(({ calls, status }, at) => [samples[at]?.kind, calls, status])).toEqual(
    samples.map((command) => [command.kind, 1, levelOfCommand(command) > knownLevel ? 'LEVEL_NOT_KNOWN' : 'OK']),
  );
  expect(sequenceOf() - before).toBe(responses.filter(({ outcome }) => outcome).length);
});

it("the members' own changes to users declare their levels", () => {
  expect([logout, expiry].map(levelOfCommand)).toEqual([since.logout, since.tokenExpiry]);
});

it("a member's own command is rejected until the last member is upgraded", async () => {
  cluster = await MemoryCluster.start({ knownLevel: since.tokenExpiry - 1 });
  const started = cluster;
  const upgrade = async (member: TestMember) => {
    await member.stop();
    member.knownLevel = since.tokenExpiry;
    await member.start();
    await started.elected();
  };
  const announce = (member: TestMember) =>
    started.during(submitAsMember(member.running, expiry, { deadlineMs: started.now + 60_000 }));
  await reach(cluster, since.tokenExpiry - 1);
  const upgraded = [cluster.member(1), cluster.member(2)];
  for (const member of upgraded) await upgrade(member);
  for (const member of upgraded) {
    expect(await announce(member)).toMatchObject({ error: { reason: 'LEVEL_NOT_KNOWN' }, outcome: undefined });
    const next = member.submit(put('key'));
    await cluster.until('a later write is applied', () => next.status === 'OK');
  }
  await upgrade(cluster.member(3));
  await cluster.during(cluster.member(1).running.raiseLevel(cluster.now + 60_000));
  await reach(cluster, since.tokenExpiry);
  expect((await announce(cluster.member(1))).outcome).toBeDefined();
});

it('a command that this version does not know is skipped', async () => {
  cluster = await MemoryCluster.start({ size: 1 });
  const member = cluster.member(1);
  // An empty message in field 1000 of Command.
  member.running.submitPacked(Uint8Array.of(0xc2, 0x3e, 0), cluster.now + 60_000, () => {});
  const next = member.put('key');
  await cluster.settle();
  expect([member.fatal, next.status, member.running.machine.originState(member.id)?.lastSequence]).toEqual([
    undefined,
    'OK',
    2,
  ]);
});
