import { setTimeout as delay } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { median } from '../../test/support/median.js';
import { inParallel } from '../in-parallel.js';
import { callsAtOnce, type Figures, instanceOf, type World, whenPainted } from './world.js';

/** A page updates at most once per second. */
const paceMs = 1000;
/** After a burst, a member delays its notification of the last changes. */
const settleMs = 10_000;

/** Measures the time from a request that makes a change to the frame that shows it. */
export async function* changeDelay(world: World): Figures {
  for (const path of ['/services', '/services/bench/service-0']) {
    const page = await world.open(path);
    await delay(paceMs);
    const times: number[] = [];
    // A change soon after another waits for the rest of that second.
    for (const [turn, pauseMs] of [100, 1100, 200, 1200, 600, 1300].entries()) {
      await delay(pauseMs);
      const drains = turn % 2 === 0;
      await page.evaluate(
        `void (window.shown = ${whenPainted(`document.querySelector('tbody').textContent.includes('draining') === ${drains}`, 'Date.now()')})`,
      );
      const calledAt = Date.now();
      await world.client.registry.setStatus(instanceOf(0), drains ? 'DRAINING' : 'UP');
      times.push((await page.evaluate<number>('shown')) - calledAt);
    }
    yield {
      name: `a change on ${path}`,
      value: Math.max(...times),
      limit: 1000,
      unit: 'ms',
      note: `maximum of ${times.length}; median ${median(times).toFixed(0)}`,
    };
    await world.closePages();
  }
}

export async function* heap(world: World, changes: number): Figures {
  const page = await world.open('/services');
  const heapAfter = async (count: number) => {
    // Change the status in pairs, so that the page shows the same at both measurements.
    await inParallel(count / 2, callsAtOnce, async (n) => {
      for (const status of ['DRAINING', 'UP'] as const)
        await world.client.registry.setStatus(instanceOf(n), status, { timeoutMs: 60_000 });
    });
    await delay(settleMs);
    return heapOf(page);
  };
  const first = await heapAfter(1000);
  const last = await heapAfter(changes - 1000);
  const span = (part: 'data' | 'code') => `${(first[part] / 1024).toFixed(0)} to ${(last[part] / 1024).toFixed(0)} KiB`;
  yield {
    name: `heap growth from 1000 to ${changes} changes`,
    value: (last.data / first.data - 1) * 100,
    limit: 5,
    unit: '%',
    note: `${span('data')}; compiled code separately, ${span('code')}`,
  };
}

interface HeapSnapshot {
  snapshot: { meta: { node_fields: string[]; node_types: [string[]] } };
  nodes: number[];
}

/**
 * Returns the reachable bytes, including the DOM. Code is counted separately, because V8 keeps compiling hot functions.
 */
async function heapOf(page: Page): Promise<{ data: number; code: number }> {
  const session = await page.context().newCDPSession(page);
  const chunks: string[] = [];
  session.on('HeapProfiler.addHeapSnapshotChunk', ({ chunk }) => chunks.push(chunk));
  await session.send('HeapProfiler.takeHeapSnapshot');
  await session.detach();
  const { snapshot, nodes }: HeapSnapshot = JSON.parse(chunks.join(''));
  const {
    node_fields: fields,
    node_types: [types],
  } = snapshot.meta;
  const bytes = { data: 0, code: 0 };
  for (let at = 0; at < nodes.length; at += fields.length) {
    const isCode = nodes[at + fields.indexOf('type')] === types.indexOf('code');
    bytes[isCode ? 'code' : 'data'] += nodes[at + fields.indexOf('self_size')] ?? 0;
  }
  return bytes;
}
