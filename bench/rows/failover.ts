/** Kills the leader and measures the time until the next acknowledged write. */

import { setTimeout as delay } from 'node:timers/promises';
import { until } from 'quorate/testing';
import { median } from '../../test/support/median.js';
import type { Cluster, MemberPlan } from '../cluster/cluster.js';
import { type Connection, openAll } from '../driver/connection.js';
import { Status } from '../driver/status.js';
import { runOnce } from '../loads/closed-loop.js';
import { Pairs } from '../loads/requests.js';
import type { Measured, Row, Setting, Stage } from './row.js';

const pairs = new Pairs(1_000, 256);
const puts = pairs.puts();
/** The number of kills per store, over all runs. */
const kills = 20;
const quickKills = 2;
/** The interval between writes through each follower, regardless of responses. */
const everyMs = 5;
const timeoutMs = 60_000;
/** The pause between kills, so that every member catches up. */
const calmMs = 1_000;

/**
 * Returns the milliseconds from the kill until a write sent after it is acknowledged. Earlier writes may have been
 * committed by the old leader. Failed writes are not retried, because new ones keep starting.
 */
async function pause(cluster: Cluster, leader: MemberPlan): Promise<number> {
  const connections = await openAll(cluster.others(leader).map(({ client }) => client));
  let killedAt = Number.POSITIVE_INFINITY;
  let acknowledgedAt: number | undefined;
  let flowing = 0;
  let n = 0;
  const write = (connection: Connection): void => {
    const request = puts[n++ % puts.length];
    if (!request) return;
    const sentAt = performance.now();
    connection.call(request.path, request.message, {
      onMessage: (bytes, start, end) => void request.check(bytes, start, end, 0),
      onEnd: (status) => {
        if (status !== Status.OK) return;
        flowing++;
        if (sentAt > killedAt) acknowledgedAt ??= performance.now();
      },
    });
  };
  const timer = setInterval(() => connections.forEach(write), everyMs);
  try {
    await until('writes flow', () => flowing > 100, timeoutMs);
    const exit = cluster.signal(leader, 'SIGKILL');
    killedAt = performance.now();
    await exit;
    const at = await until('writes flow again', () => acknowledgedAt, timeoutMs, 1);
    return at - killedAt;
  } finally {
    clearInterval(timer);
    for (const connection of connections) connection.close();
  }
}

/** Kills the leader and restarts it. Returns the write pause in milliseconds. */
export async function failOver(cluster: Cluster): Promise<number> {
  const leader = await cluster.leader();
  const pauseMs = await pause(cluster, leader);
  cluster.boot(leader);
  await cluster.leader();
  await delay(calmMs);
  return pauseMs;
}

async function measure({ cluster, quick, runs }: Setting): Promise<Measured> {
  const pauses: number[] = [];
  const count = quick ? quickKills : Math.ceil(kills / runs);
  for (let kill = 0; kill < count; kill++) pauses.push(await failOver(cluster));
  return {
    value: median(pauses),
    details: { worst: Math.max(...pauses), best: Math.min(...pauses), kills: count },
    failures: [],
  };
}

const row: Row = {
  name: 'failover',
  about: 'time from kill -9 of the leader until a write sent after it is acknowledged: median',
  unit: 'ms',
  better: 'lower',
  bar: 0.5,
  quick: true,
  measure,
};

export const failover: Stage = {
  name: 'failover',
  rows: [row],
  async prepare({ cluster }) {
    const filled = await runOnce({ addresses: cluster.addresses, callers: 64 }, puts);
    if (filled.failed > 0) throw new Error(`the store could not be filled: ${filled.failureMessages().join('; ')}`);
  },
};
