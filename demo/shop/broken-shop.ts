/** `npm run demo -- --broken`: runs the shop until Ctrl-C and reports when a fault is fixed. */
import { setTimeout as pause } from 'node:timers/promises';
import { startCluster } from 'quorate/testing';
import { quorate } from '../runs.js';
import { cleanUps, say } from '../story.js';
import { breakShop, faults } from './faults.js';
import { Shop } from './shop.js';

const shellWord = (text: string) => (/^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

export async function brokenShop(): Promise<never> {
  say("starting a cluster of three members and the shop's services");
  const cluster = await startCluster({ members: 3, settings: { cluster: 'shop' } });
  cleanUps.push(() => cluster.dispose());
  const shop = new Shop(cluster.endpoints);
  cleanUps.push(() => shop.close());
  await shop.open();
  await breakShop(shop);

  say(`the shop is taking orders, but it has ${faults.length} problems:\n`);
  for (const { complaint } of faults) console.log(`  - ${complaint}`);
  console.log(`
Each one follows a change. Only the last two fail health checks, so only they are incidents on the console's overview.
For the first two, look below those, under "In maintenance" and "Other recent changes".

Find each change and undo it, in the console: http://${cluster.endpoints[0]}/
or in another terminal:

  export QUORATE_ENDPOINTS=${cluster.endpoints.join(',')}
  node ${shellWord(quorate)} changes --since 1h

The guide docs/guides/investigate-an-outage.md shows how.`);
  console.log('Press Ctrl-C to stop the demo and remove its data.\n');

  for (let before = faults; ; await pause(100)) {
    const now = faults.filter((fault) => fault.isPresent(shop));
    for (const fault of before) if (!now.includes(fault)) say(`fixed: ${fault.fixed}`);
    for (const fault of now) if (!before.includes(fault)) say(`broken again: ${fault.complaint}`);
    if (now.length === 0 && before.length > 0)
      say(`All problems are fixed. Orders so far: ${shop.orders.served} served, ${shop.orders.failed} failed.`);
    before = now;
  }
}
