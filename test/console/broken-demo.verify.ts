import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { faults } from '../../demo/shop/faults.js';
import { Programs } from '../support/programs.js';
import { until } from '../support/until.js';
import { describeInBrowser, expectAccessible, follow, press, sees } from './in-browser.js';

describeInBrowser('the broken demo', (visit) => {
  it('has each fault undone in two clicks from the overview, and cleans up after itself', async () => {
    const temporary = await mkdtemp(path.join(tmpdir(), 'quorate-demo-test-'));
    const programs = new Programs();
    onTestFinished(async (context) => {
      programs.report(context);
      await programs.endAll();
      await rm(temporary, { recursive: true, force: true });
    });
    programs.start(process.execPath, ['--import', 'tsx', 'demo/main.ts', '--broken'], {
      cwd: new URL('../..', import.meta.url),
      env: { ...process.env, TMPDIR: temporary },
    });
    const host = await until('it names the console', () => /console: http:\/\/(\S+)\//.exec(programs.output)?.[1]);
    const page = await (await visit([host])).open('/');
    await sees(page.getByRole('article', { name: 'prod/checkout' }).locator('mark'), 'exmaple');
    await sees(page.getByRole('article', { name: 'prod/images' }).locator('ins'), '/readyz');
    // On a busy host, a healthy service can briefly fail its check too.
    await expect.poll(() => page.getByRole('article').count()).toBe(2);
    await expectAccessible(page);

    await follow(page, 'prod/images');
    await sees(page.locator('h1'), 'prod/images is down');
    await sees(page.getByRole('list', { name: 'Changes' }), 'prod/images has no usable instance');
    expect(await page.innerText('main')).not.toContain('receives traffic');
    await page.goBack();

    const repairs = [
      { change: 'Set prod/payments/p-2 to DOWN', preview: 'p-2' },
      { change: 'Deleted prod/web/banner.txt', preview: 'Everything at half price' },
      { change: 'same probe path', preview: 'prod/images' },
      { change: 'its own database', preview: 'db-a.shop' },
    ];
    const dialog = page.getByRole('dialog');
    for (const [at, { change, preview }] of repairs.entries()) {
      const fixed = `fixed: ${faults[at]?.fixed}`;
      const line = page.getByRole('listitem').filter({ hasText: change });
      // Lists do not change under the pointer.
      await page.mouse.move(0, 0);
      await expect.poll(() => line.count()).toBe(1);
      await press(line, /^Undo change \d+/);
      await sees(dialog.getByRole('list', { name: 'Preview' }), preview);
      expect(programs.output).not.toContain(fixed);
      await press(dialog, 'Undo change');
      await until(fixed, () => programs.output.includes(fixed));
      await dialog.waitFor({ state: 'detached' });
    }
    await sees(page, 'Nothing needs attention');

    await until('it has healed', () => programs.output.includes('All problems are fixed'));
    await programs.endAll();
    expect((await readdir(temporary)).filter((name) => name.startsWith('quorate'))).toEqual([]);
  });
});
