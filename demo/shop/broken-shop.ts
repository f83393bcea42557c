/** `npm run demo -- --broken`: runs the shop until Ctrl-C, and says when a fault is mended. */
import { setTimeout as pause } from 'node:timers/promises';
import { Cluster } from '../cluster.js';
import { cleanUps, say } from '../story.js';
import { breakShop, faults } from './faults.js';
import { Shop } from './shop.js';

export async function brokenShop(): Promise<never> {
  say('starting a cluster of three members, and a shop on it');
  const cluster = await Cluster.start('shop');
  cleanUps.push(() => cluster.stop());
  const shop = new Shop(cluster.endpoints);
  cleanUps.push(() => shop.close());
  await shop.open();
  await breakShop(shop);

  say(`the shop takes orders, but ${faults.length} things are wrong:\n`);
  for (const { complaint } of faults) console.log(`  - ${complaint}`);
  console.log(`\nFind and mend them in the console: http://${cluster.endpoints.split(',')[0]}/`);
  console.log('Ctrl-C ends the demo and removes its data.\n');

  for (let before = faults; ; await pause(100)) {
    const now = faults.filter((fault) => fault.isThere(shop));
    for (const fault of before) if (!now.includes(fault)) say(`mended: ${fault.mended}`);
    for (const fault of now) if (!before.includes(fault)) say(`broken again: ${fault.complaint}`);
    if (now.length === 0 && before.length > 0)
      say(`The shop has healed. So far ${shop.orders.served} orders were served, and ${shop.orders.failed} failed.`);
    before = now;
  }
}
