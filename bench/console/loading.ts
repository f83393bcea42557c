import { readdirSync, statSync } from 'node:fs';
import { packageFile } from '../../src/base/package.js';
import { median } from '../../test/support/median.js';
import { type Figures, type World, whenPainted } from './world.js';

const loads = 7;

export async function* size(): Figures {
  const names = readdirSync(packageFile('dist/console')).filter((name) => name.endsWith('.gz'));
  const bytes = names.reduce((sum, name) => sum + statSync(packageFile(`dist/console/${name}`)).size, 0);
  yield { name: 'size', value: bytes / 1000, limit: 350, unit: 'KB', note: `all ${names.length} files, gzip` };
}

/** Measures from the start of navigation to the first frame with data. */
export async function* firstView(world: World): Figures {
  for (const path of ['/', '/services']) {
    const times: number[] = [];
    for (let load = 0; load < loads; load++) {
      const page = await world.newPage();
      // Load another page first, so that starting the window and its process is not counted.
      await page.goto('/livez', { waitUntil: 'networkidle' });
      await page.addInitScript(
        `window.shown = ${whenPainted('document.querySelector("tbody a")', 'performance.now()')}`,
      );
      await page.goto(path);
      times.push(await page.evaluate<number>('shown'));
      await world.closePages();
    }
    const note = `median of ${loads} with an empty cache; maximum ${Math.max(...times).toFixed(0)}`;
    yield { name: `first view of ${path}`, value: median(times), limit: 300, unit: 'ms', note };
  }
}
