/**
 * Measures how long one change to a service takes to reach all of its xDS streams, and the CPU time that it costs. Every
 * stream has its own connection to the same member. Exits with 1 if the median misses the target.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { until } from 'quorate/testing';
import { resourceTypes, typeUrls } from '../src/protocols/xds/resources.js';
import { table } from '../src/terminal/output/table.js';
import { DiscoveryRequest, DiscoveryResponse } from '../src/wire/proto/gen/xds.js';
import { adsMethod, nodeOf } from '../test/protocols/xds/ads-client.js';
import { TestCluster } from '../test/support/cluster.js';
import { median } from '../test/support/median.js';
import { Connection } from './driver/connection.js';
import { prefixed } from './driver/frames.js';
import { usage } from './usage.js';

const { values } = parseArgs({
  options: {
    streams: { type: 'string', default: '2000' },
    instances: { type: 'string', default: '100' },
    changes: { type: 'string', default: '15' },
  },
});
const [streams, instances, changes] = [Number(values.streams), Number(values.instances), Number(values.changes)];
const zones = ['a', 'b', 'c'];
const web = { namespace: 'prod', service: 'web' };
const resourceNames = ['web.prod'];
const targetMs = 1_000;
const burst = 50;
/** Lets the member process the ACKs, and ends its pause between rounds. */
const settleMs = 1_200;

/** The address that the streams are waiting for, and those that have received it. */
let awaited = { address: '', by: new Set<number>(), lastAtMs: 0 };
let failure: string | undefined;

async function subscribe(address: string, n: number): Promise<Connection> {
  const connection = await Connection.open(address);
  const node = nodeOf({ id: `client-${n}`, zone: zones[n % zones.length] });
  const first = DiscoveryRequest.encode({ node, typeUrl: typeUrls.listener, resourceNames });
  const stream = connection.stream(adsMethod.path, prefixed(first), {
    onMessage(bytes, start, end) {
      const { typeUrl, nonce, versionInfo, resources } = DiscoveryResponse.decode(bytes.subarray(start, end));
      if (resources[0]?.includes(awaited.address) && typeUrl === typeUrls.endpoints && !awaited.by.has(n)) {
        awaited.by.add(n);
        awaited.lastAtMs = performance.now();
      }
      stream.write(DiscoveryRequest.encode({ typeUrl, resourceNames, versionInfo, responseNonce: nonce }));
    },
    onEnd(code, text) {
      failure ??= `stream ${n} ended with ${code} ${text}`;
    },
  });
  for (const type of resourceTypes.filter((each) => each !== 'listener'))
    stream.write(DiscoveryRequest.encode({ typeUrl: typeUrls[type], resourceNames }));
  return connection;
}

async function untilReceived(): Promise<number> {
  await until('every stream has the change', () => {
    if (failure) throw new Error(failure);
    return awaited.by.size === streams;
  });
  return awaited.lastAtMs;
}

const cluster = await TestCluster.start({ xds: true, timers: 'default' });
const connections: Connection[] = [];
try {
  const [name = ''] = cluster.others(await cluster.leader());
  const { client, xds = '' } = cluster.member(name);
  const { registry } = cluster.client(name);
  let moves = 0;
  /** Registers an instance at a new address, which the streams then wait for. */
  const move = (n: number) => {
    moves++;
    const address = `10.${100 + (moves >> 7)}.${100 + (moves & 127)}.100`;
    awaited = { address, by: new Set(), lastAtMs: 0 };
    const zone = zones[n % zones.length];
    return registry.grant({ ...web, id: `i${n}`, address, port: 8080, zone }, { ttlMs: 3_600_000 });
  };
  const counters = async () => {
    const page = await (await fetch(`http://${client}/metrics`)).text();
    const encodings = Number(/^quorate_xds_encodings_total (\d+)/m.exec(page)?.[1]);
    const responses = Number(/^quorate_xds_responses_total\{type="endpoints"\} (\d+)/m.exec(page)?.[1]);
    return { encodings, responses, ...(await usage(cluster.pid(name))) };
  };
  /** @param act returns the time at which its effect was complete */
  const measure = async (act: () => Promise<number>) => {
    const before = await counters();
    const startMs = performance.now();
    const ms = (await act()) - startMs;
    await pause(settleMs);
    const after = await counters();
    return {
      ms,
      cpuMs: 1_000 * (after.cpuSeconds - before.cpuSeconds),
      encodings: after.encodings - before.encodings,
      responses: after.responses - before.responses,
    };
  };

  for (let n = 0; n < instances; n++) await move(n);
  const idleMiB = (await counters()).residentMiB;
  const connecting = await measure(async () => {
    for (let n = 0; n < streams; n++) connections.push(await subscribe(xds, n));
    return untilReceived();
  });
  const single = [];
  for (let n = 0; n < changes; n++) single.push(await measure(() => move(n % instances).then(untilReceived)));
  const many = await measure(async () => {
    for (let n = 0; n < burst; n++) await move(n % instances);
    return untilReceived();
  });
  const drain = await measure(async () => {
    const { acknowledged } = await registry.drain({ ...web, id: 'i0' });
    if (acknowledged !== streams) throw new Error(`only ${acknowledged} streams acknowledged the drain`);
    return performance.now();
  });

  const rows = [
    ['connect and subscribe', [connecting]],
    [`one change (median of ${changes})`, single],
    ['one change (slowest)', single.toSorted((a, b) => b.ms - a.ms).slice(0, 1)],
    [`${burst} changes in a row`, [many]],
    ['a drain', [drain]],
  ] as const;
  const columns = ['ms', 'cpuMs', 'encodings', 'responses'] as const;
  console.log(`${streams} streams in ${zones.length} zones on one follower; ${instances} instances\n`);
  console.log(
    table(
      ['WHAT', 'MS TO THE LAST STREAM', 'MEMBER CPU MS', 'LISTS ENCODED', 'LISTS SENT'],
      rows.map(([what, samples]) => [
        what,
        ...columns.map((key) => Math.round(median(samples.map((each) => each[key])))),
      ]),
    ),
  );
  console.log(
    `\nresident memory: ${Math.round(idleMiB)} MiB before, ${Math.round((await counters()).residentMiB)} MiB after`,
  );
  if (median(single.map(({ ms }) => ms)) >= targetMs) {
    console.log(`MISSED: one change does not reach all streams within ${targetMs} ms`);
    process.exitCode = 1;
  }
} finally {
  for (const connection of connections) connection.close();
  await cluster.stop();
}
