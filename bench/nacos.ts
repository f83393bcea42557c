/**
 * Measures what Nacos connections cost the member that serves them: memory, CPU time at idle, and the time from a
 * publication until all are notified. Each connection listens to three documents, as a Spring application does.
 *
 *    npm run bench -- nacos [--connections 5000] [--seconds 20] [--rounds 5]
 */
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { until } from 'quorate/testing';
import { present } from '../src/base/assert.js';
import { NacosClient } from '../test/protocols/nacos/client.js';
import { listen, named, publish, query } from '../test/protocols/nacos/listening.js';
import { TestCluster } from '../test/support/cluster.js';
import { parseInteger } from './arguments.js';
import { inParallel } from './in-parallel.js';
import { median } from './loads/samples.js';
import { steadyCost } from './steady-cost.js';
import { usage } from './usage.js';

const { values } = parseArgs({
  options: { connections: { type: 'string' }, seconds: { type: 'string' }, rounds: { type: 'string' } },
});
const count = parseInteger('connections', values.connections) ?? 5_000;
const seconds = parseInteger('seconds', values.seconds) ?? 20;
const rounds = parseInteger('rounds', values.rounds) ?? 5;
/** An idle client sends a health check this often. */
const healthCheckMs = 5_000;
const atOnce = 100;
const shared = named('shared.yaml');
const contentOf = (round: number) => `round: ${round}\n${'# padding\n'.repeat(100)}`;

const cluster = await TestCluster.start({ timers: 'default', nacos: true });
const clients: NacosClient[] = [];
const clientAt = (at: number) => present(clients[at % clients.length], 'it has connected');
const show = (title: string, result: string) => console.log(title.padEnd(52) + result);
const percent = ([share = 0]: readonly number[]) => `${(share * 100).toFixed(1)} % of a core`;
const times = (all: readonly number[]) =>
  `median ${median(all).toFixed(0)} ms, at most ${Math.max(...all).toFixed(0)} ms`;
try {
  const [name = ''] = cluster.others(await cluster.leader());
  const address = present(cluster.member(name).nacos, 'the cluster serves Nacos');
  const pid = cluster.pid(name);
  const publisher = await NacosClient.connect(address);
  await publish(publisher, shared, contentOf(0));
  show('idle, without connections', percent(await steadyCost([pid], async () => {}, 0, seconds / 2)));
  const before = await usage(pid);

  await inParallel(count, atOnce, async (at) => {
    const client = await NacosClient.connect(address, { clientIp: `10.0.${at >> 8}.${at & 255}` });
    clients.push(client);
    await listen(client, [shared, contentOf(0)], [named(`app-${at % 250}`), ''], [named(`app-${at % 250}.yaml`), '']);
  });
  let next = 0;
  const healthCheck = async () => void (await clientAt(next++).request('HealthCheckRequest'));
  const idle = await steadyCost([pid], healthCheck, count / healthCheckMs, seconds, 5);
  show(`idle, ${count} connections with health checks`, percent(idle));
  const { residentMiB } = await usage(pid);
  show('resident memory per connection', `${(((residentMiB - before.residentMiB) * 1_024) / count).toFixed(1)} KiB`);

  const notifiedMs: number[] = [];
  const cpuMs: number[] = [];
  for (let round = 1; round <= rounds; round++) {
    let [waiting, lastAt] = [count, 0];
    for (const client of clients)
      client.onPush = ({ type }) => {
        if (type !== 'ConfigChangeNotifyRequest') return;
        client.onPush = () => {};
        if (--waiting === 0) lastAt = performance.now();
      };
    const { cpuSeconds } = await usage(pid);
    const begun = performance.now();
    await publish(publisher, shared, contentOf(round));
    await until('all are notified', () => waiting === 0, 60_000);
    notifiedMs.push(lastAt - begun);
    // The clients download only now, because they share one thread, which would delay the remaining notifications.
    await inParallel(count, atOnce, async (at) => {
      await listen(clientAt(at), [shared, contentOf(round - 1)]);
      const { content } = await query(clientAt(at), shared);
      if (content !== contentOf(round)) throw new Error(`a client got ${content}`);
      await listen(clientAt(at), [shared, content]);
    });
    cpuMs.push(((await usage(pid)).cpuSeconds - cpuSeconds) * 1_000);
    await delay(500);
  }
  show('from a publication until all are notified', times(notifiedMs));
  show('CPU time until all have queried and listen again', times(cpuMs));
  publisher.cut();
} finally {
  for (const client of clients) client.cut();
  await cluster.stop();
}
