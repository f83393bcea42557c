/**
 * Benchmarks Consul's API.
 * - `waiting`: the latency of 1,000 blocking queries after a change, and how many wake for another service's change.
 * - `ttl`: the CPU cost of 10,000 services that update their TTL checks every ten seconds. With `--consul BINARY`,
 * alternates with a real Consul.
 *
 *    npm run bench -- consul [--parts waiting,ttl] [--waiting 1000] [--ask-at-once] [--services 10000]
 *      [--seconds 20] [--rounds 3] [--consul /path/to/consul]
 */

import { parseArgs } from 'node:util';
import { TestCluster } from '../../test/support/cluster.js';
import { median } from '../../test/support/median.js';
import { Api } from './api.js';
import { ConsulAgent } from './consul-agent.js';
import { reportCost } from './reports.js';
import { ownResponseTimes, responseTimes } from './waiting.js';

const { values } = parseArgs({
  options: {
    parts: { type: 'string', default: 'waiting,ttl' },
    waiting: { type: 'string', default: '1000' },
    'ask-at-once': { type: 'boolean', default: false },
    services: { type: 'string', default: '10000' },
    seconds: { type: 'string', default: '20' },
    rounds: { type: 'string', default: '3' },
    consul: { type: 'string' },
  },
});
const parts = values.parts.split(',');

const cluster = await TestCluster.start({ timers: 'default' });
const agent = values.consul === undefined ? undefined : await ConsulAgent.start(values.consul);
try {
  const [first = '', second = '', third = ''] = cluster.endpoints;
  if (parts.includes('waiting')) {
    const own = await ownResponseTimes(new Api(first), new Api(second), Number(values.waiting));
    console.log(
      `${values.waiting} blocking queries, each for its own service: median ${median(own).toFixed(1)} ms, maximum ${own.at(-1)?.toFixed(1)} ms`,
    );
    const count = Number(values.waiting);
    // Warm up the client code on another member, so that the first changes measure a cold member and not cold clients.
    await responseTimes(new Api(third), new Api(second), count, false, 'rehearsal');
    const { changes, woken } = await responseTimes(new Api(first), new Api(second), count, values['ask-at-once']);
    const row = (place: number) => changes.map((times) => times.at(place)?.toFixed(0).padStart(4)).join('');
    console.log(`${count} blocking queries for one service: ${woken} woke for another service; latency per change, ms`);
    console.log(`  first        ${row(0)}\n  median       ${row(count >> 1)}\n  last         ${row(-1)}`);
  }
  if (parts.includes('ttl')) {
    const load = { services: Number(values.services), everyMs: 10_000, seconds: Number(values.seconds) };
    const pids = cluster.members.map(({ name }) => cluster.pid(name));
    const ours = new Api(first);
    const theirs = agent && new Api(agent.address);
    for (let round = 1; round <= Number(values.rounds); round++) {
      const cost = await reportCost(ours, pids, load);
      console.log(`round ${round}: Quorate's members ${cost.map(shown).join(', ')} of a core`);
      if (theirs && agent)
        console.log(
          `round ${round}: Consul ${(await reportCost(theirs, [agent.pid], load)).map(shown).join()} of a core`,
        );
    }
  }
} finally {
  await agent?.stop();
  await cluster.stop();
}
process.exit(0);

function shown(share: number): string {
  return `${(share * 100).toFixed(1)} %`;
}
