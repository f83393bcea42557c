/**
 * Benchmarks the console in Chromium, on three members with 10,000 instances of 2,000 services. Exits with 1 if a
 * figure exceeds its limit.
 *
 *    npm run bench -- console [--only size,idle,first-view,change,heap,key-press] [--changes 100000] [--seconds 16]
 */
import { parseArgs } from 'node:util';
import { launchBrowser } from '../../test/console/browser.js';
import { TestCluster } from '../../test/support/cluster.js';
import { changeDelay, heap } from './changes.js';
import { idlePages } from './idle.js';
import { keyPress } from './key-press.js';
import { firstView, size } from './loading.js';
import { type Figures, World } from './world.js';

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    changes: { type: 'string', default: '100000' },
    seconds: { type: 'string', default: '16' },
  },
});

const measurements: Readonly<Record<string, (world: World) => Figures>> = {
  size,
  'first-view': firstView,
  change: changeDelay,
  idle: (world) => idlePages(world, Number(values.seconds)),
  heap: (world) => heap(world, Number(values.changes)),
  // Runs last, because it adds instances.
  'key-press': keyPress,
};

const chosen = (values.only?.split(',') ?? Object.keys(measurements)).map((name) => {
  const measure = measurements[name];
  if (!measure) throw new Error(`--only takes ${Object.keys(measurements).join(', ')}, not ${name}`);
  return measure;
});

const browser = await launchBrowser();
const cluster = await TestCluster.start({ timers: 'default' });
try {
  const world = await World.of(cluster, browser);
  for (const measure of chosen) {
    for await (const { name, value, limit, unit, note } of measure(world)) {
      const met = value <= limit;
      if (!met) process.exitCode = 1;
      console.log(`${met ? 'ok  ' : 'OVER'} ${name}: ${value.toFixed(1)} ${unit}, limit ${limit} (${note})`);
    }
    await world.closePages();
  }
} finally {
  await cluster.stop();
  await browser.close();
}
