/** An application's exception is neither swallowed nor turned into a crash. Vitest fails on an unhandled one. */
import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { silentLog } from '../../src/base/log.js';
import { type BulkOptions, type BulkWriter, type QuorateClient, ServicePicker } from '../../src/client/index.js';
import { DefaultLog, warn } from '../../src/client/warnings.js';
import { configService, registryService, releaseService } from '../../src/wire/proto/gen/quorate.js';
import { until } from '../support/until.js';
import { FakeCluster } from './fake-server.js';
import { captureWarnings } from './warnings.js';

const instance = { namespace: 'p', service: 's', id: 'i', address: '127.0.0.1', port: 1 };
const document = (version: number) => ({
  namespace: 'p',
  key: 'k',
  value: Buffer.from(`${version}`),
  version,
  revision: version,
  since: version,
});

let cluster: FakeCluster;
let client: QuorateClient;
/** Holds back the changes until this is true. */
let isReady: () => unknown;
beforeEach(async () => {
  cluster = await FakeCluster.start(1);
  client = cluster.client();
  const member = cluster.member(0);
  member.onStream(configService.watch, (_, stream) => {
    stream.send({ header: { revision: 1 }, snapshot: { documents: [document(1)] } });
    void until('the first value has been applied', () => isReady()).then(() => {
      for (const revision of [2, 3])
        stream.send({ header: { revision }, changes: { documents: [document(revision)] } });
    });
  });
  member.onUnary(registryService.register, (_, call) => call.respond({ lease: '1', ttlMs: 60_000 }));
  member.onUnary(registryService.setStatus, (_, call) => call.reject('LEASE_MISMATCH'));
  member.onUnary(releaseService.get, (_, call) => call.respond({ release: { id: 1, state: 2 } }));
  member.onBulk((_, stream) => stream.respond({ upTo: 1, refusals: [{ number: 1, reason: 'NO_SPACE' }] }));
  isReady = () => true;
});
afterEach(() => cluster.stop());

function bind(schema: z.ZodType) {
  const binding = client.config.bind('p', { key: 'k' }, schema);
  isReady = () => binding.origin;
  return binding;
}

/** Each case makes the client call the callback, and checks that it carries on. */
const callbacks: Record<string, (callback: () => void) => Promise<unknown>> = {
  'view.onChange': (callback) => {
    const view = client.config.view({ namespace: 'p' });
    view.onChange(callback);
    return until('the view is current', () => view.revision === 3);
  },
  'binding.onChange': (callback) => {
    const binding = bind(z.string());
    binding.onChange(callback);
    return until('the binding is current', () => binding.origin && binding.current === '3');
  },
  'binding.onProblem': (callback) => {
    const binding = bind(z.literal('1'));
    binding.onProblem(callback);
    return until('the binding has a problem', () => binding.problem && binding.revision === 3);
  },
  onStateChange: (onStateChange) => client.registry.register(instance, { onStateChange }),
  onReplaced: async (onReplaced) => {
    const registration = await client.registry.register(instance, { onReplaced });
    await expect(registration.setStatus('UP')).rejects.toMatchObject({ reason: 'LEASE_MISMATCH' });
  },
  onError: async (onError) => {
    const registration = await client.registry.register(instance, { onError, onStateChange() {} });
    let attempts = 0;
    cluster.member(0).onUnary(registryService.setStatus, (_, call) => call.reject('INSTANCE_NOT_FOUND'));
    cluster.member(0).onUnary(registryService.register, (_, call) => {
      if (attempts++ === 0) call.reject('QUOTA_EXCEEDED');
      else call.respond({ lease: '2', ttlMs: 60_000 });
    });
    await registration.setStatus('UP');
  },
  onPoll: (onPoll) => client.config.releases.ended({ namespace: 'p', id: 1 }, { onPoll }),
  log: (error) => {
    client = cluster.client({ log: { ...silentLog, error } });
    const binding = bind(z.literal('1'));
    return until('the binding has a problem', () => binding.problem && binding.revision === 3);
  },
};

