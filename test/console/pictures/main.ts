/**
 * `npm run verify -- console`: takes screenshots of the console with an empty cluster, the demo's broken shop, an
 * evacuation and 10,000 instances, and runs axe on each. With `--readme`, it regenerates docs/console.png instead.
 */
import { mkdir, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import type { Page } from 'playwright-core';
import { breakShop } from '../../../demo/shop/faults.js';
import { Shop } from '../../../demo/shop/shop.js';
import { TestCluster } from '../../support/cluster.js';
import { launchBrowser, missingBrowser, Visitor } from '../browser.js';
import { Camera } from './camera.js';
import { photographEvacuation } from './evacuation.js';
import { fillCluster, photographEveryPage } from './every-page.js';
import { photographOverview } from './readme.js';
import { Tour } from './tour.js';

const { values } = parseArgs({
  options: {
    to: { type: 'string' },
    only: { type: 'string' },
    scenes: { type: 'string', default: 'empty,shop,evacuation,large' },
    readme: { type: 'boolean' },
  },
});
if (missingBrowser !== undefined) {
  console.error(missingBrowser);
  process.exit(2);
}
const directory = values.to ?? (await mkdtemp(path.join(tmpdir(), 'quorate-pictures-')));
await mkdir(directory, { recursive: true });
const only = values.only?.split(',') ?? [];
const camera = new Camera(directory, only);

type Scene = (page: Page, cluster: TestCluster) => Promise<void>;

const scenes: Readonly<Record<string, Scene>> = {
  empty: (page) => photographEveryPage(page, camera, 'empty'),
  async shop(page, cluster) {
    const shop = new Shop(cluster.endpoints);
    try {
      await shop.open();
      if (values.readme) return await photographOverview(page, shop);
      await breakShop(shop);
      await new Tour(page, cluster, shop, camera).run();
    } finally {
      await shop.close();
    }
  },
  evacuation: (page, cluster) => photographEvacuation(page, cluster, camera),
  async large(page, cluster) {
    await fillCluster(cluster);
    await photographEveryPage(page, camera, 'large');
  },
};

const browser = await launchBrowser();
try {
  for (const name of values.readme ? ['shop'] : values.scenes.split(',')) {
    const scene = scenes[name];
    if (scene) await play(scene);
    else camera.report(`there is no scene ${name}`);
  }
} finally {
  await browser.close();
}
for (const view of only) if (!camera.taken.has(view)) camera.report(`there is no view ${view}`);
if (!values.readme)
  console.log(`${camera.taken.size} views, ${camera.findings} findings: ${await camera.writeIndex()}`);
process.exitCode = camera.findings > 0 ? 1 : 0;

async function play(scene: Scene): Promise<void> {
  const cluster = await TestCluster.start({ cluster: 'shop', timers: 'default', settings: 'audit: { mode: always }' });
  try {
    const visitor = await Visitor.of(browser, cluster.endpoints);
    await scene(await visitor.context.newPage(), cluster);
    await visitor.context.close();
    for (const fault of visitor.faults) camera.report(fault);
  } finally {
    await cluster.stop();
  }
}
