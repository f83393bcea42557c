/** Every public method that waits, against no cluster, a silent one and an abort. Time is virtual. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { silentLog } from '../../../src/base/log.js';
import { connect, type Log, QuorateError } from '../../../src/client/index.js';
import { defaultTuning } from '../../../src/client/options.js';
import { connect as connectCommand } from '../../../src/terminal/connect/connect.js';
import { configService } from '../../../src/wire/proto/gen/quorate.js';
import { clientReference } from '../../../tools/reference/client.js';
import { freePort } from '../../support/ports.js';
import { freezeTime, untilWithin } from '../../support/virtual-time.js';
import { FakeCluster } from '../fake-server.js';
import { captureWarnings } from '../warnings.js';
import { immediate, needCluster, waits } from './methods.js';

const clusters = {
  'no cluster': async () => `127.0.0.1:${await freePort()}`,
  'a silent cluster': async () => {
    const sockets: Socket[] = [];
    const server = createServer((socket) => void sockets.push(socket.on('error', () => {})));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  },
};

/** Closes the client without waiting, because time is frozen. */
function open(endpoints: string, log?: Log, create: typeof connectCommand = connect) {
  const client = create({ endpoints, log });
  onTestFinished(() => client.close({ signal: AbortSignal.abort() }));
  return client;
}

/** Starts every wait. One that warns or closes something gets a client of its own. */
function startAll(endpoint: string, signal: AbortSignal) {
  const shared = open(endpoint, silentLog);
  return Object.entries(waits).map(([name, wait]) => {
    const run = { name, ...wait, warnings: 0, outcome: undefined as unknown };
    const warn = (_: object, message: string) => {
      if (message.includes(`waiting for the cluster at ${endpoint}`)) run.warnings++;
    };
    const client = wait.alone === 'fails' ? shared : open(endpoint, { ...silentLog, warn });
    // A signal of its own avoids Node's warning about too many listeners.
    wait.start(client, { signal: AbortSignal.any([signal]) }, endpoint).then(
      () => (run.outcome = 'resolved'),
      (error: unknown) => (run.outcome = error),
    );
    return run;
  });
}

/** Each step costs a connection attempt per client. */
async function pass(ms: number, steps = 4): Promise<void> {
  // Service views start in the next turn of the event loop.
  await nextTurn();
  for (let step = 0; step < steps; step++) {
    await delay(5);
    vi.advanceTimersByTime(ms / steps);
  }
  await delay(5);
}

/** Lets I/O finish, without any further virtual time. */
async function expectToEnd(runs: readonly { readonly name: string; readonly outcome: unknown }[]): Promise<void> {
  const pending = () => runs.filter(({ outcome }) => !outcome).map(({ name }) => name);
  await untilWithin(0, 'all have ended', () => pending().length === 0).catch(() => {});
  expect(pending()).toEqual([]);
}

