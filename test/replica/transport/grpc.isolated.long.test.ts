import dns from 'node:dns';
import { once } from 'node:events';
import { Server, ServerCredentials, status } from '@grpc/grpc-js';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { ExitCode, FatalError } from '../../../src/base/errors.js';
import { type ClusterId, index, type MemberId, term } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { silentLog } from '../../../src/base/log.js';
import { connect } from '../../../src/client/index.js';
import { GrpcTransport, type GrpcTransportOptions } from '../../../src/replica/transport/grpc.js';
import { type Handshake, handshakeMetadata } from '../../../src/replica/transport/handshake.js';
import { encodeEnvelope } from '../../../src/replica/transport/messages.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import { freePorts } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { freezeTime, untilWithin } from '../../support/virtual-time.js';
import { A, B, C, chunksOf, heartbeat, meta, newcomer, Recorder, Warnings } from './fixture.js';
import { type Cleanups, countingPeer, listener, rawStream, sendBytes, spawnPeer, threadedPeer } from './raw-peer.js';
import { transportSuite } from './transport-suite.js';

const clusterId = 77 as ClusterId;
const names = new Map<MemberId, string>([
  [A, 'a'],
  [B, 'b'],
  [C, 'c'],
]);

/** Allocates free addresses for A, B and C, and returns a factory for their transports. */
async function cluster() {
  const addresses = new Map<MemberId, string>();
  for (const id of names.keys()) addresses.set(id, `127.0.0.1:${(await freePorts(1))[0]}`);
  const addressOf = (id: MemberId) => addresses.get(id) ?? '';
  const create = (self: MemberId, options: Partial<GrpcTransportOptions> = {}) =>
    new GrpcTransport({
      self: { id: self, name: names.get(self) ?? '', peerAddress: addressOf(self) },
      peers: [...names].filter(([id]) => id !== self).map(([id, name]) => ({ id, name, address: addressOf(id) })),
      clusterId,
      incarnation: 1,
      peerStatus: () => newcomer,
      log: silentLog,
      ...options,
    });
  const move = async (id: MemberId) => void addresses.set(id, `127.0.0.1:${(await freePorts(1))[0]}`);
  return { addressOf, create, move };
}

transportSuite('grpc', async () => {
  const { create, addressOf, move } = await cluster();
  return { create: (self, peerStatus) => create(self, { peerStatus }), addressOf, move };
});

