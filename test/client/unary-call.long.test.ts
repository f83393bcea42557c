import { status } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Code, QuorateError } from '../../src/base/errors.js';
import { limits } from '../../src/base/limits.js';
import {
  clusterService,
  configService,
  type PutConfigRequest,
  type PutConfigResponseIn,
} from '../../src/wire/proto/gen/quorate.js';
import { until } from '../support/until.js';
import { type FakeCall, FakeCluster } from './fake-server.js';

const published: PutConfigResponseIn = { header: { revision: 7 }, version: 3 };
const name = 'prod/db/url';

describe('a unary call', () => {
  let cluster: FakeCluster;
  /** The put requests that each member received. */
  let puts: PutConfigRequest[][];

  beforeEach(async () => {
    cluster = await FakeCluster.start(3);
    puts = cluster.members.map(() => []);
    for (const position of puts.keys()) onPut(position, (call) => call.respond(published));
  });
  afterEach(() => cluster.stop());

  function onPut(position: number, handler: (call: FakeCall<PutConfigResponseIn>, nth: number) => void): void {
    cluster.member(position).onUnary(configService.put, (request, call) => {
      const seen = puts[position] ?? [];
      seen.push(request);
      handler(call, seen.length);
    });
  }

  const asked = (): number[] => puts.map((seen) => seen.length);
  const requestIds = (): string[] => puts.flat().map((request) => request.requestId);
  const failed = async (call: Promise<unknown>): Promise<QuorateError> => {
    const error: unknown = await call.then(
      () => new Error('the call succeeded'),
      (thrown: unknown) => thrown,
    );
    if (error instanceof QuorateError) return error;
    throw error;
  };

  test('is served by the first member', async () => {
    expect(await cluster.client().config.put(name, 'x')).toEqual({ version: 3, revision: 7 });
    expect(asked()).toEqual([1, 0, 0]);
  });

  test('discovers new members when the members hash in a response changes', async () => {
    const [first, second] = [cluster.member(0), cluster.member(1)];
    let membersHash = 1;
    let asked = 0;
    const knows = (addresses: string[]): void =>
      first.onUnary(clusterService.listMembers, (_, call) => {
        asked++;
        call.respond({ header: { membersHash }, members: addresses.map((clientAddress) => ({ clientAddress })) });
      });
    onPut(0, (call) => call.respond({ ...published, header: { membersHash } }));
    knows([first.address]);
    const { config } = cluster.client({ endpoints: first.address }, { membersMs: 0 });
    const putUntil = (what: string, reached: () => boolean): Promise<true> =>
      until(what, () => config.put(name, 'x').then(reached));
    await putUntil('the client asks who the members are', () => asked === 1);
    membersHash = 2;
    knows([first.address, second.address]);
    await putUntil('it asks again, since they are others', () => asked === 2);
    await config.put(name, 'x');
    first.kill();
    await config.put(name, 'x');
    expect(puts[1]).toHaveLength(1);
    expect(asked).toBe(2);
  });

  test('fails over to the next member immediately, with the same request ID', async () => {
    onPut(0, (call) => call.reject('MEMBER_STOPPING'));
    onPut(1, (call) => call.fail(status.UNAVAILABLE, 'gone'));
    expect(await cluster.client({}, { backoffStartMs: 60_000 }).config.put(name, 'x')).toMatchObject({ version: 3 });
    expect(asked()).toEqual([1, 1, 1]);
    expect(new Set(requestIds()).size).toBe(1);
    expect(requestIds()[0]).toMatch(/^.{8,128}$/);
  });

  test('does not start with a member that recently failed', async () => {
    onPut(0, (call) => call.reject('MEMBER_STOPPING'));
    const { config } = cluster.client();
    await config.put(name, 'x');
    await config.put(name, 'y');
    expect(asked()).toEqual([1, 2, 0]);
  });

  test('gives every logical call its own request id, also across clients', async () => {
    const calls = [cluster.client(), cluster.client()].flatMap((client) => [
      client.config.put(name, 'x'),
      client.config.put(name, 'x'),
    ]);
    await Promise.all(calls);
    expect(new Set(requestIds()).size).toBe(4);
  });

  test('skips a dead member, and later calls start with a live one', async () => {
    cluster.member(0).kill();
    const { config } = cluster.client();
    await config.put(name, 'x');
    await config.put(name, 'y');
    expect(asked()).toEqual([0, 2, 0]);
  });

  test('resolves OUTCOME_UNKNOWN by retrying on another member', async () => {
    onPut(0, (call) => call.reject('OUTCOME_UNKNOWN'));
    expect(await cluster.client().config.put(name, 'x')).toMatchObject({ version: 3 });
    expect(new Set(requestIds()).size).toBe(1);
    expect(asked()).toEqual([1, 1, 0]);
  });

  test('fails over on UNAVAILABLE with an unknown reason', async () => {
    onPut(0, (call) => call.reject('MEMBER_RESTING', Code.UNAVAILABLE));
    expect(await cluster.client().config.put(name, 'x')).toMatchObject({ version: 3 });
    expect(asked()).toEqual([1, 1, 0]);
  });

  test('survives a member that dies during the call', async () => {
    onPut(0, () => cluster.member(0).kill());
    expect(await cluster.client().config.put(name, 'x')).toMatchObject({ version: 3 });
    expect(new Set(requestIds()).size).toBe(1);
  });

  test('is retried in rounds until a member can serve it', async () => {
    cluster.member(0).kill();
    onPut(1, (call) => call.reject('MEMBER_STARTING'));
    onPut(2, (call, nth) => (nth < 4 ? call.reject('NO_QUORUM') : call.respond(published)));
    expect(await cluster.client().config.put(name, 'x')).toMatchObject({ version: 3 });
    expect(new Set(requestIds()).size).toBe(1);
  });

  test('backs off before retrying an overloaded member', async () => {
    onPut(0, (call, nth) => (nth === 1 ? call.reject('OVERLOADED') : call.respond(published)));
    expect(await cluster.client().config.put(name, 'x')).toMatchObject({ version: 3 });
    expect(asked()).toEqual([2, 0, 0]);
  });

  test('waits for the retry delay of an overloaded member, plus jitter', async () => {
    const times: number[] = [];
    onPut(0, (call, nth) => {
      times.push(performance.now());
      if (nth === 1) call.reject('OVERLOADED', undefined, { retryAfterMs: '200' });
      else call.respond(published);
    });
    // The first random value selects the first endpoint. Later values give the maximum jitter.
    const randoms = [0];
    const client = cluster.client({ random: () => randoms.shift() ?? 0.99 });
    expect(await client.config.put(name, 'x')).toMatchObject({ version: 3 });
    expect((times[1] ?? 0) - (times[0] ?? 0)).toBeGreaterThanOrEqual(295);
    expect(asked()).toEqual([2, 0, 0]);
  });

  test('fails immediately if the retry delay exceeds its deadline', async () => {
    onPut(0, (call) => call.reject('OVERLOADED', undefined, { retryAfterMs: '60000' }));
    const error = await failed(cluster.client({ timeoutMs: 50_000 }).config.put(name, 'x'));
    expect(error).toMatchObject({ reason: 'OVERLOADED', metadata: { retryAfterMs: '60000' } });
    expect(asked()).toEqual([1, 0, 0]);
  });

  test('is not retried if the message exceeds the gRPC size limit', async () => {
    onPut(0, (call) => call.fail(8, 'Received message larger than max (6000000 vs 4194304)'));
    await expect(cluster.client().config.put(name, 'x')).rejects.toMatchObject({ reason: 'REQUEST_TOO_LARGE' });
    expect(asked()).toEqual([1, 0, 0]);
  });

  test('is hedged to a second member if the first hangs, and the slower attempt is canceled', async () => {
    let hung: FakeCall<PutConfigResponseIn> | undefined;
    onPut(0, (call) => {
      hung = call;
    });
    const { config } = cluster.client({}, { hedgeAfterMs: 150 });
    expect(await config.put(name, 'x')).toMatchObject({ version: 3 });
    expect(asked()).toEqual([1, 1, 0]);
    expect(new Set(requestIds()).size).toBe(1);
    await until('the hung attempt is cancelled', () => hung?.cancelled);
    // The next call avoids the hung member.
    await config.put(name, 'y');
    expect(asked()).toEqual([1, 2, 0]);
  });

  test('is hedged later if it is large', async () => {
    const hung: FakeCall<PutConfigResponseIn>[] = [];
    onPut(0, (call) => void hung.push(call));
    const { config } = cluster.client({}, { hedgeAfterMs: 40 });
    const large = config.put(name, Buffer.alloc(1 << 20), { timeoutMs: 90_000 });
    await until('the first member has it', () => hung.length === 1);
    await config.put(name, 'small');
    hung[0]?.respond({ header: { revision: 9 }, version: 8 });
    expect(await large).toMatchObject({ version: 8 });
  });

  test('accepts a late response from the first member while hedging', async () => {
    let hung: FakeCall<PutConfigResponseIn> | undefined;
    onPut(0, (call) => {
      hung = call;
    });
    onPut(1, () => hung?.respond({ header: { revision: 9 }, version: 8 }));
    expect(await cluster.client({}, { hedgeAfterMs: 150 }).config.put(name, 'x')).toEqual({ version: 8, revision: 9 });
    expect(asked()).toEqual([1, 1, 0]);
  });

  test('fails with DEADLINE_EXCEEDED after trying all members without a response', async () => {
    for (const position of puts.keys()) onPut(position, () => {});
    const error = await failed(cluster.client({}, { hedgeAfterMs: 40 }).config.put(name, 'x', { timeoutMs: 2_000 }));
    expect(error).toMatchObject({ reason: 'DEADLINE_EXCEEDED', code: Code.DEADLINE_EXCEEDED });
    expect(asked()).toEqual([1, 1, 1]);
  });

  test('passes its remaining time on to the member', async () => {
    let timeLeftMs = 0;
    onPut(0, (call) => {
      timeLeftMs = call.timeLeftMs;
      call.respond(published);
    });
    await cluster.client({ timeoutMs: 400_000 }).config.put(name, 'x');
    expect(timeLeftMs).toBeGreaterThan(370_000);
    expect(timeLeftMs).toBeLessThanOrEqual(400_000);
  });

  test('fails with NO_QUORUM if any member reported it, even if others did not respond', async () => {
    onPut(0, (call, nth) => call.reject(nth === 1 ? 'NO_QUORUM' : 'MEMBER_STARTING'));
    onPut(1, () => {});
    onPut(2, (call) => call.reject('MEMBER_STARTING'));
    expect(
      await failed(cluster.client({}, { hedgeAfterMs: 40 }).config.put(name, 'x', { timeoutMs: 2_000 })),
    ).toMatchObject({
      reason: 'NO_QUORUM',
      code: Code.UNAVAILABLE,
    });
  });

  test('fails with UNREACHABLE if no member accepts a connection', async () => {
    for (const member of cluster.members) member.kill();
    expect(await failed(cluster.client().config.put(name, 'x', { timeoutMs: 2_000 }))).toMatchObject({
      reason: 'UNREACHABLE',
      code: Code.UNAVAILABLE,
    });
  });

  test('finds a member that comes back', async () => {
    for (const member of cluster.members) member.kill();
    const call = cluster.client().config.put(name, 'x');
    await cluster.member(2).listen();
    expect(await call).toMatchObject({ version: 3 });
  });

  test('is not retried after a definitive error, and reports its reason, code, message and metadata', async () => {
    onPut(0, (call) => call.reject('VERSION_MISMATCH', undefined, { version: '5' }));
    const error = await failed(cluster.client().config.put(name, 'x', { ifVersion: 4 }));
    expect(error).toMatchObject({
      reason: 'VERSION_MISMATCH',
      code: Code.FAILED_PRECONDITION,
      message: 'refused: VERSION_MISMATCH',
      metadata: { version: '5' },
    });
    expect(asked()).toEqual([1, 0, 0]);
    expect(puts[0]?.[0]?.ifVersion).toBe(4);
  });

  test('reports an unknown reason as UNKNOWN with the original reason and code', async () => {
    onPut(0, (call) => call.reject('FROM_A_LATER_VERSION', Code.PERMISSION_DENIED));
    expect(await failed(cluster.client().config.put(name, 'x'))).toMatchObject({
      reason: 'UNKNOWN',
      metadata: { reason: 'FROM_A_LATER_VERSION', code: 'PERMISSION_DENIED' },
    });
  });

  test('tries every member once after an unrecognized transport error', async () => {
    for (const position of puts.keys()) onPut(position, (call) => call.fail(status.INTERNAL, 'what?'));
    expect(await failed(cluster.client().config.put(name, 'x'))).toMatchObject({
      reason: 'UNKNOWN',
      metadata: { code: 'INTERNAL' },
    });
    expect(asked()).toEqual([1, 1, 1]);
  });

  test('rejects an oversized message before sending it', async () => {
    const value = Buffer.alloc(limits.clientMessageBytes);
    expect(await failed(cluster.client().config.put(name, value))).toMatchObject({ reason: 'REQUEST_TOO_LARGE' });
    expect(asked()).toEqual([0, 0, 0]);
  });

  test('can be aborted before it starts, during an attempt and between attempts', async () => {
    const { config } = cluster.client({}, { backoffStartMs: 60_000, backoffCapMs: 60_000 });
    expect(await failed(config.put(name, 'x', { signal: AbortSignal.abort() }))).toMatchObject({ reason: 'CANCELLED' });
    expect(asked()).toEqual([0, 0, 0]);

    let hung: FakeCall<PutConfigResponseIn> | undefined;
    onPut(0, (call) => {
      hung = call;
    });
    const waiting = new AbortController();
    const first = failed(config.put(name, 'x', { signal: waiting.signal }));
    await until('the member has the call', () => hung);
    waiting.abort();
    expect(await first).toMatchObject({ reason: 'CANCELLED', code: Code.CANCELLED });
    await until('the member hears of it', () => hung?.cancelled);

    for (const position of puts.keys()) onPut(position, (call) => call.reject('MEMBER_STARTING'));
    const between = new AbortController();
    const second = failed(config.put(name, 'x', { signal: between.signal, timeoutMs: 120_000 }));
    await until('everyone was asked', () => asked()[2] === 1);
    between.abort();
    expect(await second).toMatchObject({ reason: 'CANCELLED' });
  });

  test('is canceled when the client is closed, as are later calls', async () => {
    onPut(0, () => {});
    const client = cluster.client();
    const call = failed(client.config.put(name, 'x'));
    await until('the member has the call', () => asked()[0] === 1);
    void client.close();
    expect(await call).toMatchObject({ reason: 'CANCELLED' });
    expect(await failed(client.config.put(name, 'x'))).toMatchObject({ reason: 'CANCELLED' });
  });

  test('succeeds among 200 concurrent calls whose member dies', async () => {
    onPut(0, (call, nth) => {
      if (nth === 100) cluster.member(0).kill();
      else if (nth < 50) call.respond(published);
    });
    const { config } = cluster.client();
    const calls = Array.from({ length: 200 }, (_, i) => config.put(`prod/k${i}`, 'x'));
    expect((await Promise.all(calls)).every(({ version }) => version === 3)).toBe(true);
    const idsByKey = new Map<string, Set<string>>();
    for (const { key, requestId } of puts.flat()) {
      const ids = idsByKey.get(key) ?? new Set();
      idsByKey.set(key, ids.add(requestId));
    }
    expect([...idsByKey.values()].every((ids) => ids.size === 1)).toBe(true);
    expect(idsByKey.size).toBe(200);
  });
});