const failures = {
  throws: () => {
    throw new Error('of the application');
  },
  rejects: () => Promise.reject(new Error('of the application')),
  'rejects with an object that is not an error': () =>
    Promise.reject(Object.assign(Object.create(null), { text: 'of the application' })),
};

describe.each(Object.entries(failures))('a callback that %s causes one warning:', (_, callback) => {
  test.each(Object.entries(callbacks))('%s', async (_, run) => {
    const warnings = captureWarnings();
    await run(callback);
    await until('it warns', () => warnings.length > 0);
    expect(warnings).toEqual([
      expect.stringMatching(/^QUORATE_CALLBACK_FAILED .* threw an error: .*of the application/s),
    ]);
  });
});

describe.each(['onRefused', 'onAcknowledged'])("a bulk writer's %s", (name) => {
  async function write(callback: () => unknown, options?: BulkOptions): Promise<BulkWriter> {
    const bulk = client.bulk({ onRefused() {}, [name]: callback, ...options });
    await bulk.put('k', 'v');
    return bulk;
  }
  const failure = new Error('of the application');
  const rejectsLate = () => setImmediate().then(() => Promise.reject(failure));

  test.each([failures.throws, failures.rejects, rejectsLate])(
    'fails the next flush once, without a warning: %#',
    async (callback) => {
      const warnings = captureWarnings();
      const bulk = await write(callback);
      await expect(bulk.flush()).rejects.toThrow('of the application');
      expect(await bulk.end()).toMatchObject({ number: 1, refused: 1 });
      await expect((await write(callback)).end()).rejects.toThrow('of the application');
      expect(warnings).toEqual([]);
    },
  );

  test('causes a warning if the writer is closed without a flush', async () => {
    const warnings = captureWarnings();
    const callback = vi.fn(failures.throws);
    const bulk = await write(callback);
    await until('it is called', () => callback.mock.calls.length > 0);
    bulk.close();
    expect(warnings).toEqual([`QUORATE_CALLBACK_FAILED the ${name} callback threw an error: of the application`]);
  });

  test('is awaited only until the timeout, or until the writer is aborted', async () => {
    const controller = new AbortController();
    const callback = vi.fn(() => new Promise(() => {}));
    const bulk = await write(callback, { timeoutMs: 3_000, signal: controller.signal });
    await expect(bulk.flush()).rejects.toThrow('callback has not finished within 3000 ms');
    const ended = bulk.end();
    controller.abort();
    await expect(ended).rejects.toMatchObject({ reason: 'CANCELLED' });
  });

  test('may flush without waiting for itself', async () => {
    let inner: unknown;
    const bulk: BulkWriter = await write(async () => {
      await setImmediate();
      inner = await bulk.flush();
    });
    expect(await bulk.end()).toEqual(inner);
  });

  test.each(['end', 'close'] as const)('may %s the writer while a flush waits for it', async (method) => {
    const warnings = captureWarnings();
    const ending = (afterward: () => unknown): Promise<unknown> => {
      const bulk: Promise<BulkWriter> = write(async () => {
        await setImmediate();
        await (await bulk)[method]();
        await afterward();
      });
      return bulk.then((writer) => writer.flush());
    };
    expect(await ending(() => {})).toMatchObject({ number: 1, refused: 1 });
    await expect(ending(rejectsLate)).rejects.toBe(failure);
    expect(warnings).toEqual([]);
  });
});

test.each([false, true])('end() commits what onRefused writes, which ends the writer itself: %s', async (ends) => {
  const bulk: BulkWriter = client.bulk({
    async onRefused() {
      await setImmediate();
      cluster.member(0).onBulk((_, stream) => stream.respond({ upTo: 2 }));
      await bulk.put('rejected', 'k');
      if (ends) await bulk.end();
    },
  });
  await bulk.put('k', 'v');
  expect(await bulk.end()).toMatchObject({ number: 2, refused: 1 });
});

