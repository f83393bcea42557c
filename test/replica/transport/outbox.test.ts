import { expect, test } from 'vitest';
import { index, type MemberId, term } from '../../../src/base/ids.js';
import { decodeEnvelope } from '../../../src/replica/transport/messages.js';
import { Outbox } from '../../../src/replica/transport/outbox.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';

const [from, to] = [1 as MemberId, 2 as MemberId];
const forward = (firstSequence: number): PeerMessage => ({
  kind: 'forward',
  from,
  to,
  incarnation: 1,
  firstSequence,
  commands: [Buffer.alloc(1_000)],
});
const heartbeat = (at: number): PeerMessage => ({
  kind: 'heartbeat',
  from,
  to,
  term: term(1),
  commit: index(at),
  readRound: 0,
  replicated: index(0),
});

/** Sends the messages through an outbox and returns their kinds in wire order. */
async function sent(messages: readonly PeerMessage[]): Promise<string[]> {
  const kinds: string[] = [];
  const write = (envelope: Buffer): void => {
    for (const message of decodeEnvelope(envelope, from, to))
      kinds.push(message.kind === 'forward' ? `forward ${message.firstSequence}` : message.kind);
  };
  const outbox = new Outbox({ queuedBytes: 0, write, flush() {} }, () => {});
  for (const message of messages) outbox.send(message);
  await new Promise((resolve) => setImmediate(resolve));
  outbox.close();
  return kinds;
}

test('sends Raft messages before forwarded commands and keeps each class in order', async () => {
  expect(await sent([forward(1), heartbeat(1), forward(2), heartbeat(2), heartbeat(3)])).toEqual([
    'heartbeat',
    'heartbeat',
    'heartbeat',
    'forward 1',
    'forward 2',
  ]);
});
