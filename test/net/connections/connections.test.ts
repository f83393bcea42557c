import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { type ActiveConnection, Connections, type Slot } from '../../../src/net/connections/connections.js';
import { sharesOf } from '../../../src/net/connections/file-descriptors.js';
import { Warnings } from '../../replica/transport/fixture.js';
import { until } from '../../support/until.js';

interface Accepted {
  readonly caller: Socket;
  readonly socket: Socket;
  readonly slot: Slot;
}

const room = 8;
let log: Warnings;
let connections: Connections;
let server: Server;
let onAccepted: (came: Omit<Accepted, 'caller'>) => void;
const callers: Socket[] = [];

beforeEach(async () => {
  log = new Warnings();
  connections = new Connections({ capacity: room, perAddress: room, log });
  server = createServer((socket) => onAccepted({ socket, slot: connections.enter(socket) }));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterEach(() => {
  server.close();
  for (const caller of callers.splice(0)) caller.destroy();
});

async function accept(): Promise<Accepted> {
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server listens on a port');
  const came = new Promise<Omit<Accepted, 'caller'>>((resolve) => {
    onAccepted = resolve;
  });
  const caller = connect(address.port, '127.0.0.1').on('error', () => {});
  callers.push(caller);
  return { caller, ...(await came) };
}

const acceptMany = async (count: number): Promise<Accepted[]> => {
  const all: Accepted[] = [];
  for (let i = 0; i < count; i++) all.push(await accept());
  return all;
};

/** Builds a connection that has been idle for the given time, or is busy if the time is undefined. */
const active = ({ socket }: Accepted, idleMs: number | undefined): ActiveConnection => ({
  idleSince: () => (idleMs === undefined ? undefined : performance.now() - idleMs),
  evict: () => socket.end(),
});

const long = limits.connectionIdleMs * 2;

it('closes the oldest connections that never sent a request, and no active ones', async () => {
  const working = await acceptMany(4);
  for (const each of working) expect(each.slot.activate(active(each, undefined))).toBe(true);
  const resting = await accept();
  expect(resting.slot.activate(active(resting, long))).toBe(true);

  const silent = await acceptMany(20);
  expect(connections.size).toBe(room);
  expect([...working, resting].some(({ socket }) => socket.destroyed)).toBe(false);
  expect(silent.map(({ socket }) => socket.destroyed)).toEqual([...Array(17).fill(true), false, false, false]);
  expect(connections.closed).toEqual({ silent: 17, resting: 0, refused: 0 });
  expect(log.lines).toHaveLength(1);
  expect(log.lines[0]).toMatch(/limit of 8 connections.*ulimit -n/);
});

it('evicts the longest idle connection for one that sends a request', async () => {
  const [busy, rested, longest, between, ...others] = (await acceptMany(6)) as [
    Accepted,
    Accepted,
    Accepted,
    Accepted,
    ...Accepted[],
  ];
  busy.slot.activate(active(busy, undefined));
  rested.slot.activate(active(rested, long));
  longest.slot.activate(active(longest, long + 1_000));
  between.slot.activate(active(between, 10));
  for (const each of others) each.slot.activate(active(each, undefined));

  const newcomer = await accept();
  expect(longest.socket.writableEnded).toBe(false);
  expect(newcomer.slot.activate(active(newcomer, undefined))).toBe(true);
  expect(longest.socket.writableEnded).toBe(true);
  expect([busy, rested, between, ...others].some(({ socket }) => socket.writableEnded)).toBe(false);
  expect(connections.closed).toEqual({ silent: 0, resting: 1, refused: 0 });
});

it('rejects a new connection if all others are busy, unless it has reserved descriptors', async () => {
  for (const each of await acceptMany(6)) each.slot.activate(active(each, undefined));
  const newcomer = await accept();
  expect(newcomer.slot.activate(active(newcomer, undefined))).toBe(false);
  expect(connections.closed.refused).toBe(1);
  const member = await accept();
  const slot = connections.enter(member.socket, true);
  expect(slot.activate(active(member, undefined))).toBe(true);
});

it('removes closed connections', async () => {
  const [silent, asking] = (await acceptMany(2)) as [Accepted, Accepted];
  asking.slot.activate(active(asking, undefined));
  expect(connections.size).toBe(2);
  for (const { caller } of [silent, asking]) caller.destroy();
  await until('both are gone', () => connections.size === 0);
});

it('reserves file descriptors for the member itself under any limit', () => {
  expect(sharesOf(Number.POSITIVE_INFINITY)).toEqual({ connections: Number.POSITIVE_INFINITY, probes: 256 });
  expect(sharesOf(1_024)).toEqual({ connections: 768, probes: 128 });
  expect(sharesOf(256)).toEqual({ connections: 96, probes: 32 });
  expect(sharesOf(64)).toEqual({ connections: 16, probes: 8 });
});

it("limits connections per address and evicts that address's idle connections first", async () => {
  connections = new Connections({ capacity: room, perAddress: 2, log });
  const [working, resting] = [await accept(), await accept()];
  expect([working.slot.activate(active(working, undefined)), resting.slot.activate(active(resting, long))]).toEqual([
    true,
    true,
  ]);
  const [third, fourth] = [await accept(), await accept()];
  expect(third.slot.activate(active(third, undefined))).toBe(true);
  expect(resting.socket.writableEnded).toBe(true);
  expect(fourth.slot.activate(active(fourth, undefined))).toBe(false);
  expect(fourth.slot.rejection()).toContain('at most 2 connections (limits.connectionsPerAddress)');
  const member = await accept();
  expect(connections.enter(member.socket, true).activate(active(member, undefined))).toBe(true);
});
