/**
 * Consul's API under load. `waiting`: how long after a change blocked queries are answered while 1,000 wait, and how many wake for a change of another service.
 * `ttl`: what 10,000 services cost that report their checks every ten seconds; with `--consul BINARY` the same beside a real Consul, in turns.
 *
 *   npm run bench -- consul [--parts waiting,ttl] [--waiting 1000] [--ask-at-once] [--services 10000] [--seconds 20] [--rounds 3] [--consul /path/to/consul]
 */
import { parseArgs } from 'node:util';
import { TestCluster } from '../../test/support/cluster.js';
import { Api } from './api.js';
import { ConsulAgent } from './consul-agent.js';
import { reportCost } from './reports.js';
import { answerTimes, ownAnswerTimes } from './waiting.js';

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
    const own = await ownAnswerTimes(new Api(first), new Api(second), Number(values.waiting));
    console.log(
      `${values.waiting} blocked queries, each for a service of its own: answered after ${own[own.length >> 1]?.toFixed(1)} ms (median), ${own.at(-1)?.toFixed(1)} ms (most)`,
    );
    const count = Number(values.waiting);
    // The callers' own code is compiled at another member, so that the first changes show a cold member and not cold callers.
    await answerTimes(new Api(third), new Api(second), count, false, 'rehearsal');
    const { changes, woken } = await answerTimes(new Api(first), new Api(second), count, values['ask-at-once']);
    const row = (place: number) => changes.map((times) => times.at(place)?.toFixed(0).padStart(4)).join('');
    console.log(
      `${count} blocked queries, all for the same one: ${woken} woke for another service; change by change, ms`,
    );
    console.log(`  first answer ${row(0)}\n  median       ${row(count >> 1)}\n  last answer  ${row(-1)}`);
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
