/**
 * The connections that the kernel has established, but that a program has not accepted yet. They queue while all its
 * workers are busy, and servers such as uWSGI reset them even in a graceful stop.
 */
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { platform } from '../../base/system/platform.js';

const tables = ['/proc/net/tcp', '/proc/net/tcp6'];
const listenState = '0A';
const pollMs = 50;

/** Returns how many connections are still queued when the time is up. Only Linux shows them, so others do not wait. */
export async function waitForEmptyBacklog(port: number, timeoutMs: number): Promise<number> {
  if (!platform.hasProcFs) return 0;
  for (const endMs = performance.now() + timeoutMs; ; await pause(pollMs)) {
    // A kernel without IPv6 lacks the second table.
    const counts = await Promise.all(tables.map((table) => queuedIn(table, port).catch(() => 0)));
    const queued = counts.reduce((sum, count) => sum + count);
    if (queued === 0 || performance.now() >= endMs) return queued;
  }
}

async function queuedIn(table: string, port: number): Promise<number> {
  const input = createReadStream(table, { highWaterMark: 4096 });
  let queued = 0;
  try {
    for await (const line of createInterface({ input })) {
      const [number, local = '', , state, queues = ''] = line.trim().split(/\s+/);
      if (number === 'sl') continue;
      // Listening sockets come first, and a busy host has very many others.
      if (state !== listenState) break;
      // The receive queue of a listening socket is its backlog.
      if (hexAfterColon(local) === port) queued += hexAfterColon(queues);
    }
  } finally {
    input.destroy();
  }
  return queued;
}

function hexAfterColon(pair: string): number {
  return Number.parseInt(pair.slice(pair.indexOf(':') + 1), 16);
}
