import { afterEach, beforeEach, expect, test } from 'vitest';
import {
  clusterService,
  configService,
  type ListMembersResponseIn,
  type RebalanceRequest,
  type RebalanceResponseIn,
  type ReportRequest,
  type ReportResponseIn,
  type WatchConfigRequest,
  type WatchConfigResponseIn,
} from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { FakeCluster, type FakeStream } from '../fake-server.js';

let cluster: FakeCluster;
let streams: { member: number; request: WatchConfigRequest; stream: FakeStream<WatchConfigResponseIn> }[];
let asked: RebalanceRequest[];
let left: number[];
/** The member ID with which member 1 responds. */
let targetId: number;

const excess = { header: { revision: 5, rebalance: true }, progress: {} };

beforeEach(async () => {
  cluster = await FakeCluster.start(2);
  [streams, asked, left, targetId] = [[], [], [], 2];
  for (const [at, member] of cluster.members.entries()) {
    member.onStream(configService.watch, (request: WatchConfigRequest, stream: FakeStream<WatchConfigResponseIn>) => {
      streams.push({ member: at, request, stream });
      if (request.afterRevision === undefined) stream.send({ header: { revision: 5 }, snapshot: {} });
    });
    member.onUnary<ReportRequest, ReportResponseIn>(configService.report, ({ leaving }, call) => {
      if (leaving) left.push(at);
      call.respond({ known: true });
    });
  }
  cluster.member(0).onUnary<RebalanceRequest, RebalanceResponseIn>(clusterService.rebalance, (request, call) => {
    asked.push(request);
    const target = { id: 2, clientAddress: cluster.member(1).address };
    call.respond(request.avoid.includes(2) ? {} : { header: {}, target });
  });
  cluster
    .member(1)
    .onUnary<object, ListMembersResponseIn>(clusterService.listMembers, (_request, call) =>
      call.respond({ header: { memberId: targetId } }),
    );
});
afterEach(() => cluster.stop());

async function watching() {
  // A short `rebalanceMs` also shortens the time for which a target that seemed slow is avoided.
  const client = cluster.client({ consumer: { name: 'web' } }, { rebalanceMs: 20, closeMs: 60_000 });
  await client.config.view({ namespace: 'prod' }).ready();
  return client;
}

/** Reports an excess of clients until the condition holds. */
const shedUntil = (what: string, condition: () => boolean) =>
  until(what, () => {
    streams[0]?.stream.send(excess);
    return condition();
  });

test('a watch resumes on the target before its old stream ends', async () => {
  await watching();
  await shedUntil('the watch has moved', () => streams.length === 2);
  expect(streams[1]).toMatchObject({
    member: 1,
    request: { afterRevision: 5, subscriber: streams[0]?.request.subscriber },
  });
  expect(streams[0]?.stream.cancelled).toBe(false);
  await until('the old stream has ended', () => streams[0]?.stream.cancelled);
  expect(left).toEqual([]);
});

test('a consumer that shuts down during a move tells both members', async () => {
  const client = await watching();
  await shedUntil('the watch has moved', () => streams.length === 2);
  await client.close();
  expect(left.toSorted()).toEqual([0, 1]);
});

test.each(['is unreachable', 'leads to another member'])('a client stays if the target address %s', async (problem) => {
  if (problem === 'is unreachable') cluster.member(1).kill();
  else targetId = 9;
  await watching();
  await shedUntil('the client avoids the target', () => asked.some(({ avoid }) => avoid.includes(2)));
  expect(streams).toHaveLength(1);
  expect(streams[0]?.stream.cancelled).toBe(false);
});
