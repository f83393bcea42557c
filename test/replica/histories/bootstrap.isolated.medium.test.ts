/** The first moments of a history, with the real handshake. */
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { MIN_LEVEL } from '../../../src/base/levels.js';
import { seededRandom } from '../../../src/base/random.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import { freezeTime } from '../../support/virtual-time.js';
import { Directory, electionTicks, type Host, World } from './world.js';

let world: World;
beforeEach(() => {
  freezeTime();
  world = new World(seededRandom(1));
  onTestFinished(() => world.stop());
});

const three = async (label: string, listed = 3) => (await world.site(label, 3, listed)) as [Host, Host, Host];
const historyOf = (host: Host) => host.replica?.peerStatus.history;

async function start(...hosts: Host[]): Promise<void> {
  for (const host of hosts) await host.start();
}

function drop(senders: readonly Host[], isLost: (message: PeerMessage) => boolean): void {
  for (const { process } of senders) {
    const send = process?.transport.send.bind(process.transport);
    if (process) process.transport.send = (message) => isLost(message) || send?.(message);
  }
}

/** Returns a host whose member was elected, and failed with the first entries in only its own log. */
async function firstLeaderFails(hosts: readonly Host[]): Promise<Host> {
  await start(...hosts);
  drop(hosts, ({ kind }) => kind === 'appendRequest');
  const isLeader = (host: Host) => host.replica?.status().role === 'leader';
  await world.until('there is a leader', () => hosts.some(isLeader));
  const leader = hosts.find(isLeader) as Host;
  leader.write();
  await world.tick(2);
  expect(historyOf(leader)?.pendingTerm).toBe(1);
  for (const host of hosts) await host.stop();
  return leader;
}

/** Starts the hosts, and stops `victim` once it has told the others that it is empty, before anyone has voted. */
async function answerAndDie(victim: Host, others: readonly Host[]): Promise<void> {
  const hosts = [...others, victim];
  let isElectionHeld = true;
  await start(...hosts);
  drop(hosts, () => isElectionHeld);
  await world.until('it has answered', () =>
    others.every((each) => each.process?.transport.isConnected(victim.info.id)),
  );
  await victim.stop('by a power failure');
  isElectionHeld = false;
}

/** Returns three stopped members, of which only n3 still has its data. */
async function twoLost(): Promise<[Host, Host, Host]> {
  const hosts = await three('a');
  await start(...hosts);
  await world.written(hosts[2]);
  for (const host of hosts) await host.stop();
  for (const host of hosts.slice(0, 2)) host.directory = new Directory(host.info.name);
  return hosts;
}

const hasLeader = (host: Host) => host.replica?.status().leader !== undefined;

it.each([
  ['starts 3 s later', 30, 0],
  ['starts 30 s later', 300, 0],
  ['loads for 30 s', 0, 300],
  ['starts 8 s later, and loads for 20 s', 80, 200],
])('two empty members do not bootstrap beside a survivor that %s', async (_title, lateTicks, loadTicks) => {
  const [n1, n2, n3] = await twoLost();
  await start(n1, n2);
  await world.tick(lateTicks);
  await n3.start({ loadTicks });
  await world.until('the two give up', () => [n1, n2].some(hasLeader) || (n1.exit && n2.exit), 500);
  expect([n1.exit, n2.exit, n3.exit, n3.alarm]).toEqual(['unrecoverable', 'unrecoverable', undefined, undefined]);
  expect(n1.messages.at(-1)).toMatch(loadTicks > 0 ? /waiting to catch up from n3/ : /waiting for n3, /);
});

