/** Runs the programs of a plan in this process, each with its own client. See libraries.ts. */
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { connect } from 'quorate';
import { documentKey, namespace } from '../plan.js';
import type { LibraryPlan } from './libraries.js';

const nameOf = (path: string) => path.slice(namespace.length + 1);

async function start({ service, id, address, zone, services, atMs }: LibraryPlan): Promise<void> {
  await pause(atMs);
  const { registry, config } = connect({ endpoints: process.env.QUORATE_ENDPOINTS ?? '', timeoutMs: 60_000 });
  await registry.register({ namespace, service: nameOf(service), id, address, port: 8080, zone });
  const views = services.map((each) => registry.view(namespace, nameOf(each)));
  await Promise.all([...views, config.view({ namespace, key: documentKey })].map((view) => view.ready()));
}

const input = createInterface(process.stdin).on('close', () => process.exit());
const [line] = await once(input, 'line');
await Promise.all((JSON.parse(line) as LibraryPlan[]).map(start));
console.log('started');