test('any number of waits and views can share a signal', async () => {
  const controller = new AbortController();
  const { signal } = controller;
  cluster.member(0).onStream(registryService.watch, () => {});
  cluster.member(0).onUnary(registryService.getService, () => {});
  const picker = new ServicePicker(client.registry, { namespace: 'p' });
  const waits = Array.from({ length: 30 }).flatMap(() => [
    picker.fetch('s', '/', { signal }),
    client.registry.getService('p', 's', { signal }),
    client.registry.view('p', 's', { signal }).ready(),
  ]);
  await setImmediate();
  expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  controller.abort();
  for (const outcome of await Promise.allSettled(waits))
    expect(outcome).toMatchObject({ reason: { reason: 'CANCELLED' } });
  expect(getEventListeners(signal, 'abort')).toEqual([]);
  picker.close();
});

test('a parser that rejects causes a warning', async () => {
  const warnings = captureWarnings();
  const binding = client.config.bind('p', { key: 'k' }, z.string(), { parse: failures.rejects });
  await expect(binding.ready()).rejects.toMatchObject({ reason: 'CONFIG_INVALID' });
  expect(warnings).toContainEqual(expect.stringMatching(/^QUORATE_CALLBACK_FAILED the parser .*of the application/));
});

test('a callback that is a method keeps its this', async () => {
  const options = {
    states: [] as string[],
    onStateChange(state: string) {
      this.states.push(state);
    },
  };
  await client.registry.register(instance, options);
  expect(options.states).toEqual(['registered']);
});

test('invalid configuration, and a view that is rejected, cause a warning unless the program hears of them', async () => {
  const warnings = captureWarnings();
  const binding = bind(z.literal('1'));
  await until('the binding has a problem', () => binding.problem && binding.revision === 3);
  cluster.member(0).onStream(configService.watch, (_, stream) => stream.reject('INVALID_NAME'));
  await expect(client.config.view({ namespace: '?' }).ready()).rejects.toMatchObject({ reason: 'INVALID_NAME' });
  expect(warnings).toEqual([expect.stringMatching(/^QUORATE_CONFIG_INVALID .*p\/k/)]);
  const view = client.config.view({ namespace: '?' });
  await until('the view is closed', () => view.closed);
  expect(warnings.slice(1)).toEqual([expect.stringMatching(/^QUORATE_STOPPED a view .*INVALID_NAME/)]);
});

test('a flood of warnings is cut off, and does not hide those with another code', () => {
  const warnings = captureWarnings();
  const log = new DefaultLog();
  for (let file = 0; file < 100; file++) warn(log, { code: 'QUORATE_CACHE', message: 'damaged', fields: { file } });
  warn(log, { code: 'QUORATE_STALLED', message: 'stalled' });
  expect(warnings.slice(8)).toEqual([
    'QUORATE_CACHE damaged (file=8)',
    expect.stringContaining('(file=9); suppressing further warnings'),
    'QUORATE_STALLED stalled',
  ]);
});

test('await using flushes a bulk writer, and throws a failure that nobody has seen', async () => {
  const bulk = client.bulk();
  await bulk.put('k', 'v');
  await expect(bulk[Symbol.asyncDispose]()).rejects.toMatchObject({ reason: 'NO_SPACE' });
  await bulk[Symbol.asyncDispose]();

  const controller = new AbortController();
  const [seen, unseen] = [client.bulk({ signal: controller.signal }), client.bulk({ signal: controller.signal })];
  controller.abort();
  await expect(seen.flush()).rejects.toMatchObject({ reason: 'CANCELLED' });
  await seen[Symbol.asyncDispose]();
  await expect(unseen[Symbol.asyncDispose]()).rejects.toMatchObject({ reason: 'CANCELLED' });
});
