/** Takes the clients of one server through a start, an idle phase and changes, and measures the server. */

import { setTimeout as delay } from 'node:timers/promises';
import { until } from 'quorate/testing';
import { present } from '../../src/base/assert.js';
import { median } from '../../test/support/median.js';
import { inParallel } from '../in-parallel.js';
import { usage } from '../usage.js';
import { Application } from './application.js';
import type { Server } from './servers.js';

export interface Options {
  readonly connections: number;
  readonly idleMs: number;
  /** The number of changes of each kind. */
  readonly rounds: number;
}

export type Figures = Awaited<ReturnType<typeof runClients>>;

const atOnce = 100;
const instancesPerService = 20;
const firstPort = 10_000;
const timeoutMs = 120_000;
/** Covers the acknowledgments that follow a phase. */
const settleMs = 500;
const sharedDocument = 'shared.yaml';
const sharedService = 'gateway';
const contentOf = (round: number) => `round: ${round}\n${'# padding\n'.repeat(100)}`;

export async function runClients(server: Server, { connections, idleMs, rounds }: Options) {
  const services = Math.ceil(connections / instancesPerService);
  const serviceOf = (n: number) => `app-${n % services}`;
  const sizeOf = (n: number) => Math.ceil((connections - (n % services)) / services);
  const clients: Application[] = [];
  const untilAll = (what: string, holds: (client: Application, n: number) => boolean) =>
    until(what, () => clients.every(holds), timeoutMs);
  const cpuMsOf = async (act: () => Promise<unknown>, thenMs = settleMs) => {
    const before = await usage(server.pid);
    await act();
    await delay(thenMs);
    return 1_000 * ((await usage(server.pid)).cpuSeconds - before.cpuSeconds);
  };
  /** Returns the medians of a change's CPU time, and of the time until the last client had its push. */
  const measureChanges = (kind: 'document' | 'service', change: (round: number) => Promise<void>) =>
    server.around(kind, async () => {
      const cpuMs: number[] = [];
      const pushMs: number[] = [];
      for (let round = 1; round <= rounds; round++) {
        const begun = performance.now();
        cpuMs.push(await cpuMsOf(() => change(round)));
        pushMs.push(Math.max(...clients.map(({ pushedAt }) => pushedAt[kind])) - begun);
      }
      return { cpuMs: median(cpuMs), pushMs: median(pushMs) };
    });

  const operator = await connectOperator(server);
  try {
    const empty = await usage(server.pid);
    const start = async () => {
      await inParallel(connections, atOnce, async (n) => {
        const client = await Application.connect(server.address, `127.1.${n >> 8}.${n & 255}`);
        clients[n] = client;
        await client.listen(sharedDocument, serviceOf(n), `${serviceOf(n)}.yaml`);
        await client.register(serviceOf(n), firstPort + n);
        await client.subscribe(sharedService);
        await client.subscribe(serviceOf(n + 1));
      });
      await untilAll('all lists are complete', ({ instances }, n) => instances.get(serviceOf(n + 1)) === sizeOf(n + 1));
    };
    const startCpuMs = await server.around('start', () => cpuMsOf(start));
    const answeredChecks = () => clients.reduce((sum, client) => sum + client.answeredChecks, 0);
    const checksBefore = answeredChecks();
    const idleCpuMs = await server.around('idle', () => cpuMsOf(() => delay(idleMs), 0));
    const idleChecks = answeredChecks() - checksBefore;
    const { residentMiB } = await usage(server.pid);

    const document = await measureChanges('document', async (round) => {
      const begun = performance.now();
      await operator.publish(sharedDocument, contentOf(round));
      await untilAll('all are notified', ({ pushedAt }) => pushedAt.document > begun);
      // The clients download only now, because they share one thread, which would delay the remaining notifications.
      await inParallel(connections, atOnce, (n) => present(clients[n], 'it has connected').listen(sharedDocument));
      await untilAll('all have the document', (client) => client.contentOf(sharedDocument) === contentOf(round));
    });
    // A connection has one instance per service, so each new instance needs its own.
    const newcomers: Application[] = [];
    const service = await measureChanges('service', async (round) => {
      const newcomer = await Application.connect(server.address, '127.0.0.1');
      newcomers.push(newcomer);
      await newcomer.register(sharedService, firstPort - round);
      await untilAll('all have the instance', ({ instances }) => instances.get(sharedService) === 1 + round);
    }).finally(() => {
      for (const newcomer of newcomers) newcomer.stop();
    });

    const failed = clients.find(({ failure }) => failure);
    if (failed) throw new Error('a health check failed', { cause: failed.failure });
    return {
      startCpuMs: startCpuMs / connections,
      idleCores: idleCpuMs / idleMs,
      idleChecksPerSecond: (1_000 * idleChecks) / idleMs,
      documentCpuMs: document.cpuMs,
      documentPushMs: document.pushMs,
      serviceCpuMs: service.cpuMs,
      servicePushMs: service.pushMs,
      emptyMiB: empty.residentMiB,
      memoryMiB: residentMiB,
    };
  } finally {
    for (const client of [operator, ...clients]) client?.stop();
  }
}

/** Waits until the server accepts writes, and creates the shared document and service. */
async function connectOperator({ address }: Server): Promise<Application> {
  const connect = () => Application.connect(address, '127.0.0.1').catch(() => undefined);
  const operator = await until('the server accepts connections', connect, timeoutMs, 100);
  const publish = () =>
    operator.publish(sharedDocument, contentOf(0)).then(
      () => true,
      () => false,
    );
  await until('the server accepts writes', publish, timeoutMs, 100);
  await operator.listen(sharedDocument);
  if (operator.contentOf(sharedDocument) !== contentOf(0)) throw new Error('the server lost an acknowledged write');
  await operator.register(sharedService, firstPort);
  return operator;
}
