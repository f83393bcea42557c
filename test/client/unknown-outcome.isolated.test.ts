/** The error of a write says whether it may have been applied. */
import { setTimeout as delay } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Code, QuorateError, type Reason } from '../../src/base/errors.js';
import { silentLog } from '../../src/base/log.js';
import type { QuorateClient } from '../../src/client/client.js';
import { isUnavailable } from '../../src/client/errors.js';
import { exitCodeOf } from '../../src/terminal/exit-codes.js';
import {
  clusterService,
  configService,
  keyService,
  registryService,
  schemaService,
  secretService,
  undoService,
} from '../../src/wire/proto/gen/quorate.js';
import type { Method } from '../../src/wire/proto/schema.js';
import { runCli } from '../cli/run-cli.js';
import { until } from '../support/until.js';
import { freezeTime } from '../support/virtual-time.js';
import { FakeCluster } from './fake-server.js';

/** The first backoff would outlast the timeout, so a call ends once it has tried every member. */
const oneRound = { backoffStartMs: 1e9, backoffCapMs: 1e9 };
const instance = { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 80 };

let cluster: FakeCluster;
beforeEach(async () => {
  cluster = await FakeCluster.start(2);
});
afterEach(() => cluster.stop());

const client = () => cluster.client({ timeoutMs: 60_000 }, oneRound);
const put = () => client().config.put('prod/a', 'x');

function killAll(): void {
  for (const member of cluster.members) member.kill();
}

async function failure(call: Promise<unknown>): Promise<QuorateError> {
  const thrown = await call.then(
    () => new Error('the call succeeded'),
    (error: unknown) => error,
  );
  if (thrown instanceof QuorateError) return thrown;
  throw thrown;
}

type Row = [string, Method<object, object, object, object>, (client: QuorateClient) => Promise<unknown>];

describe('if the response is lost and the members stay down', () => {
  it.each<Row>([
    ['config.put', configService.put, ({ config }) => config.put('prod/a', 'x')],
    ['config.redact', configService.forget, ({ config }) => config.redact('prod/a', 1)],
    ['secrets.use', secretService.useMasterKey, ({ secrets }) => secrets.use('k')],
    ['registry.register', registryService.register, ({ registry }) => registry.register(instance)],
    ['cluster.upgrade', clusterService.upgrade, ({ cluster }) => cluster.upgrade()],
  ])('%s fails with OUTCOME_UNKNOWN', async (_name, method, call) => {
    cluster.member(0).onUnary(method, killAll);
    const error = await failure(call(client()));
    expect(error).toMatchObject({ reason: 'OUTCOME_UNKNOWN', metadata: { lastError: 'UNREACHABLE' } });
    expect([error.code, isUnavailable(error)]).toEqual([Code.UNAVAILABLE, true]);
  });

  it.each<Row>([
    ['config.get', configService.get, ({ config }) => config.get('prod/a')],
    ['a dry run of purge', configService.purge, ({ config }) => config.purge('prod', { dryRun: true })],
    ['a dry run of schemas.put', schemaService.put, ({ config }) => config.schemas.put('prod/a', {}, { dryRun: true })],
    ['a dry run of undo', undoService.change, ({ changes }) => changes.undo(1, { dryRun: true })],
  ])('%s fails with UNREACHABLE', async (_name, method, call) => {
    cluster.member(0).onUnary(method, killAll);
    expect((await failure(call(client()))).reason).toBe('UNREACHABLE');
  });

  it('config.purge fails with OUTCOME_UNKNOWN', async () => {
    cluster
      .member(0)
      .onUnary(configService.purge, ({ dryRun }, call) => (dryRun ? call.respond({ documents: 1 }) : killAll()));
    expect((await failure(client().config.purge('prod'))).reason).toBe('OUTCOME_UNKNOWN');
  });

  it('config.removeNamespace fails with OUTCOME_UNKNOWN', async () => {
    cluster
      .member(0)
      .onUnary(configService.removeNamespace, ({ dryRun }, call) =>
        dryRun ? call.respond({ exists: true }) : killAll(),
      );
    expect((await failure(client().config.removeNamespace('prod'))).reason).toBe('OUTCOME_UNKNOWN');
  });

  it('the CLI reports OUTCOME_UNKNOWN, with the exit code of an outage', async () => {
    freezeTime();
    let isLost = false;
    cluster.member(0).onUnary(keyService.put, () => {
      killAll();
      isLost = true;
    });
    const ran = runCli('kv put a x', { endpoints: cluster.member(0).address });
    await until('the member has the write', () => isLost);
    let result: Awaited<typeof ran> | undefined;
    void ran.then((ended) => (result = ended));
    // Small steps, so that no attempt looks unresponsive.
    while (!result) {
      vi.advanceTimersByTime(250);
      await delay(1);
    }
    expect(result).toMatchObject({
      code: 5,
      errors: expect.stringMatching(/may have been applied +\(OUTCOME_UNKNOWN\)/),
    });
  });

  it('a registration with retryInBackground continues', async () => {
    let requests = 0;
    for (const member of cluster.members)
      member.onUnary(registryService.register, (_, call) =>
        ++requests <= 2 ? call.fail(status.UNAVAILABLE, 'lost') : call.respond({ lease: 'a1', ttlMs: 600_000 }),
      );
    const options = { retryInBackground: true, timeoutMs: 60_000, onStateChange() {} };
    expect((await client().registry.register(instance, options)).state).toBe('registered');
  });
});

