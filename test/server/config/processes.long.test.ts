/** How the exits and request counts of a consumer's processes decide a release. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { ServicePicker } from '../../../src/client/index.js';
import { isDocumentSubscription } from '../../../src/replica/watch/subscriptions.js';
import { overrideLimit } from '../../support/override-limit.js';
import { PollingProcess } from '../../support/polling-process.js';
import { until } from '../../support/until.js';
import { startAnalysisApi } from './analysis-api.js';

const name = 'prod/limit';
const steps = [{ count: 1, forMs: 60_000 }];

/** Three slots of three workers each, of which one slot has the release. */
async function released({ isRegistered = true } = {}) {
  const api = await startAnalysisApi();
  const { config, registry } = api.client();
  await config.put(name, 'old');
  const slots = new Map(['w0', 'w1', 'w2'].map((id) => [id, new Set<PollingProcess>()]));
  const start = async (id: string) => {
    const identity = isRegistered ? { service: 'prod/web', instance: id } : id;
    const worker = new PollingProcess(api.endpoint, identity, { documents: [name] });
    slots.get(id)?.add(worker);
    await worker.sync();
  };
  const nameOf = (id: string) => ({ namespace: 'prod', service: 'web', id });
  const register = (id: string) =>
    registry.grant({ ...nameOf(id), address: '127.0.0.1', port: 1 }, { ttlMs: 3_600_000 });
  const breakWatch = async (worker: PollingProcess) => {
    const before = api.replica.subscribers.all.size;
    void worker.poll({ waitMs: 60_000 }).catch(() => {});
    await until('the worker is gone', async () => {
      await Promise.all(all().map((each) => each.poll()));
      worker.hangUp();
      return api.replica.subscribers.all.size < before;
    });
  };
  for (const id of slots.keys()) {
    if (isRegistered) await register(id);
    for (let n = 0; n < 3; n++) await start(id);
  }
  const all = () => [...slots.values()].flatMap((workers) => [...workers]);
  const begun = await config.release(name, 'new', { steps });
  await Promise.all(all().map((each) => each.sync()));
  const hasRelease = (worker: PollingProcess) => worker.valueOf(name) === 'new';
  const [id, canaries] = present(
    [...slots].find(([, workers]) => [...workers].every(hasRelease)),
    'there is a canary',
  );
  type Counts = { calls: number; errors?: number };
  return {
    /** Ends the canary's oldest worker, and starts another. */
    async replaceWorker(end: Parameters<PollingProcess['poll']>[0] | 'silently') {
      const worker = present([...canaries][0], 'the canary has workers');
      canaries.delete(worker);
      if (end !== 'silently') await worker.poll({ ...end, leaving: true });
      else await breakWatch(worker);
      await start(id);
    },
    /** Restarts the canary in order, as one process whose watch then breaks. Returns a function that reconnects it. */
    async restartAndDisconnect(registersAgain: boolean) {
      await registry.drain(nameOf(id));
      await registry.deregister(nameOf(id));
      for (const worker of canaries) await worker.poll({ exit: { cause: 'orderly' }, leaving: true });
      canaries.clear();
      // The successor starts well after the drain, by the wall clock.
      const [now, wall] = [Date.now, vi.spyOn(Date, 'now')];
      onTestFinished(() => wall.mockRestore());
      wall.mockImplementation(() => now() + 2_000);
      if (registersAgain) await register(id);
      await start(id);
      const successor = present([...canaries][0], 'the canary has started');
      canaries.clear();
      await breakWatch(successor);
      return async () => {
        canaries.add(successor);
        if (!registersAgain) await register(id);
        await successor.sync();
      };
    },
    /** Analyzes every 10 s, after each worker has reported its counts. */
    async analyzeFor(seconds: number, ofCanary?: Counts, ofControl = ofCanary) {
      for (let passed = 0; passed < seconds; passed += 10) {
        await Promise.all(all().map((each) => each.poll(hasRelease(each) ? ofCanary : ofControl)));
        await api.judge(10_000);
      }
      return config.releases.get(begun);
    },
  };
}

describe('one worker of three', () => {
  it.each([
    [{ exit: { cause: 'crash', reason: 'KeyError' } }, true, 'crashed: KeyError'],
    [{ exit: { cause: 'crash', reason: 'KeyError' } }, false, 'crashed: KeyError'],
    ['silently', true, 'exited unexpectedly'],
  ] as const)('that ends with %j rolls the release back (registered: %s)', async (end, isRegistered, why) => {
    const { replaceWorker, analyzeFor } = await released({ isRegistered });
    await replaceWorker(end);
    expect(await analyzeFor(20)).toMatchObject({ state: 'TAKEN_BACK', why: expect.stringContaining(why) });
  });

  it('that is replaced in order all the time does not delay the release', async () => {
    const { replaceWorker, analyzeFor } = await released();
    // Workers that are all less than a second old by the wall clock would look like a restart of the whole slot.
    const [now, wall] = [Date.now, vi.spyOn(Date, 'now')];
    onTestFinished(() => wall.mockRestore());
    for (let round = 1; round <= 6; round++) {
      wall.mockImplementation(() => now() + round * 10_000);
      await replaceWorker({ exit: { cause: 'orderly' } });
      await analyzeFor(10);
    }
    expect(await analyzeFor(10)).toMatchObject({ state: 'FOR_ALL' });
  });

  it.each([
    [{ exit: { cause: 'unknown' } }, true],
    [{}, true],
    ['silently', false],
  ] as const)('that ends with %j holds the release until a step passes without that', async (end, isRegistered) => {
    const { replaceWorker, analyzeFor } = await released({ isRegistered });
    for (let round = 0; round < 3; round++) {
      await replaceWorker(end);
      await analyzeFor(40);
    }
    const { state, judgement } = await analyzeFor(10);
    expect([state, judgement?.why]).toEqual(['RUNNING', expect.stringContaining('has ended for an unknown reason')]);
    expect(await analyzeFor(40)).toMatchObject({ state: 'FOR_ALL' });
  });

  it('counts with the errors in its last report', async () => {
    const { replaceWorker, analyzeFor } = await released();
    await replaceWorker({ exit: { cause: 'orderly' }, calls: 40, errors: 40 });
    expect(await analyzeFor(20, { calls: 1 }, { calls: 20 })).toMatchObject({ state: 'TAKEN_BACK' });
  });
});

