import { failover } from './failover.js';
import { brokenShop } from './shop/broken-shop.js';
import { cleanUp } from './story.js';

const usage = `npm run demo               a bad release is taken back, and a provider and the leader die, while requests flow
npm run demo -- --broken   a shop with three faults, to be found and mended in the console`;

// Nothing may cut the cleaning short: not a second signal, nor the `tsx` command, which kills a child that is slow to
// take the first. So the npm script starts Node itself.
let isEnding = false;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
  process.on(signal, () => {
    if (isEnding) return;
    isEnding = true;
    void cleanUp().finally(() => process.exit(130));
  });

const asked = process.argv.slice(2).join(' ');
try {
  if (asked === '') process.exitCode = await failover();
  else if (asked === '--broken') await brokenShop();
  else if (asked === '--help') console.log(usage);
  else {
    console.error(`unknown option ${asked}\n\n${usage}`);
    process.exitCode = 2;
  }
} finally {
  await cleanUp();
}