it('two of three wait for the third, say so, and bootstrap once it starts', async () => {
  const [n1, n2, n3] = await three('a');
  await n1.start();
  await world.tick(120);
  expect(n1.messages.at(-1)).toContain('waiting for n2 and n3, ');
  await n2.start();
  await world.tick(200);
  expect([n1, n2].map(({ replica }) => replica?.status().term)).toEqual([0, 0]);
  expect(n1.messages).toHaveLength(3);
  expect(n1.messages.at(-1)).toMatch(/waiting for n3, .*Start n3.*restore a backup.*list fewer members/);
  expect(n1.replica?.bootstrapWait).toBe(n1.messages.at(-1));
  await n3.start();
  await world.until('there is a leader', () => hasLeader(n1), 3 * electionTicks);
  await world.written(n3);
  expect(n1.replica?.bootstrapWait).toBeUndefined();
});

it('two of three bootstrap if the third dies during the first election', async () => {
  const [n1, n2, n3] = await three('a');
  await answerAndDie(n3, [n1, n2]);
  await world.written(n1);
  await n3.start();
  await world.written(n3);
});

it('an answer does not outlast a restart', async () => {
  const [n1, n2, n3] = await three('a');
  await answerAndDie(n3, [n1, n2]);
  await n2.stop();
  await n2.start();
  await world.tick(15 * electionTicks);
  expect([n1, n2].filter(hasLeader)).toEqual([]);
});

it("an empty member at a listed member's address does not answer for it", async () => {
  const [n1, n2, n3, n4] = (await world.site('a', 4, 3)) as [Host, Host, Host, Host];
  Object.assign(n4.info, { peerAddress: n3.info.peerAddress });
  n4.list = [n1, n2, n4];
  await start(n1, n2, n4);
  await world.tick(15 * electionTicks);
  expect([n1, n2].filter(hasLeader)).toEqual([]);
});

it('three that answer do not wait, nor does a member that catches up while a peer is silent', async () => {
  const [n1, n2, n3, n4, n5] = (await world.site('a', 5)) as [Host, Host, Host, Host, Host];
  await start(n1, n2, n3, n4, n5);
  await world.until('there is a leader', () => hasLeader(n1), electionTicks - 1);
  await world.written(n1);
  for (const host of [n4, n5]) await host.stop();
  n4.directory = new Directory('n4');
  await n4.start();
  await world.until('n4 has recovered', () => n4.replica?.isBehind === false, 6 * electionTicks);
  expect([n1, n4].flatMap(({ messages }) => messages)).toEqual([]);
});

it('a loading member counts as down', async () => {
  const hosts = await three('a');
  await start(...hosts);
  await world.written(hosts[0]);
  const leader = hosts.find(({ replica }) => replica?.status().role === 'leader') as Host;
  const [other] = hosts.filter((host) => host !== leader) as [Host];
  await leader.stop('by a power failure');
  await leader.start({ loadTicks: 100 });
  await world.tick(2);
  for (let ticks = 0; ticks < 50; ticks++) {
    const { id } = leader.info;
    expect(other.process?.transport.isRefusing(id)).toBe(true);
    expect(other.replica?.peerQueries.linkTo(id).connection).toBe('refused');
    await world.tick();
  }
  await world.written(other);
  await world.until('it is connected', () => other.process?.transport.isConnected(leader.info.id));
  expect(other.process?.transport.isRefusing(leader.info.id)).toBe(false);
});

it('a sole member waits 2.5 s, in which the members that joined it find it', async () => {
  const [n1, n2, n3] = await three('a', 1);
  await n1.start();
  await world.tick(24);
  expect(hasLeader(n1)).toBe(false);
  await world.until('it leads', () => hasLeader(n1), 3);
  await world.written(n1);
  for (const host of [n2, n3]) expect(await host.join(n1)).toBe(true);
  await world.until('all vote', () => n1.replica?.members.every(({ learner }) => !learner));
  await world.written(n2);
  const history = historyOf(n1);
  for (const host of [n1, n2, n3]) await host.stop();
  n1.directory = new Directory('n1');
  await n1.start();
  await world.tick(22);
  await start(n2, n3);
  await world.written(n1);
  expect(historyOf(n1)?.id).toBe(history?.id);
});

