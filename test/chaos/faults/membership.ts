/**
 * Membership changes under load, usually combined with another fault. The operator retries each change until it
 * succeeds, which is safe.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { ExitCode } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import { type ClusterMember, type NewMember, QuorateError } from '../../../src/client/index.js';
import type { TestMember } from '../../support/cluster.js';
import { until } from '../../support/until.js';
import type { MemberChange } from '../history.js';
import { endWithinMs, lastLine, type World } from '../world.js';
import { empty } from './directory.js';
import type { Fault, Outcome } from './fault.js';
import { cuts, partition, slow } from './links.js';
import { kill, pause } from './processes.js';

/** The minimum and maximum cluster size. */
const minMembers = 3;
const maxMembers = 5;
/**
 * The time limit for a change to take effect despite faults. A new member needs a full snapshot, which is slow on a
 * busy host.
 */
const changedWithinMs = 120_000;
const callMs = 4_000;
/** The faults that can accompany a membership change. */
const companions: readonly Fault[] = [kill, pause, partition, slow, cuts];

/** Adds a member, which the cluster promotes to voter automatically. */
export function adding(record: (change: MemberChange) => void): Fault {
  return {
    kind: 'add',
    weight: 4,
    inject: (world, victim, chance) =>
      world.names.length < maxMembers ? add(world, chance, record) : remove(world, victim, chance, record),
  };
}

/** Removes the leader, a follower or a dead member. */
export function removing(record: (change: MemberChange) => void): Fault {
  return {
    kind: 'remove',
    weight: 4,
    inject: (world, victim, chance) =>
      world.names.length > minMembers ? remove(world, victim, chance, record) : add(world, chance, record),
  };
}

/** Replaces a wiped member under the same name, or a healthy member with a new one. */
export function replacing(record: (change: MemberChange) => void): Fault {
  return {
    kind: 'replace',
    weight: 3,
    async inject(world, victim, chance) {
      const isWiped = chance() < 0.5 || world.stays.has(victim);
      const begin = performance.now();
      if (isWiped) {
        await world.kill(victim);
        await empty(world.cluster.dataDirectory(victim));
      }
      const replace = isWiped ? replaceWiped : replaceHealthy;
      const companion = await withConcurrentFault(world, chance, victim, () => replace(world, victim));
      const how = `${isWiped ? 'its data was deleted, ' : ''}${companionText(companion)}`;
      record({ kind: 'replaced', member: victim, how, begin, end: performance.now() });
      return { kind: 'replace', victim, companion };
    },
  };
}

async function add(world: World, chance: Random, record: (change: MemberChange) => void): Promise<Outcome> {
  const begin = performance.now();
  const voters = world.names;
  const { name } = await world.newcomer();
  const companion = await withConcurrentFault(world, chance, name, async () => {
    await world.boot(name);
    await untilVoters(world, [...voters, name]);
  });
  world.joined(name);
  record({ kind: 'added', member: name, how: companionText(companion), begin, end: performance.now() });
  return { kind: 'add', victim: name, companion };
}

async function remove(
  world: World,
  drawn: string,
  chance: Random,
  record: (change: MemberChange) => void,
): Promise<Outcome> {
  const begin = performance.now();
  const leader = await world.leader();
  const victim = world.stays.has(drawn) ? (world.names.find((name) => !world.stays.has(name)) ?? drawn) : drawn;
  const isDead = chance() < 0.4;
  if (isDead) await world.kill(victim);
  const companion = await withConcurrentFault(world, chance, victim, async () => {
    world.expectEnd(victim);
    await operate(world, `remove ${victim}`, async ({ removeMember }) => {
      await removeMember(victim).catch((error: unknown) => {
        if (!(error instanceof QuorateError && error.reason === 'MEMBER_NOT_FOUND')) throw error;
      });
    });
    await untilVoters(
      world,
      world.names.filter((name) => name !== victim),
    );
  });
  if (isDead) await world.bootToEnd(victim);
  await world.removed(victim);
  const was = isDead ? 'dead' : victim === leader ? 'leader' : 'follower';
  record({
    kind: 'removed',
    member: victim,
    how: `${was}, ${companionText(companion)}`,
    begin,
    end: performance.now(),
  });
  return { kind: 'remove', victim, companion };
}

/** Replaces a member that has an empty data directory with itself, and restarts it. */
export async function replaceWiped(world: World, victim: string): Promise<void> {
  await replaceMember(world, victim, world.cluster.member(victim));
  world.cluster.rejoin(victim);
  await world.boot(victim);
  await untilVoters(world, world.names);
}

