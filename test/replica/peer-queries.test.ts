import { expect, it } from 'vitest';
import type { MemberId } from '../../src/base/ids.js';
import { PeerQueries } from '../../src/replica/peer-queries.js';
import type { PeerMessage, PeerQueryMessage } from '../../src/replica/transport/transport.js';

const [self, peer] = [1 as MemberId, 2 as MemberId];

function startQuery(incarnation = 1) {
  const sent: PeerQueryMessage[] = [];
  const send = (message: PeerMessage) => message.kind === 'peerQuery' && sent.push(message);
  const queries = new PeerQueries({
    memberId: self,
    incarnation,
    transport: { isConnected: () => true, send },
    clock: { now: () => 0, wall: () => 0 },
  });
  return { queries, sent, response: queries.query(peer, Buffer.from('?'), 100) };
}

it('resolves to undefined on timeout or disconnect', async () => {
  const [late, lost] = [startQuery(), startQuery()];
  late.queries.expire(100);
  lost.queries.onDisconnected(peer, false);
  expect([await late.response, await lost.response]).toEqual([undefined, undefined]);
});

it('ignores a response meant for an earlier incarnation', async () => {
  const [earlier, now] = [startQuery(1), startQuery(2)];
  for (const [at, question] of [...earlier.sent, ...now.sent].entries())
    now.queries.onMessage({ ...question, from: peer, to: self, isResponse: true, data: Buffer.of(at) });
  expect(await now.response).toEqual(Buffer.of(1));
});