describe('GrpcTransport', () => {
  const cleanups: Cleanups = [];
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  });

  async function start(transport: GrpcTransport): Promise<Recorder> {
    const recorder = new Recorder();
    cleanups.push(() => transport.stop());
    await transport.start(recorder);
    return recorder;
  }

  /** Opens a raw stream with B's handshake, optionally with some fields overridden. */
  function caller(address: string, different: Partial<Handshake> = {}) {
    const handshake = {
      level: 1,
      clusterId,
      from: B,
      to: A,
      incarnation: 1,
      ...newcomer,
      bootstrapped: true,
      address: '',
    };
    return rawStream(address, handshakeMetadata({ ...handshake, ...different }), cleanups);
  }

  it('reports progress while a large message arrives, but not for a small one', async () => {
    const { create } = await cluster();
    const sender = create(B);
    const [a] = await Promise.all([start(create(A)), start(sender)]);
    await until('B is connected', () => sender.isConnected(A));
    sender.send(heartbeat(B, A, 1));
    await until('the short one is there', () => a.messages.length === 1);
    expect([...a.sending]).toEqual([]);
    sender.send({
      kind: 'forward',
      from: B,
      to: A,
      incarnation: 1,
      firstSequence: 1,
      commands: [Buffer.alloc(100_000)],
    });
    await until('the long one is there', () => a.messages.length === 2);
    expect([...a.sending]).toEqual([B]);
  });

  it('readmits the current data directory after a stale copy answered a clock query, but rejects that copy', async () => {
    const { create } = await cluster();
    const a = await start(create(A));
    const peerStatus = () => ({ ...newcomer, bootstrapped: true });

    /** Returns true if A accepts B when B starts from the data directory of incarnation `from`. */
    async function accepts(incarnation: number, from: number): Promise<boolean> {
      let outdated = false;
      const lastRun = { incarnation: from, term: 1, index: 10 };
      const b = create(B, { incarnation, peerStatus, lastRun, onOutdated: () => (outdated = true) });
      await start(b);
      await until('A has answered', () => outdated || b.isConnected(A));
      const heard = a.messages.length;
      b.send({ kind: 'clock', from: B, to: A, token: 1, isResponse: true, data: new Uint8Array() });
      await until('A has heard it', () => outdated || a.messages.length > heard);
      await b.stop();
      return !outdated;
    }

    // A never saw incarnation 6.
    expect([await accepts(7, 5), await accepts(8, 5), await accepts(9, 6)]).toEqual([true, false, true]);
  });

  describe('per-peer metrics', () => {
    async function pair() {
      const { create, addressOf } = await cluster();
      const [a, b] = [create(A), create(B)];
      const [, heard] = await Promise.all([start(a), start(b)]);
      await until('A is connected', () => a.isConnected(B));
      const sendSnapshot = (to: MemberId) =>
        a.sendSnapshot(to, term(3), meta, chunksOf(5_000, 2_000), async () => 'ab');
      return { a, b, heard, sendImage: sendSnapshot, addressOf };
    }

    it('count envelope and snapshot bytes equally at both ends', async () => {
      const { a, b, heard, sendImage } = await pair();
      a.send(heartbeat(A, B, 1));
      await until('it has arrived', () => heard.messages.length === 1);
      expect(await sendImage(B)).toBe(true);
      const bytes = encodeEnvelope([heartbeat(A, B, 1)]).length + 5_000;
      expect(a.traffic().get(B)).toMatchObject({ sentBytes: bytes, receivedBytes: 0, sendFailures: 0 });
      expect(b.traffic().get(A)).toMatchObject({ sentBytes: 0, receivedBytes: bytes, receiveFailures: 0 });
      expect(a.traffic().get(C)).toMatchObject({ sentBytes: 0, receivedBytes: 0 });
    });

    it('count send and receive failures', async () => {
      const { a, sendImage, addressOf } = await pair();
      a.send(heartbeat(A, C, 1));
      expect(await sendImage(C)).toBe(false);
      const commands = [Buffer.alloc(limits.peerMessageBytes)];
      a.send({ kind: 'forward', from: A, to: B, incarnation: 1, firstSequence: 1, commands });
      const { call, ended } = caller(addressOf(A), { from: C });
      call.write(Buffer.from([0x0a, 0xff, 0xff]));
      await ended;
      expect(a.traffic().get(B)).toMatchObject({ sentBytes: 0, sendFailures: 1, receiveFailures: 0 });
      expect(a.traffic().get(C)).toMatchObject({ sendFailures: 2, receiveFailures: 1 });
    });

    it('count round trips and drop removed peers', async () => {
      const { a, addressOf } = await pair();
      await until('a ping is back', () => a.traffic().get(B)?.roundTrips.count === 1);
      expect(a.traffic().get(C)?.roundTrips.count).toBe(0);
      a.setPeers([{ id: B, name: 'b', address: addressOf(B) }], [C]);
      expect([...a.traffic().keys()]).toEqual([B]);
    });
  });

  describe('at the handshake', () => {
    it('rejects a member of another cluster, and both sides log it once', async () => {
      const { create, addressOf } = await cluster();
      const [ours, theirs] = [new Warnings(), new Warnings()];
      const a = await start(create(A, { log: ours }));
      const b = await start(create(B, { log: theirs, clusterId: 78 as ClusterId }));
      await until('both have logged a warning', () => ours.lines.length >= 2 && theirs.lines.length >= 2);
      const advice =
        ': if one was restored from the other, stop the members of the old cluster; otherwise compare "cluster" and the peer addresses in their settings';
      const rejecting = (own: string, other: string) =>
        `rejected a peer connection: this member belongs to cluster ${own}, but the caller belongs to cluster ${other}${advice}`;
      expect(ours.lines).toContain(rejecting('4d', '4e'));
      expect(theirs.lines).toContain(rejecting('4e', '4d'));
      expect(
        ours.lines.some((line) => /^b at .* rejected the connection: this member belongs to cluster 4e/.test(line)),
      ).toBe(true);
      // Repeated attempts still log only one line for rejecting and one for being rejected.
      for (let round = 0; round < 3; round++) {
        const { ended } = caller(addressOf(A), { clusterId: 78 as ClusterId });
        expect((await ended)?.code).toBe(status.FAILED_PRECONDITION);
      }
      expect([ours.lines.length, theirs.lines.length]).toEqual([2, 2]);
      expect([a.events, b.events, a.messages, b.messages]).toEqual([[], [], [], []]);
    });

    it.each([
      ['a wrong recipient', { to: C }, /the caller expects member c: the peer addresses in the settings disagree/],
      [
        'a sender that is not in the settings',
        { from: 5 as MemberId, bootstrapped: false },
        /member 5 is not in the membership known to member a0+1/,
      ],
      [
        'a release below the minimum feature level',
        { maxLevel: 23 },
        /b runs a version .* supports only feature level 23, .*: stop all members, upgrade them, and start them again/,
      ],
      [
        'a newer cluster',
        { level: 999 },
        /the cluster is at feature level 999, but a runs a version .* supports only feature level \d+: upgrade a/,
      ],
    ])('rejects %s', async (_what, wrong, expected) => {
      const { create, addressOf } = await cluster();
      const log = new Warnings();
      const recorder = await start(create(A, { log }));
      const error = await caller(addressOf(A), wrong).ended;
      expect([error?.code, error?.details]).toEqual([status.FAILED_PRECONDITION, expect.stringMatching(expected)]);
      expect(log.lines).toEqual([expect.stringMatching(expected)]);
      expect(recorder.messages).toEqual([]);
    });

    it('rejects a caller that is not a member', async () => {
      const { create, addressOf } = await cluster();
      await start(create(A));
      const error = await rawStream(addressOf(A), {}, cleanups).ended;
      expect(error?.details).toBe('this is the peer port, which only members of a Quorate cluster can use');
    });

    it('points a client on the peer port to the client address', async () => {
      const { create, addressOf } = await cluster();
      const self = { id: A, name: 'a', peerAddress: addressOf(A), clientAddress: '127.0.0.1:7101' };
      await start(create(A, { self }));
      const client = connect({ endpoints: addressOf(A) });
      cleanups.push(() => client.close());
      await expect(client.config.get('prod/a')).rejects.toMatchObject({
        reason: 'UNIMPLEMENTED',
        message: `${addressOf(A)}: this is the peer port, which only members of a Quorate cluster can use; clients connect to 127.0.0.1:7101`,
      });
    });

    it('logs a warning if a peer address is not a peer port', async () => {
      const { create, addressOf } = await cluster();
      const server = new Server();
      cleanups.push(() => server.forceShutdown());
      await new Promise<void>((resolve, reject) => {
        const done = (error: Error | null) => (error ? reject(error) : resolve());
        server.bindAsync(addressOf(B), ServerCredentials.createInsecure(), done);
      });
      const log = new Warnings();
      await start(create(A, { log }));
      const message = `b at ${addressOf(B)} rejected the connection: this is not a peer port; check that it is not the member's client address`;
      await until('A complains', () => log.lines.includes(message));
    });

    it("logs one warning while a peer's host name does not resolve", async () => {
      const { create } = await cluster();
      const failure = Object.assign(new Error('getaddrinfo ENOTFOUND'), { code: 'ENOTFOUND' });
      const { lookup } = dns;
      let attempts = 0;
      const mocked = vi.spyOn(dns, 'lookup').mockImplementation((host, ...rest: unknown[]) => {
        if (host !== 'b.invalid') return Reflect.apply(lookup, dns, [host, ...rest]);
        attempts++;
        process.nextTick(rest.at(-1) as (error: Error) => void, failure);
      });
      cleanups.push(() => mocked.mockRestore());
      const log = new Warnings();
      await start(create(A, { log, peers: [{ id: B, name: 'b', address: 'b.invalid:7201' }] }));
      await until('A has retried', () => attempts >= 3);
      expect(log.lines).toEqual(['cannot connect to b at b.invalid:7201: its host name does not resolve']);
    });

    it('lets a newer incarnation replace an older one, but not vice versa', async () => {
      const { create, addressOf } = await cluster();
      const recorder = await start(create(A));
      const run = (incarnation: number) => caller(addressOf(A), { incarnation });
      const older = run(5);
      await older.accepted;
      const newer = run(6);
      await newer.accepted;
      expect((await older.ended)?.details).toBe('replaced by a newer stream from the same member');
      expect((await run(5).ended)?.details).toBe('a newer incarnation of this member is already connected');
      newer.call.write(encodeEnvelope([heartbeat(B, A, 1)]));
      await until('the message has arrived', () => recorder.rounds.length === 1);
    });
  });

  describe('when connections fail', () => {
    it('reports that a peer process was killed, without a reconnect backoff', async () => {
      freezeTime();
      const { create, addressOf } = await cluster();
      const child = await spawnPeer(addressOf(B), cleanups);
      const recorder = await start(create(A));
      await untilWithin(0, 'A is connected', () => recorder.events.at(-1) === 'connected b');
      child.kill('SIGKILL');
      await once(child, 'exit');
      // The shortest backoff is 25 ms. A dying process may still accept a connection, which is retried sooner.
      await untilWithin(20, 'A knows that B is gone', () => recorder.events.at(-1) === 'disconnected b refused');
    });

    it('skips the backoff and reconnects when a returning peer connects', async () => {
      freezeTime();
      const { create } = await cluster();
      const [a, before, b] = [create(A), create(B), create(B)];
      await start(before);
      const recorder = await start(a);
      await untilWithin(0, 'A is connected', () => a.isConnected(B));
      await before.stop();
      await untilWithin(0, 'A is backing off', () => recorder.events.at(-1) === 'disconnected b refused');
      await start(b);
      await untilWithin(0, 'both are connected', () => a.isConnected(B) && b.isConnected(A));
    });

    it("reconnects to a moved peer if either side knows the other's address", async () => {
      for (const told of ['A', 'B']) {
        const { create, addressOf, move } = await cluster();
        const a = create(A);
        const before = create(B);
        await start(a);
        await start(before);
        await until('A is connected', () => a.isConnected(B));
        await before.stop();
        await move(B);
        const peerA = (address: string) => ({ id: A, name: 'a', address });
        if (told === 'A') a.setPeers([{ id: B, name: 'b', address: addressOf(B) }], []);
        const nowhere = `127.0.0.1:${(await freePorts(1))[0]}`;
        const b = create(B, { peers: [peerA(told === 'A' ? nowhere : addressOf(A))] });
        await start(b);
        await until('both are connected', () => a.isConnected(B) && b.isConnected(A));
        for (const transport of [a, b]) await transport.stop();
      }
    });

    it('keeps the configured address if the address that the peer advertises is unreachable', async () => {
      const { create, addressOf } = await cluster();
      const a = create(A);
      const recorder = await start(a);
      const elsewhere = `127.0.0.1:${(await freePorts(1))[0]}`;
      await caller(addressOf(A), { address: elsewhere }).accepted;
      const b = create(B);
      await start(b);
      await until('A is connected', () => a.isConnected(B));
      await b.stop();
      await until('A has noticed', () => recorder.events.at(-1) === 'disconnected b refused');
      await start(create(B));
      await until('A is connected again', () => a.isConnected(B));
    });

    it('times out on a port that accepts but never responds, and stops without waiting for it', async () => {
      freezeTime();
      const { create, addressOf } = await cluster();
      let [handshakes, closed] = [0, 0];
      await listener(
        addressOf(B),
        (socket) => socket.once('data', () => handshakes++).once('close', () => closed++),
        cleanups,
      );
      const transport = create(A);
      const recorder = await start(transport);
      await untilWithin(0, 'A has sent its handshake', () => handshakes === 1);
      // The handshake timeout, and the first backoff.
      vi.advanceTimersByTime(3_000 + 50);
      await untilWithin(0, 'A has tried again', () => handshakes === 2);
      let isStopped = false;
      void transport.stop().then(() => (isStopped = true));
      await untilWithin(0, 'A has stopped', () => isStopped && closed === 2);
      expect(recorder.events).toEqual([]);
    });

    it('fails with a clear error if its port is in use', async () => {
      const { create, addressOf } = await cluster();
      await start(create(A));
      const second = create(A);
      cleanups.push(() => second.stop());
      const error = await second.start(new Recorder()).catch((reason: unknown) => reason);
      expect(error).toBeInstanceOf(FatalError);
      expect(error).toMatchObject({
        exitCode: ExitCode.PORT,
        message: `cannot listen on the peer address ${addressOf(A)}: the address is already in use: stop the other process or change the peer address in the settings`,
      });
    });
  });

  describe('under bad input', () => {
    it('survives bytes that are not HTTP/2', async () => {
      const { create, addressOf } = await cluster();
      const log = new Warnings();
      const a = create(A, { log });
      const b = create(B);
      const recorder = await start(a);
      await start(b);
      await until('B is connected', () => b.isConnected(A));
      const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
      for (const bytes of [
        'GET / HTTP/1.1\r\n\r\n',
        '\0'.repeat(10_000),
        `${preface}${'\xff'.repeat(5_000)}`,
        preface,
      ]) {
        await sendBytes(addressOf(A), Buffer.from(bytes, 'latin1'));
      }
      b.send(heartbeat(B, A, 1));
      await until('the message has arrived', () => recorder.rounds.length === 1);
      expect(log.lines).toEqual([]);
    });

    it('closes a stream with a malformed envelope and logs it once', async () => {
      const { create, addressOf } = await cluster();
      const log = new Warnings();
      const recorder = await start(create(A, { log }));
      for (let round = 0; round < 3; round++) {
        const { call, ended } = caller(addressOf(A));
        call.write(Buffer.from([0x0a, 0xff, 0xff]));
        call.write(encodeEnvelope([heartbeat(B, A, 1)]));
        expect((await ended)?.details).toMatch(/^malformed envelope/);
      }
      expect(log.lines).toEqual(['b sent a malformed message envelope']);
      expect(recorder.messages).toEqual([]);
    });

    it('drops and logs an oversized message, and stays connected', async () => {
      const { create } = await cluster();
      const log = new Warnings();
      const a = create(A, { log });
      await start(a);
      const recorder = await start(create(B));
      await until('A is connected', () => a.isConnected(B));
      a.send(forward(limits.peerMessageBytes));
      a.send(forward(limits.peerMessageBytes - 200));
      await until('the other message has arrived', () => recorder.messages.length === 1);
      expect(log.lines).toEqual([
        expect.stringMatching(/^dropped a message to b: it is \d+ bytes, over the peer message limit of 16777216/),
      ]);
      expect(a.isConnected(B)).toBe(true);
    });

    it('rejects an oversized envelope', async () => {
      const { create, addressOf } = await cluster();
      const recorder = await start(create(A));
      const { call, ended } = caller(addressOf(A));
      call.write(Buffer.alloc(limits.peerMessageBytes + 1));
      expect((await ended)?.code).toBe(status.RESOURCE_EXHAUSTED);
      expect(recorder.messages).toEqual([]);
    });
  });

  describe('under load', () => {
    it('batches the messages of one event loop turn into one envelope', async () => {
      const { create, addressOf } = await cluster();
      const { envelopes } = await countingPeer(addressOf(B), cleanups);
      const a = create(A);
      await start(a);
      await until('A is connected', () => a.isConnected(B));
      for (let round = 1; round <= 100; round++) a.send(heartbeat(A, B, round));
      await until('something has arrived', () => envelopes.length > 0);
      expect(envelopes).toEqual([100]);
    });

    it('sends flushed messages without waiting for the event loop', async () => {
      const { create, addressOf } = await cluster();
      const heard = await threadedPeer(addressOf(B), cleanups);
      const a = create(A);
      await start(a);
      await until('A is connected', () => a.isConnected(B));
      a.send(heartbeat(A, B, 1));
      a.flush();
      // Block this thread, so that only a synchronous flush can deliver the message.
      expect(Atomics.wait(heard, 0, 0, 60_000)).not.toBe('timed-out');
    });

    it('does not pin the receive buffer for a small entry', async () => {
      const { create } = await cluster();
      const a = create(A);
      await start(a);
      const recorder = await start(create(B));
      await until('A is connected', () => a.isConnected(B));
      const entry = { index: index(1), term: term(1), kind: 'commands', data: Buffer.from('small') } as const;
      const at = { term: term(1), prevIndex: index(0), prevTerm: term(0), commit: index(0), quiet: false };
      // All three messages arrive in one read.
      a.send(forward(20_000));
      a.flush();
      a.send({ kind: 'appendRequest', from: A, to: B, ...at, entries: [entry] });
      a.flush();
      a.send(forward(20_000));
      a.flush();
      await until('all has arrived', () => recorder.messages.length === 3);
      const [, append] = recorder.messages;
      expect(append).toMatchObject({ entries: [entry] });
      const kept = append?.kind === 'appendRequest' ? append.entries[0]?.data.buffer.byteLength : undefined;
      expect(kept).toBeLessThanOrEqual(Buffer.poolSize);
    });

    it('drops messages over the queue limit and keeps the rest in order', async () => {
      const { create } = await cluster();
      const log = new Warnings();
      const a = create(A, { log });
      await start(a);
      const recorder = await start(create(B));
      await until('A is connected', () => a.isConnected(B));
      const size = 1_000_000;
      const many = Math.ceil(limits.peerQueueBytes / size) * 3;
      for (let i = 0; i < many; i++) a.send(forward(size, i));
      await until('the queue is empty', () => {
        a.send(forward(1, many));
        return sequences(recorder).includes(many);
      });
      const came = sequences(recorder).filter((sequence) => sequence < many);
      expect(came).toEqual(Array.from({ length: came.length }, (_, i) => i));
      expect(came.length * size).toBeLessThanOrEqual(limits.peerQueueBytes);
      expect(came.length * size).toBeGreaterThan(limits.peerQueueBytes / 2);
      expect(log.lines).toHaveLength(1);
    });
  });

  it('leaks no handles when stopped', async () => {
    const { create } = await cluster();
    const before = handles();
    const [a, b] = [create(A), create(B)];
    await start(a);
    await start(b);
    await until('A is connected', () => a.isConnected(B));
    await Promise.all([a.stop(), b.stop()]);
    await until('all handles are closed', () => handles() <= before);
  });
});

const forward = (bytes: number, firstSequence = 1): PeerMessage => ({
  kind: 'forward',
  from: A,
  to: B,
  incarnation: 1,
  firstSequence,
  commands: [Buffer.alloc(bytes)],
});

function sequences(recorder: Recorder): number[] {
  return recorder.messages.flatMap((message) => (message.kind === 'forward' ? [message.firstSequence] : []));
}

/** Counts the sockets and timers of this process. */
function handles(): number {
  return process.getActiveResourcesInfo().filter((kind) => /TCP|Timeout/.test(kind)).length;
}