async function replaceHealthy(world: World, victim: string): Promise<void> {
  const voters = world.names.filter((name) => name !== victim);
  const successor = await world.newcomer();
  world.expectEnd(victim);
  await replaceMember(world, victim, successor);
  await world.boot(successor.name);
  await untilVoters(world, [...voters, successor.name]);
  world.joined(successor.name);
  await world.removed(victim);
}

async function replaceMember(world: World, victim: string, by: TestMember): Promise<void> {
  const successor: NewMember = { name: by.name, clientAddress: by.client, peerAddress: by.peer };
  let learner: ClusterMember | undefined;
  await operate(world, `replace ${victim} with ${by.name}`, async (operator) => {
    learner = await operator.replaceMember(victim, successor);
  });
  if (learner && (!learner.learner || learner.name !== by.name))
    world.problem(`${victim} was replaced by ${learner.name}, which is not the expected learner`);
}

/** Retries an operator request until it succeeds. */
async function operate(
  world: World,
  what: string,
  ask: (operator: {
    removeMember(name: string): Promise<void>;
    replaceMember(name: string, successor: NewMember): Promise<ClusterMember>;
  }) => Promise<void>,
): Promise<void> {
  const { cluster } = world.operator;
  const options = { timeoutMs: callMs };
  let rejection = '';
  const calls = {
    removeMember: (name: string) => cluster.removeMember(name, options),
    replaceMember: (name: string, successor: NewMember) => cluster.replaceMember(name, successor, options),
  };
  await until(
    what,
    () =>
      ask(calls).then(
        () => true,
        (error: unknown) => {
          if (!(error instanceof QuorateError)) throw error;
          rejection = error.message;
          return false;
        },
      ),
    changedWithinMs,
  ).catch(() => world.problem(`the operator could not ${what} within ${changedWithinMs} ms: ${rejection}`));
}

/** Waits until exactly these members are in the cluster and all are voters. */
async function untilVoters(world: World, names: readonly string[]): Promise<void> {
  let seen = '';
  await until(
    'the membership has changed',
    async () => {
      const { members } = await world.operator.cluster
        .members({ timeoutMs: callMs })
        .catch(() => ({ members: [] as readonly ClusterMember[] }));
      seen = members.map(({ name, learner }) => `${name}${learner ? ' (learner)' : ''}`).join(', ');
      return members.every(({ learner }) => !learner) && sameNames(members, names);
    },
    changedWithinMs,
  ).catch(() => world.problem(`after ${changedWithinMs} ms the members are ${seen}, expected ${names.join(', ')}`));
}

function sameNames(members: readonly ClusterMember[], names: readonly string[]): boolean {
  return (
    members
      .map(({ name }) => name)
      .toSorted()
      .join() === names.toSorted().join()
  );
}

/** Runs `act`, usually while a fault hits another member or its links. Returns that fault. */
async function withConcurrentFault(
  world: World,
  chance: Random,
  member: string,
  act: () => Promise<void>,
): Promise<Outcome | undefined> {
  const companion = chance() < 0.7 ? companions[Math.floor(chance() * companions.length)] : undefined;
  const others = world.names.filter((name) => name !== member);
  const victim = others[Math.floor(chance() * others.length)];
  const waitMs = chance() * 1_000;
  if (!companion || victim === undefined) {
    await act();
    return undefined;
  }
  const strike = async () => {
    await delay(waitMs);
    if (world.problems.length === 0) await companion.inject(world, victim, chance);
  };
  await Promise.all([act(), strike()]);
  return { kind: companion.kind, victim };
}

function companionText(companion: Outcome | undefined): string {
  return companion ? `${companion.kind} of ${companion.victim}` : 'no other fault';
}

/** Checks that a joined member with an empty data directory refuses to start and suggests `cluster replace`. */
export async function expectRejection(world: World, member: string): Promise<void> {
  const printed = world.cluster.output(member).length;
  await world.bootToEnd(member);
  const code = await Promise.race([world.cluster.exitCode(member), delay(endWithinMs, 'none' as const)]);
  const said = lastLine(world.cluster.output(member).slice(printed));
  if (code !== ExitCode.DATA || !said.includes(`quorate cluster replace ${member} ${member}`))
    world.problem(
      `${member} without its data ${code === 'none' ? 'kept running' : `exited with code ${code}`}: ${said}`,
    );
  await world.kill(member);
}
