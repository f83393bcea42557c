import { runDrill } from '../drill.js';
import { Site } from '../site.js';
import { type Caller, startCaller } from './caller.js';
import { type Consumer, clusterSettings, control } from './consumers.js';
import { events } from './events.js';
import { Fleet } from './fleet.js';

/** Runs every event against these consumers and the control, prints the table, and returns the problems. */
export function runDiscoveryDrill(consumers: readonly Consumer[]): Promise<readonly string[]> {
  return Site.with({ members: 3, listeners: ['dns', 'nacos', 'xds'], settings: clusterSettings }, async (site) => {
    const rows = await Promise.all([...consumers, control].map((consumer) => startCaller(site, consumer)));
    const { token } = await site.addUser(
      'provider',
      rows.map(({ namespace }) => `service register ${namespace}/*`),
    );
    const columns = Object.entries(events).map(([name, happen]) => ({
      name,
      async run(callers: readonly Caller[]) {
        const fleet = new Fleet(site, token, name.replaceAll(' ', '-'), callers);
        try {
          await fleet.configure();
          const judge = await happen(fleet);
          await fleet.checkClaims();
          return new Map(callers.map((caller) => [caller, judge(caller)]));
        } finally {
          await fleet.stop();
        }
      },
    }));
    const { table, problems } = await runDrill(rows, columns);
    console.log(
      `Failed/all requests, then the longest drain, or the time from a crash to the last failure:\n\n${table}`,
    );
    return problems;
  });
}