it('a sole member does not bootstrap while a cluster calls it under another ID', async () => {
  const [n1, n2] = await three('a', 1);
  for (const host of [n1, n2]) host.list = [host];
  await n2.start();
  await world.written(n2);
  expect(await n1.join(n2)).toBe(true);
  await world.until('both vote', () => n2.replica?.members.every(({ learner }) => !learner));
  await world.written(n1);
  await n1.stop();
  n1.directory = new Directory('n1');
  await n1.start();
  await world.tick(15 * electionTicks);
  expect(n1.replica?.status().term).toBe(0);
  expect(n1.alarm).toContain('n2 has that cluster');
});

it('a listed member that replaced its namesake and is empty again is not told that it was removed', async () => {
  const [n1, n2, n3] = await three('a');
  await start(n1, n2, n3);
  await world.written(n1);
  await n3.stop();
  await world.written(n1);
  expect(await n3.join(n1, n3.info.id)).toBe(true);
  await world.until('it has taken over', () => n1.replica?.members.length === 3);
  await world.written(n3);
  await n3.stop();
  n3.directory = new Directory('n3');
  await n3.start();
  await world.until('it names the command', () => n3.exit ?? n3.alarm?.includes('quorate cluster replace n3 n3'));
  expect(n3.exit).toBeUndefined();
});