test('the table has every public method', () => {
  const classes = clientReference().matchAll(/^class (\w+)[\s\S]*?^```$/gm);
  const methods = [...classes].flatMap(([code, name]) =>
    [...code.matchAll(/^ {4}(\w+)[(<]/gm)].map(([, method]) => `${name}.${method}`),
  );
  const expected = methods.filter((name) => !/^ConfigDocument\.|\.constructor$/.test(name));
  const listed = [...Object.keys(waits).filter((name) => !name.includes(' ')), ...immediate, ...needCluster];
  expect(listed.sort()).toEqual([...new Set(expected)].sort());
});

describe.each(Object.entries(clusters))('with %s', (_, start) => {
  test('every method ends after its timeout, or keeps waiting and warns once within 10 s', async () => {
    const endpoint = await start();
    freezeTime();
    const runs = startAll(endpoint, new AbortController().signal);
    await pass(9_900);
    const silent = runs.filter(({ alone, outcome, warnings }) => alone === 'warns' && !outcome && warnings !== 1);
    expect(silent.map(({ name }) => name)).toEqual([]);

    await pass(5_000, 2);
    // An undo has the longest default timeout.
    await pass(50_000, 2);
    await expectToEnd(runs.filter(({ alone }) => alone !== 'warns'));
    const summaryOf = ({ outcome, warnings }: (typeof runs)[number]) => {
      if (outcome instanceof QuorateError && /^(UNREACHABLE|DEADLINE_EXCEEDED)$/.test(outcome.reason)) return 'fails';
      return outcome === 'resolved' ? 'resolves' : (outcome ?? (warnings === 1 ? 'warns' : `${warnings} warnings`));
    };
    // A snapshot is not retried, so it fails as soon as the connection does.
    const expected = (run: (typeof runs)[number]) =>
      run.name === 'ClusterClient.snapshot' && run.outcome ? 'fails' : run.alone;
    expect(runs.map((run) => [run.name, summaryOf(run)])).toEqual(runs.map((run) => [run.name, expected(run)]));
  });
});

test.each([
  ['before it starts', 'no cluster'],
  ['while it waits', 'no cluster'],
  ['while it waits', 'a silent cluster'],
] as const)('every method obeys an abort %s, with %s, and keeps the reason', async (when, cluster) => {
  const endpoint = await clusters[cluster]();
  freezeTime();
  const [controller, reason] = [new AbortController(), new Error('shutting down')];
  if (when === 'before it starts') controller.abort(reason);
  const all = startAll(endpoint, controller.signal);
  await pass(100, 2);
  // Requests to one endpoint are not retried, so a refused connection may have ended them.
  const runs = all.filter(({ outcome }) => cluster !== 'no cluster' || Object(outcome).reason !== 'UNREACHABLE');
  expect(all.length - runs.length).toBeLessThanOrEqual(4);
  controller.abort(reason);
  await expectToEnd(runs);
  const summaryOf = ({ outcome }: (typeof runs)[number]) =>
    outcome instanceof QuorateError && outcome.reason === 'CANCELLED' && outcome.cause === reason
      ? 'canceled'
      : outcome;
  const expected = ({ name, endsQuietly }: (typeof runs)[number]) => {
    if (name === 'ServicePicker.fetch' && when === 'before it starts') return reason;
    return endsQuietly ? 'resolved' : 'canceled';
  };
  expect(runs.map((run) => [run.name, summaryOf(run)])).toEqual(runs.map((run) => [run.name, expected(run)]));
});

test('a watch that starts on a member that hangs moves on without a warning', async () => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.stop());
  cluster
    .member(0)
    .onStream(configService.watch, (_, stream) => stream.send({ header: { revision: 1 }, snapshot: {} }));
  const endpoints = [await clusters['a silent cluster'](), cluster.member(0).address];
  const warnings = captureWarnings();
  freezeTime();
  const client = connect({ endpoints, random: () => 0 });
  onTestFinished(() => client.close());
  const view = client.config.view({ namespace: 'p' });
  await untilWithin(7_500, 'the view is ready', () => view.revision > 0);
  await pass(5_000);
  expect(warnings).toEqual([]);
});

test('a write that waits for consumers warns only once no member works on it', async () => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.stop());
  let hasArrived = false;
  cluster.member(0).onUnary(configService.put, () => (hasArrived = true));
  const warnings = captureWarnings();
  freezeTime();
  const { config } = cluster.client({}, { ...defaultTuning, pingMs: 600_000 });
  config.put('p/k', 'v', { waitMs: 300_000 }).catch(() => {});
  await untilWithin(0, 'the request arrives', () => hasArrived);
  await pass(30_000);
  expect(warnings).toEqual([]);
  cluster.member(0).kill();
  await untilWithin(20_000, 'it warns', () => warnings.length > 0);
  expect(warnings).toEqual([expect.stringMatching(/^QUORATE_WAITING /)]);
});

test('a watch whose first snapshot breaks off warns', async () => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.stop());
  let starts = 0;
  cluster.member(0).onStream(configService.watch, (_, stream) => {
    if (starts++ === 0) stream.send({ header: { revision: 1 }, snapshot: { more: true } });
    stream.reject('NO_QUORUM');
  });
  const warnings = captureWarnings();
  freezeTime();
  open(cluster.member(0).address).config.view({ namespace: 'p' });
  await untilWithin(0, 'the watch has started', () => starts > 0);
  await untilWithin(20_000, 'it warns', () => warnings.length > 0);
  expect(warnings).toEqual([expect.stringMatching(/^QUORATE_WAITING /)]);
});

test('without a logger, all waits of a client share one process warning, and those of a command cause none', async () => {
  const endpoint = await clusters['no cluster']();
  const warnings = captureWarnings();
  freezeTime();
  for (const client of [open(endpoint), open(endpoint, undefined, connectCommand)]) {
    client.config.bind('p', '', z.unknown());
    client.config.view({ namespace: 'p' });
    client.registry.view('p', 's');
  }
  await pass(8_000, 20);
  expect(warnings).toEqual([]);
  await pass(1_900);
  expect(warnings).toEqual([expect.stringMatching(`^QUORATE_WAITING .* at ${endpoint}; `)]);
  await pass(200_000);
  expect(warnings).toHaveLength(1);
});
