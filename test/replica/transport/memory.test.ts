import { describe, expect, it } from 'vitest';
import { type Delivery, MemoryNetwork } from '../../support/memory-transport.js';
import { A, B, C, heartbeat, newcomer, Recorder } from './fixture.js';
import { transportSuite } from './transport-suite.js';

const members = [A, B, C];

transportSuite('memory', async () => {
  const network = new MemoryNetwork();
  return {
    create: (self, peerStatus) => network.create({ self, peers: members.filter((id) => id !== self), peerStatus }),
    addressOf: () => '',
    move: () => Promise.resolve(),
  };
});

describe('the memory network under a scheduler', () => {
  async function open() {
    const pending: Delivery[] = [];
    const network = new MemoryNetwork((delivery) => pending.push(delivery));
    const [a, b] = [new Recorder(), new Recorder()];
    const transportA = network.create({ self: A, peers: [B], peerStatus: () => newcomer });
    const transportB = network.create({ self: B, peers: [A], peerStatus: () => newcomer });
    await transportA.start(a);
    await transportB.start(b);
    const runAll = () => {
      for (const delivery of pending.splice(0)) delivery.run();
    };
    return { network, pending, runAll, a, b, transportA, transportB };
  }

  it('delivers nothing until the scheduler runs it', async () => {
    const { pending, a, transportA, runAll } = await open();
    expect(pending.map(({ from, to, what }) => [from, to, what])).toEqual([
      [A, B, 'connected'],
      [B, A, 'connected'],
    ]);
    expect([transportA.isConnected(B), a.events]).toEqual([false, []]);
    runAll();
    expect([transportA.isConnected(B), a.events]).toEqual([true, ['connected b']]);
  });

  it('allows message loss and reordering', async () => {
    const { pending, runAll, b, transportA } = await open();
    runAll();
    for (const round of [1, 2, 3]) transportA.send(heartbeat(A, B, round));
    const [first, , third] = pending.splice(0);
    expect(first?.message).toEqual(heartbeat(A, B, 1));
    third?.run();
    first?.run();
    expect(b.rounds).toEqual([3, 1]);
  });

  it('drops in-flight messages to a member that stops, even if it restarts', async () => {
    const { network, pending, runAll, a, transportA, transportB } = await open();
    runAll();
    transportA.send(heartbeat(A, B, 1));
    const [late] = pending.splice(0);
    await transportB.stop();
    const again = new Recorder();
    await network.create({ self: B, peers: [A], peerStatus: () => ({ ...newcomer, bootstrapped: true }) }).start(again);
    runAll();
    late?.run();
    expect(again.messages).toEqual([]);
    expect(a.events).toEqual(['connected b', 'disconnected b refused', 'connected b founded']);
  });

  it('reports a disconnect before the next connect, even if the notification is delayed', async () => {
    const { network, pending, runAll, a, transportB } = await open();
    runAll();
    await transportB.stop();
    const late = pending.splice(0);
    await network.create({ self: B, peers: [A], peerStatus: () => newcomer }).start(new Recorder());
    runAll();
    for (const delivery of late) delivery.run();
    expect(a.events).toEqual(['connected b', 'disconnected b', 'connected b']);
  });

  it('drops in-flight messages on a stream reset and reconnects', async () => {
    const { network, pending, runAll, a, b, transportA } = await open();
    runAll();
    transportA.send(heartbeat(A, B, 1));
    const [late] = pending.splice(0);
    network.reset(A, B);
    runAll();
    late?.run();
    expect(b.rounds).toEqual([]);
    expect(a.events).toEqual(['connected b', 'disconnected b', 'connected b']);
  });
});