it('a listed learner that has lost its directory is told to join again, because only voters are replaced', async () => {
  const [n1, n2] = await three('a', 1);
  await n1.start();
  await world.written(n1);
  const { name, clientAddress, peerAddress } = n2.info;
  const added = { kind: 'add', name, clientAddress, peerAddress, promote: false, replaces: undefined } as const;
  void n1.replica?.changeMembership(added, performance.now() + 5_000);
  await world.written(n1);
  n2.list = [n1, n2];
  await n2.start();
  await world.until('it names the command', () => n2.alarm);
  expect(n2.alarm).toMatch(/elsewhere, stop n2, and start it once with "quorate member --name n2 .* --join /);
});

it.each(['before', 'after'])(
  'an empty member that meets a recovering one %s its recovery begins does not vote',
  async (when) => {
    const hosts = await world.site('a', 5);
    const [n1, n2, n3, n4, n5] = hosts as [Host, Host, Host, Host, Host];
    await start(...hosts);
    await world.written(n1);
    for (const host of hosts) await host.stop();
    await start(n1, n4, n5);
    await world.written(n1);
    for (const host of [n4, n5]) {
      await host.stop();
      host.directory = new Directory(host.info.name);
    }
    await n1.stop();
    if (when === 'before') {
      // n4 cannot reach n1, which has the only copy of the last write.
      const [other1, , , other4] = (await world.site('b', 4)) as [Host, Host, Host, Host];
      n4.list = [other1, n2, n3, n4, n5];
      n1.list = [n1, n2, n3, other4, n5];
      await start(n4, n5);
      await world.until('they are connected', () => n4.process?.transport.isConnected(n5.info.id));
    }
    await start(n1, n5);
    await world.until('n5 recovers', () => n5.replica?.status().recovering);
    await world.tick(3 * electionTicks);
    await n1.stop();
    await n4.start();
    await world.tick(15 * electionTicks);
    expect(n4.replica?.status().recovering).toBe(true);
    await start(n2, n3);
    await world.tick(5 * electionTicks);
    expect(hosts.filter(hasLeader)).toEqual([]);
    await n1.start();
    await world.written(n2);
    n2.observe();
    expect(n2.directory.keys).toEqual([...world.acknowledged]);
  },
);

it('two of three bootstrap with an ID that survives a power failure right after the first write', async () => {
  const [n1, n2, n3] = await three('a');
  await answerAndDie(n3, [n1, n2]);
  await world.written(n1);
  const history = historyOf(n1);
  expect([n1.replica?.machine.level, history?.pendingTerm]).toEqual([MIN_LEVEL, 0]);
  for (const host of [n1, n2]) await host.stop('by a power failure');
  for (const host of [n1, n2]) {
    await host.start();
    // The lineage is part of the applied state, which a member rebuilds from its log once it has a quorum again.
    expect(historyOf(host)).toMatchObject({ id: history?.id, pendingTerm: 0 });
    await host.stop();
  }
});

it.each(['before', 'after'])(
  'a first leader that fails before its commit returns %s the next one commits',
  async (when) => {
    const hosts = await three('a');
    const first = await firstLeaderFails(hosts);
    const [second, third] = hosts.filter((host) => host !== first) as [Host, Host];
    if (when === 'before') await start(second, first);
    else {
      // Its directory is away while it answers, as if the other two had never stopped.
      const { directory } = first;
      first.directory = new Directory(first.info.name);
      await answerAndDie(first, [second, third]);
      first.directory = directory;
    }
    await world.written(second);
    await start(first, third);
    await world.written(first);
    await world.until('all vote', () => hosts.every(({ replica }) => replica?.isBehind === false));
    expect(new Set(hosts.map((host) => historyOf(host)?.id)).size).toBe(1);
    expect([world.crashes, hosts.map(({ alarm, exit }) => alarm ?? exit)]).toEqual([
      [],
      [undefined, undefined, undefined],
    ]);
  },
);

it("another cluster's uncommitted entries are dropped, although their terms and indexes match", async () => {
  const stray = await firstLeaderFails(await three('a'));
  const hosts = await three('b');
  const host = hosts.find(({ info }) => info.name === stray.info.name) as Host;
  const others = hosts.filter((each) => each !== host) as [Host, Host];
  await answerAndDie(host, others);
  await world.written(others[0]);
  host.directory = stray.directory;
  await host.start();
  await world.written(host);
  expect(historyOf(host)?.id).toBe(historyOf(others[0])?.id);
});

it('a connection from before the bootstrap is closed once its two ends have different histories', async () => {
  const [[a1, a2, a3], [b1, b2, b3]] = [await three('a'), await three('b')];
  // a1 has the wrong address for n3, and both are still empty when it connects.
  a1.list = [a1, a2, b3];
  await start(a1, b3);
  await world.until('they are connected', () => a1.process?.transport.isConnected(b3.info.id));
  await answerAndDie(b1, [b2, b3]);
  // Otherwise a1 would follow the first cluster that has a leader.
  drop([b2, b3], ({ to }) => to === a1.info.id);
  await world.written(b2);
  expect(a1.process?.transport.isConnected(b3.info.id)).toBe(true);
  await answerAndDie(a3, [a2]);
  await world.written(a1);
  await world.until('both ends report the other cluster', () => a1.alarm && b3.alarm);
  expect(a1.process?.transport.isConnected(b3.info.id)).toBe(false);
  expect(historyOf(b3)).toEqual(historyOf(b2));
  expect(world.crashes).toEqual([]);
});

it('empty members keep waiting after the member that has a history goes down, until it is empty too', async () => {
  const [n1, n2, n3] = await three('a', 1);
  await n1.start();
  await world.written(n1);
  for (const host of [n1, n2, n3]) host.list = [n1, n2, n3];
  await start(n2, n3);
  await world.until('both name the command', () => [n2, n3].every(({ alarm }) => alarm?.includes('--join a-n1:7101')));
  await n1.stop();
  await world.tick(15 * electionTicks);
  expect([n2, n3].map(({ replica }) => replica?.status().term)).toEqual([0, 0]);
  n1.directory = new Directory('n1');
  await n1.start();
  await world.written(n2);
  expect(n2.alarm).toBeUndefined();
});

it('empty members do not bootstrap beside a renamed member', async () => {
  const [n1, n2, n3] = await three('a', 1);
  await n1.start();
  await world.written(n1);
  const [, , , n4] = (await world.site('b', 4)) as [Host, Host, Host, Host];
  Object.assign(n4.info, { peerAddress: n1.info.peerAddress });
  for (const host of [n2, n3]) host.list = [n4, n2, n3];
  await start(n2, n3);
  await world.tick(15 * electionTicks);
  expect(n2.replica?.status().term).toBe(0);
  expect(n2.alarm).toMatch(/n4's address \S+ belongs to n1, which has data/);
});