describe.each([true, false])('a canary whose watch breaks after a planned restart (registered: %s)', (isBack) => {
  it('is promoted if it reconnects', async () => {
    const { restartAndDisconnect, analyzeFor } = await released();
    const reconnect = await restartAndDisconnect(isBack);
    expect(await analyzeFor(10)).toMatchObject({ state: 'RUNNING', judgement: { canaries: [{ health: 'unknown' }] } });
    await reconnect();
    expect(await analyzeFor(150)).toMatchObject({ state: 'FOR_ALL' });
  });

  it('is rolled back if it stays away', async () => {
    const { restartAndDisconnect, analyzeFor } = await released();
    await restartAndDisconnect(isBack);
    overrideLimit('consumerGoneMs', 0);
    expect(await analyzeFor(40)).toMatchObject({ state: 'TAKEN_BACK', why: expect.stringContaining('exited') });
  });
});

it.each([
  ['fails requests', { calls: 10, errors: 5 }, { calls: 10 }, 'TAKEN_BACK', false],
  ['serves requests', { calls: 10 }, { calls: 10 }, 'FOR_ALL', false],
  ['is as quiet as the others', { calls: 1 }, { calls: 1 }, 'FOR_ALL', true],
  ['is idle beside busy ones', { calls: 0 }, { calls: 100 }, 'RUNNING', false],
  ['fails its few requests', { calls: 1, errors: 1 }, { calls: 1 }, 'TAKEN_BACK', false],
])('a canary that %s', async (_, ofCanary, ofControl, state, unverified) => {
  const { analyzeFor } = await released();
  // The window of the counts follows the real clock, so these reports fill it for the rest of the test.
  await analyzeFor(30, ofCanary, ofControl);
  expect(await analyzeFor(70)).toMatchObject({ state, judgement: { unverified } });
});

describe('the TypeScript client', () => {
  async function consumer() {
    const api = await startAnalysisApi();
    await api.client().config.put(name, 'old');
    const client = api.client({ consumer: { name: 'w' } });
    await client.config.view({ namespace: 'prod', key: 'limit' }).ready();
    const { reports } = present([...api.replica.subscribers.all].find(isDocumentSubscription), 'it watches').subject;
    // Members keep an ended watch only during a release.
    await api.client().config.release(name, 'new', { steps: [{ count: 1 }], manual: true });
    return { client, reports: present(reports, 'it reports') };
  }

  it.each([
    [undefined, undefined, { cause: 'unknown' }],
    [undefined, 3, { cause: 'crash', reason: 'exit status 3' }],
    ['orderly', 143, { cause: 'orderly' }],
    ['crash', undefined, { cause: 'crash' }],
  ] as const)('reports the cause %s with the exit code %s', async (cause, exitCode, exit) => {
    const { client, reports } = await consumer();
    process.exitCode = exitCode;
    const closed = client.close({ cause });
    process.exitCode = undefined;
    await closed;
    expect(await until('the exit is reported', () => reports.exit)).toMatchObject(exit);
    expect(reports.leaving).toBe(exit.cause !== 'crash');
  });

  it("counts its picker's and its server's requests, but not health checks", async () => {
    const { client, reports } = await consumer();
    const server = createServer(({ url }, response) => response.writeHead(Number(url?.slice(1)) || 503).end());
    server.on('request', client.config.requestCounter());
    onTestFinished(() => void server.close().closeAllConnections());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    await client.registry.grant(
      { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port },
      { ttlMs: 60_000 },
    );
    const picker = new ServicePicker(client.registry, { namespace: 'prod' });
    for (const status of [200, 404, 500]) await (await picker.fetch('web', `/${status}`)).text();
    await fetch(`http://127.0.0.1:${port}/500`, { headers: { 'user-agent': 'quorate-health' } });
    await fetch(`http://127.0.0.1:${port}/health?full`);
    await until('the release is confirmed', () => reports.revision > 0);
    await client.close();
    await until('the exit is reported', () => reports.exit);
    expect(reports.countsFrom(0, 0)).toMatchObject({
      calls: 6,
      errors: 2,
      outcomes: { calls: 6, refused: 2, hung: 0 },
    });
  });
});
