/** The contract tests for src/replica/transport/transport.ts, which every implementation must pass. */
import { createHash } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { index, type MemberId, term } from '../../../src/base/ids.js';
import { KNOWN_LEVEL, MIN_LEVEL } from '../../../src/base/levels.js';
import type { PeerMessage, PeerStatus, Transport } from '../../../src/replica/transport/transport.js';
import { Level } from '../../../src/wire/proto/gen/internal.js';
import { until } from '../../support/until.js';
import { A, B, C, chunksOf, heartbeat, meta, newcomer, Recorder } from './fixture.js';

/** Creates transports for the peers A, B and C. */
export interface TransportFactory {
  create(self: MemberId, peerStatus: () => PeerStatus): Transport;
  addressOf(id: MemberId): string;
  /** Assigns the member a new address. */
  move(id: MemberId): Promise<void>;
}

const noHash = () => Promise.resolve('');

export function transportSuite(name: string, open: () => Promise<TransportFactory>): void {
  describe(`transport contract: ${name}`, () => {
    let factory: TransportFactory;
    let started: Transport[] = [];

    beforeEach(async () => {
      factory = await open();
    });
    afterEach(async () => {
      await Promise.all(started.map((transport) => transport.stop()));
      started = [];
    });

    async function start(self: MemberId, status: Partial<PeerStatus> = {}) {
      const transport = factory.create(self, () => ({ ...newcomer, ...status }));
      const recorder = new Recorder();
      started.push(transport);
      await transport.start(recorder);
      return { transport, recorder };
    }

    async function pair() {
      const a = await start(A);
      const b = await start(B);
      await until('A and B are connected', () => a.transport.isConnected(B) && b.transport.isConnected(A));
      return { a, b };
    }

    it('connects every member with every other, in both directions', async () => {
      const all = [await start(A), await start(B), await start(C)];
      await until('all are connected', () => all.every(({ recorder }) => recorder.events.length === 2));
      expect(all.map(({ recorder }) => recorder.events.toSorted())).toEqual([
        ['connected b', 'connected c'],
        ['connected a00000000001', 'connected c'],
        ['connected a00000000001', 'connected b'],
      ]);
    });

    it('reports whether a peer is bootstrapped and whether it is recovering', async () => {
      const a = await start(A, { recovering: true });
      const b = await start(B, { bootstrapped: true });
      await until('both are notified', () => a.recorder.events.length + b.recorder.events.length === 2);
      expect(a.recorder.events).toEqual(['connected b founded']);
      expect(b.recorder.events).toEqual(['connected a00000000001 recovering']);
    });

    it('disconnects from a member that does not support the feature level', async () => {
      const [last, next] = [MIN_LEVEL, MIN_LEVEL + 1];
      const a = await start(A, { maxLevel: next, format: 1 });
      const b = await start(B, { maxLevel: last });
      const connected = () => a.transport.isConnected(B) && b.transport.isConnected(A);
      await until('A and B are connected', connected);
      expect(b.transport.statusOf(A)).toEqual({ ...newcomer, maxLevel: next, format: 1 });
      expect([a.transport.statusOf(B)?.maxLevel, a.transport.statusOf(C)]).toEqual([last, undefined]);
      a.transport.setLevel(last);
      expect(connected()).toBe(true);
      a.transport.setLevel(next);
      await until('A and B are disconnected', () => !a.transport.isConnected(B) && !b.transport.isConnected(A));
      const c = await start(C, { maxLevel: next });
      await until('A and C are connected', () => a.transport.isConnected(C) && c.transport.isConnected(A));
      expect(a.transport.isConnected(B) || b.transport.isConnected(A)).toBe(false);
      // The entry that raised the feature level was lost with its leader.
      a.transport.setLevel(last);
      await until('A and B are connected again', connected);
    });

    it('closes a stream that carries an entry with an unsupported feature level', async () => {
      const { a, b } = await pair();
      const raise = (level: number): PeerMessage => {
        const entry = { index: index(9), term: term(4), kind: 'level' as const, data: Level.encode({ level }) };
        const at = { term: term(4), prevIndex: index(8), prevTerm: term(3), commit: index(7), quiet: false };
        return { kind: 'appendRequest', from: A, to: B, ...at, entries: [entry] };
      };
      a.transport.send(raise(KNOWN_LEVEL));
      await until('the first message has arrived', () => b.recorder.messages.length === 1);
      a.transport.send(raise(KNOWN_LEVEL + 1));
      await until('the stream has ended', () => a.recorder.events.includes('disconnected b'));
      expect(b.recorder.messages).toEqual([raise(KNOWN_LEVEL)]);
    });

    it('delivers messages once and in order, in both directions at the same time', async () => {
      const { a, b } = await pair();
      const rounds = Array.from({ length: 500 }, (_, i) => i + 1);
      for (const round of rounds) {
        a.transport.send(heartbeat(A, B, round));
        b.transport.send(heartbeat(B, A, round));
        if (round % 50 === 0) await new Promise(setImmediate);
      }
      await until(
        'the last message has arrived',
        () => a.recorder.rounds.length >= 500 && b.recorder.rounds.length >= 500,
      );
      expect(a.recorder.rounds).toEqual(rounds);
      expect(b.recorder.rounds).toEqual(rounds);
    });

    it('keeps the order of messages when some are flushed in the middle of a turn', async () => {
      const { a, b } = await pair();
      a.transport.flush();
      for (const round of [1, 2, 3, 4, 5, 6]) {
        a.transport.send(heartbeat(A, B, round));
        if (round % 2 === 0) a.transport.flush();
      }
      a.transport.send(heartbeat(A, B, 7));
      await until('the last message has arrived', () => b.recorder.rounds.length >= 7);
      expect(b.recorder.rounds).toEqual([1, 2, 3, 4, 5, 6, 7]);
    });

    it('delivers every field of entries and of forwarded commands', async () => {
      const { a, b } = await pair();
      const data = Buffer.alloc(3_000, 7);
      const sent: PeerMessage[] = [
        {
          kind: 'appendRequest',
          from: A,
          to: B,
          term: term(4),
          prevIndex: index(8),
          prevTerm: term(3),
          commit: index(7),
          quiet: false,
          entries: [
            { index: index(9), term: term(4), kind: 'noop', data: Buffer.alloc(0) },
            { index: index(10), term: term(4), kind: 'commands', data },
          ],
        },
        { kind: 'forward', from: A, to: B, incarnation: 2, firstSequence: 5, commands: [data, Buffer.from('x')] },
      ];
      for (const message of sent) a.transport.send(message);
      await until('both messages have arrived', () => b.recorder.messages.length === 2);
      expect(b.recorder.messages).toEqual(sent);
    });

    it('drops messages to a disconnected peer', async () => {
      const a = await start(A);
      a.transport.send(heartbeat(A, B, 1));
      const b = await start(B);
      await until('A is connected', () => a.transport.isConnected(B));
      a.transport.send(heartbeat(A, B, 2));
      await until('a message has arrived', () => b.recorder.rounds.length > 0);
      expect(b.recorder.rounds).toEqual([2]);
    });

    it('drops messages to an unknown member', async () => {
      const { a, b } = await pair();
      a.transport.send(heartbeat(A, 99 as MemberId, 1));
      a.transport.send(heartbeat(A, B, 2));
      await until('a message has arrived', () => b.recorder.rounds.length > 0);
      expect(b.recorder.rounds).toEqual([2]);
      expect(a.transport.isConnected(99 as MemberId)).toBe(false);
    });

    it('detects that a peer disconnects and reconnects', async () => {
      const { a, b } = await pair();
      await b.transport.stop();
      await until('A has noticed', () => a.recorder.events.at(-1) === 'disconnected b refused');
      expect(a.transport.isConnected(B)).toBe(false);
      const again = await start(B, { bootstrapped: true });
      await until('A has noticed', () => a.recorder.events.at(-1) === 'connected b founded');
      a.transport.send(heartbeat(A, B, 3));
      await until('a message has arrived', () => again.recorder.rounds.length > 0);
      expect(again.recorder.rounds).toEqual([3]);
      expect(b.recorder.rounds).toEqual([]);
    });

    it('streams a snapshot and returns whether it was installed', async () => {
      const { a, b } = await pair();
      for (const wanted of [true, false]) {
        const got: Uint8Array[] = [];
        b.recorder.take = async (snapshot) => {
          expect(snapshot).toMatchObject({ from: A, term: 5, meta });
          for await (const chunk of snapshot.chunks) got.push(chunk);
          expect(snapshot.sha256()).toBe('abc');
          return wanted;
        };
        const sent = a.transport.sendSnapshot(B, term(5), meta, chunksOf(1_000_000, 65_536), () =>
          Promise.resolve('abc'),
        );
        expect(await sent).toBe(wanted);
        expect(hashOf(got)).toBe(hashOf(await collect(chunksOf(1_000_000, 65_536))));
      }
    });

    it('applies backpressure to the snapshot source', async () => {
      const { a, b } = await pair();
      let produced = 0;
      async function* source() {
        for await (const chunk of chunksOf(60_000_000, 250_000)) {
          produced += chunk.length;
          yield chunk;
        }
      }
      let release = () => {};
      const released = new Promise<void>((resolve) => {
        release = resolve;
      });
      let first = false;
      let total = 0;
      b.recorder.take = async ({ chunks }) => {
        for await (const chunk of chunks) {
          total += chunk.length;
          first = true;
          await released;
        }
        return true;
      };
      const sent = a.transport.sendSnapshot(B, term(1), meta, source(), noHash);
      await until('the first chunk has arrived', () => first);
      let before = -1;
      await until('the source has stalled', async () => {
        const resting = produced === before;
        before = produced;
        for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setTimeout(resolve, 5));
        return resting;
      });
      expect(produced).toBeLessThan(30_000_000);
      release();
      expect(await sent).toBe(true);
      expect(total).toBe(60_000_000);
    });

    it('keeps delivering messages while a snapshot is stalled', async () => {
      const { a, b } = await pair();
      let begun = false;
      let release = () => {};
      const released = new Promise<void>((resolve) => {
        release = resolve;
      });
      b.recorder.take = async ({ chunks }) => {
        for await (const _chunk of chunks) {
          begun = true;
          await released;
        }
        return true;
      };
      const sent = a.transport.sendSnapshot(B, term(1), meta, chunksOf(40_000_000, 250_000), noHash);
      await until('the snapshot has started', () => begun);
      a.transport.send(heartbeat(A, B, 1));
      await until('a message has arrived', () => b.recorder.rounds.length === 1);
      release();
      expect(await sent).toBe(true);
    });

    it('cancels a snapshot that the receiver has stopped reading', async () => {
      const { a, b } = await pair();
      let received: AsyncIterator<Uint8Array> | undefined;
      b.recorder.take = async ({ chunks }) => {
        const reader = chunks[Symbol.asyncIterator]();
        await reader.next();
        received = reader;
        return new Promise(() => {});
      };
      const canceled = new AbortController();
      const sent = a.transport.sendSnapshot(B, term(1), meta, chunksOf(40_000_000, 250_000), noHash, canceled.signal);
      const reader = await until('the snapshot has started', () => received);
      canceled.abort();
      expect(await sent).toBe(false);
      await expect(collect({ [Symbol.asyncIterator]: () => reader })).rejects.toThrow();
    });

    it('returns false and closes the source if the receiver declines a snapshot', async () => {
      const { a, b } = await pair();
      b.recorder.take = async ({ chunks }) => {
        for await (const _chunk of chunks) break;
        return false;
      };
      let open = false;
      async function* endless() {
        open = true;
        try {
          for (;;) {
            yield Buffer.alloc(100_000);
            await new Promise(setImmediate);
          }
        } finally {
          open = false;
        }
      }
      expect(await a.transport.sendSnapshot(B, term(1), meta, endless(), noHash)).toBe(false);
      expect(open).toBe(false);
    });

    it('returns false if the snapshot receiver fails', async () => {
      const { a, b } = await pair();
      b.recorder.take = () => Promise.reject(new Error('no space'));
      expect(await a.transport.sendSnapshot(B, term(1), meta, chunksOf(1_000, 100), noHash)).toBe(false);
    });

    it('propagates a snapshot source error to the sender and aborts the receiver', async () => {
      const { a, b } = await pair();
      let broken: unknown;
      let begun = false;
      b.recorder.take = async ({ chunks }) => {
        try {
          for await (const _chunk of chunks) begun = true;
        } catch (error) {
          broken = error;
        }
        return false;
      };
      async function* failing() {
        yield Buffer.alloc(10);
        await until('the snapshot has started', () => begun);
        throw new Error('damaged record');
      }
      const sent = a.transport.sendSnapshot(B, term(1), meta, failing(), noHash);
      await expect(sent).rejects.toThrow('damaged record');
      await until('the receiver has noticed', () => broken !== undefined);
    });

    it('returns false for a snapshot if the peer is disconnected or stops during the transfer', async () => {
      const { a, b } = await pair();
      let begun = false;
      b.recorder.take = async ({ chunks }) => {
        for await (const _chunk of chunks) {
          begun = true;
          await new Promise(() => undefined);
        }
        return true;
      };
      const sent = a.transport.sendSnapshot(B, term(1), meta, chunksOf(20_000_000, 250_000), noHash);
      await until('the snapshot has started', () => begun);
      await b.transport.stop();
      expect(await sent).toBe(false);
      await until('A has noticed', () => !a.transport.isConnected(B));
      expect(await a.transport.sendSnapshot(B, term(1), meta, chunksOf(10, 10), noHash)).toBe(false);
    });

    it('connects an added peer, and tells a removed peer of its removal on every connection attempt', async () => {
      const peer = (id: MemberId) => ({ id, name: id.toString(16), address: factory.addressOf(id) });
      const a = await start(A);
      a.transport.setPeers([], []);
      const b = await start(B);
      a.transport.setPeers([peer(B)], []);
      await until('A and B are connected', () => a.transport.isConnected(B) && b.transport.isConnected(A));
      a.transport.setPeers([], [B]);
      await until('B is notified', () => b.recorder.removals > 0);
      await until('A has noticed', () => a.recorder.events.at(-1) === 'disconnected b refused');
      expect(a.transport.isConnected(B)).toBe(false);
      b.transport.send(heartbeat(B, A, 1));
      a.transport.send(heartbeat(A, B, 1));
      await b.transport.stop();
      const again = await start(B);
      await until('B is notified again', () => again.recorder.removals > 0);
      expect([...a.recorder.messages, ...b.recorder.messages]).toEqual([]);
    });

    it('stays connected to a peer whose address changes, and reconnects at the new address', async () => {
      const { a, b } = await pair();
      await factory.move(B);
      a.transport.setPeers([{ id: B, name: 'b', address: factory.addressOf(B) }], []);
      a.transport.send(heartbeat(A, B, 1));
      b.transport.send(heartbeat(B, A, 1));
      await until('both have received a message', () => a.recorder.rounds.length + b.recorder.rounds.length === 2);
      expect([...a.recorder.events, ...b.recorder.events]).toEqual(['connected b', 'connected a00000000001']);
      await b.transport.stop();
      const moved = await start(B);
      await until('both are connected', () => a.transport.isConnected(B) && moved.transport.isConnected(A));
      a.transport.send(heartbeat(A, B, 2));
      await until('the message has arrived', () => moved.recorder.rounds.length === 1);
    });

    it('accepts an unknown but bootstrapped member until it is removed', async () => {
      const a = await start(A);
      a.transport.setPeers([], []);
      const b = await start(B);
      const c = await start(C, { bootstrapped: true });
      await until('A and C are connected', () => a.transport.isConnected(C) && c.transport.isConnected(A));
      expect([a.transport.isConnected(B), b.transport.isConnected(A)]).toEqual([false, false]);
      // A member list that predates C does not disconnect it.
      a.transport.setPeers([], []);
      a.transport.send(heartbeat(A, C, 1));
      await until('the message has arrived', () => c.recorder.rounds.length === 1);
      a.transport.setPeers([], [C]);
      await until('C is notified', () => c.recorder.removals > 0);
      expect(a.transport.isConnected(C)).toBe(false);
    });

    it('emits nothing after stop(), which is idempotent', async () => {
      const { a, b } = await pair();
      await a.transport.stop();
      await a.transport.stop();
      const events = [...a.recorder.events];
      a.transport.send(heartbeat(A, B, 1));
      b.transport.send(heartbeat(B, A, 1));
      await until('B has noticed', () => b.recorder.events.at(-1) === 'disconnected a00000000001 refused');
      expect(a.recorder.messages).toEqual([]);
      expect(b.recorder.messages).toEqual([]);
      expect(a.recorder.events).toEqual(events);
      expect(await a.transport.sendSnapshot(B, term(1), meta, chunksOf(10, 10), noHash)).toBe(false);
    });
  });
}

async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return all;
}

function hashOf(chunks: readonly Uint8Array[]): string {
  const hash = createHash('sha256');
  for (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}
