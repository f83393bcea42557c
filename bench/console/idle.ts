import { Agent, get } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { usage } from '../usage.js';
import type { Figures, World } from './world.js';

const pages = 100;
const settleMs = 3000;
const warmUpMs = 15_000;
/** Keeps its connections, as a browser does. */
const agent = new Agent({ keepAlive: true });

/**
 * Measures what 100 idle console pages cost their member. That many browsers would not fit on a small host, so one is
 * real. Each of the others is an event stream plus a copy of every request that the real one makes.
 */
export async function* idlePages(world: World, seconds: number): Figures {
  const share = async () => {
    const pid = world.cluster.pid('n1');
    const before = await usage(pid);
    await delay(seconds * 1000);
    return (((await usage(pid)).cpuSeconds - before.cpuSeconds) / seconds) * 100;
  };
  await delay(settleMs);
  const without = await share();

  const page = await world.open('/');
  const others = Array.from({ length: pages - 1 }, () => ask(new URL('/api/v1/events', page.url()).href));
  try {
    // Let the member load and compile the code that serves the pages, and collect the resulting garbage.
    await delay(warmUpMs);
    // The instance page is the one that polls, for its lease and checks.
    for (const path of ['/', '/services/bench/service-0/i-0']) {
      await page.goto(path);
      await delay(settleMs);
      let requests = 0;
      page.on('request', (request) => {
        requests += pages;
        for (const _ of others) ask(request.url());
      });
      const used = await share();
      page.removeAllListeners('request');
      if (others.some(({ destroyed }) => destroyed)) throw new Error('the member closed an event stream');
      const note = `${used.toFixed(1)} with them, ${without.toFixed(1)} without; ${requests} requests in ${seconds} s`;
      yield { name: `${pages} idle pages of ${path}`, value: used - without, limit: 2, unit: '% of a core', note };
    }
  } finally {
    for (const stream of others) stream.destroy();
  }
}

function ask(url: string) {
  return get(url, { agent }, (response) => response.resume());
}
