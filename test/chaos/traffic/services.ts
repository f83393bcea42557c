/**
 * Two services with self-preservation. `fleet` has continuous rolling deployments: a new instance registers, and the
 * oldest is drained and leaves. In `flock`, most instances stop renewing at once, and return after becoming suspect.
 * Consumers of both record their views.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { QuorateClient, Registration, RegistryView } from '../../../src/client/index.js';
import { until } from '../../support/until.js';
import type { Caller, TrafficOptions } from './caller.js';

export const fleet = 'fleet';
export const flock = 'flock';
const namespace = 'chaos';
export const fleetTtlMs = 8_000;
export const flockTtlMs = 3_000;
const fleetSize = 5;
const cutIds = ['cut-0', 'cut-1', 'cut-2', 'cut-3'];
export const flockSize = cutIds.length + 2;
const rolloutEveryMs = 1_500;
const cutEveryMs = 6_000;
const waitMs = 8_000;
/** How long the failed instances wait for self-preservation to start. */
const heldWithinMs = 12_000;

const instance = (service: string, id: string) => ({ namespace, service, id, address: '127.0.0.1', port: 9 });

type Loop = () => Promise<void>;

/** Registers the initial fleet, and returns the loop that replaces its oldest instance. */
export async function prepareFleet(caller: Caller): Promise<Loop> {
  const { registry } = caller.client;
  const running: Registration[] = [];
  let made = 0;
  const start = async (): Promise<void> => {
    running.push(await registry.register(instance(fleet, `f${made++}`), { ttlMs: fleetTtlMs }));
  };
  while (made < fleetSize) await start();
  return () =>
    caller.repeat(rolloutEveryMs, async () => {
      await start().catch(() => undefined);
      const oldest = running.length > fleetSize ? running.shift() : undefined;
      if (!oldest) return;
      const { id } = oldest.instance;
      await caller.call({ kind: 'drain', service: fleet, id }, async () => {
        const { revision, subscribers, acknowledged, missing, silentMembers } = await oldest.drain({ waitMs });
        return { revision, subscribers, acknowledged, missing, silentMembers };
      });
      await oldest.close();
    });
}

/** Keeps two flock instances alive, and returns the loop for the others. */
export async function prepareFlock(caller: Caller): Promise<Loop> {
  const { registry } = caller.client;
  await registry.putService(namespace, flock, { guard: { windowMs: 6_000 } });
  for (const id of ['stays-0', 'stays-1']) await registry.register(instance(flock, id), { ttlMs: flockTtlMs });
  const view = registry.view(namespace, flock, { subscriber: false });
  await view.ready();
  return () => cutOff(caller, view);
}

/** Most flock instances stop renewing together, and return once they are held. */
async function cutOff({ client: { registry }, options }: Caller, view: RegistryView): Promise<void> {
  const { signal } = options;
  const suspects = (): number => [...view.current.values()].filter(({ health }) => health === 'SUSPECT').length;
  while (!signal.aborted) {
    const there = await Promise.all(
      cutIds.map((id) => registry.register(instance(flock, id), { ttlMs: flockTtlMs, deregisterOnClose: false })),
    ).catch(() => []);
    await delay(cutEveryMs * (0.5 + options.random()), undefined, { signal }).catch(() => undefined);
    if (signal.aborted) break;
    const begin = performance.now();
    await Promise.all(there.map((registration) => registration.close()));
    const held = await until(
      'self-preservation holds the expired instances',
      () => signal.aborted || suspects() > 0,
      heldWithinMs,
    ).then(
      () => true,
      () => false,
    );
    options.recorder.add('cuts', { begin, end: performance.now(), held });
  }
  view.close();
}

/** Records every change of a service view until the traffic ends, which is when the instances' owners leave too. */
export async function consume(
  name: string,
  client: QuorateClient,
  service: string,
  { recorder, signal }: TrafficOptions,
): Promise<void> {
  const consumer = `${name} of ${service}`;
  const view = client.registry.view(namespace, service, { signal });
  const look = (ended: boolean): void => {
    const instances = [...view.current.values()].map(({ id, status, health, revision }) => ({
      id,
      status,
      health,
      revision,
    }));
    recorder.add('looks', { consumer, service, at: performance.now(), instances, ended });
  };
  await view.ready().catch(() => undefined);
  view.onChange(() => look(false));
  look(false);
  if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
  look(true);
}