it('a purge that cannot send its second request does not claim that nothing changed', async () => {
  cluster.member(1).kill();
  let requests = 0;
  cluster
    .member(0)
    .onUnary(configService.purge, ({ dryRun }, call) =>
      dryRun || requests++ === 0 ? call.respond({ documents: 1, more: !dryRun }) : call.reject('MEMBER_STARTING'),
    );
  expect((await failure(client().config.purge('prod'))).reason).toBe('OUTCOME_UNKNOWN');
});

it('a purge that fails over counts what its first attempt removed', async () => {
  let left = 5;
  for (const member of cluster.members)
    member.onUnary(configService.purge, ({ dryRun }, call) => {
      if (dryRun || left < 5) return call.respond({ documents: left, versions: 2 * left });
      left = 2;
      call.fail(status.UNAVAILABLE, 'lost');
    });
  expect(await client().config.purge('prod')).toEqual({ documents: 5, versions: 10 });
});

describe('the error of a retry', () => {
  function retryFailsWith(reason: Reason): void {
    cluster.member(0).onUnary(configService.put, (_, call) => call.fail(status.UNAVAILABLE, 'lost'));
    cluster.member(1).onUnary(configService.put, (_, call) => call.reject(reason));
  }

  it.each<Reason>(['OVERLOADED', 'MEMBER_STARTING', 'MEMBER_STOPPING', 'MEMBER_DIFFERS', 'UNIMPLEMENTED'])(
    'is replaced if it is %s, and keeps its exit code',
    async (reason) => {
      retryFailsWith(reason);
      const error = await failure(put());
      expect(error).toMatchObject({ reason: 'OUTCOME_UNKNOWN', metadata: { lastError: reason } });
      expect(exitCodeOf(error)).toBe(exitCodeOf(new QuorateError(reason, '')));
    },
  );

  it.each<Reason>(['NO_QUORUM', 'VERSION_MISMATCH', 'BUG'])('stays if it is %s', async (reason) => {
    retryFailsWith(reason);
    expect((await failure(put())).reason).toBe(reason);
  });

  it('is replaced if the first attempt of a membership change may have caused it', async () => {
    const { removeMember, listMembers } = clusterService;
    cluster.member(0).onUnary(listMembers, (_, call) => call.respond({ members: [{ id: 3, name: 'n3' }] }));
    cluster.member(0).onUnary(removeMember, (_, call) => call.fail(status.UNAVAILABLE, 'lost'));
    cluster.member(1).onUnary(removeMember, (_, call) => call.reject('MEMBER_NOT_FOUND'));
    expect((await failure(client().cluster.removeMember('n3'))).reason).toBe('OUTCOME_UNKNOWN');
  });

  it.each<Reason>(['MEMBER_STARTING', 'CHANGE_IN_PROGRESS'])('stays if every attempt got %s', async (reason) => {
    for (const member of cluster.members) member.onUnary(configService.put, (_, call) => call.reject(reason));
    expect((await failure(put())).reason).toBe(reason);
  });
});

it('a request that was never sent fails with UNREACHABLE, and names its operation and the cause', async () => {
  killAll();
  const { address } = cluster.member(1);
  const cause = `cannot connect to ${address}: connect ECONNREFUSED ${address}`;
  expect(await failure(put())).toMatchObject({ reason: 'UNREACHABLE', message: `config.put prod/a failed: ${cause}` });
  expect((await failure(client().registry.register(instance))).message).toBe(
    `registry.register prod/web/a failed: ${cause}`,
  );
  expect((await failure(client().cluster.members())).message).toBe(`cluster.listMembers failed: ${cause}`);
});

it('a timeout keeps its reason, and names its operation', async () => {
  cluster.member(0).onUnary(configService.put, () => {});
  expect(await failure(client().config.put('prod/a', 'x', { timeoutMs: 1 }))).toMatchObject({
    reason: 'DEADLINE_EXCEEDED',
    message: 'config.put prod/a failed: no response within 1 ms',
  });
});

describe('a bulk writer whose members go down', () => {
  /** Returns a writer that has flushed one operation. The members die when they get another. */
  async function writer() {
    freezeTime();
    const broken = { streams: 0 };
    cluster.member(0).onBulk(({ first }, stream) => (first === 1 ? stream.respond({ upTo: 1 }) : killAll()));
    const log = { ...silentLog, debug: () => void broken.streams++ };
    const bulk = cluster.client({ log }).bulk({ timeoutMs: 1_000 });
    await bulk.put('a', '1');
    await bulk.flush();
    const failWrite = async (): Promise<Reason> => {
      const before = broken.streams;
      await bulk.put('b', '2');
      const flushed = failure(bulk.flush());
      await until('the stream breaks', () => broken.streams > before);
      // The writer times out while it opens the next stream.
      vi.advanceTimersByTime(2_000);
      return (await flushed).reason;
    };
    return { broken, failWrite };
  }

  it('fails with OUTCOME_UNKNOWN if an operation was sent', async () => {
    expect(await (await writer()).failWrite()).toBe('OUTCOME_UNKNOWN');
  });

  it('fails with UNREACHABLE if none was', async () => {
    const { broken, failWrite } = await writer();
    killAll();
    await until('the idle stream breaks', () => broken.streams > 0);
    expect(await failWrite()).toBe('UNREACHABLE');
  });
});
