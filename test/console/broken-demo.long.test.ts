import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Programs } from '../support/programs.js';
import { until } from '../support/until.js';
import { describeInBrowser, press, sees } from './in-browser.js';

describeInBrowser('the broken demo', (visit) => {
  it("can be repaired by following the console's advice, and cleans up after itself", async () => {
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
    const follow = async (...names: string[]) => {
      for (const name of names) await page.getByRole('link', { name }).first().click();
    };

    await follow('prod/checkout', 'View change');
    await sees(page.locator('mark'), 'exmaple');
    await press(page, 'Roll back to version 2');
    await sees(page, '6 consumers receive it immediately');
    await press(page, 'Publish version 4');

    await follow('Services', 'prod/payments', 'p-2');
    await sees(page, 'p-2 receives no traffic');
    await press(page, 'Put back in service');

    await follow('Services', 'prod/images');
    await page.getByLabel('Select i-old').check();
    await press(page, 'Delete');
    expect(programs.output).not.toContain('All problems are fixed');
    await press(page.getByRole('dialog'), 'Delete');

    await until('it has healed', () => programs.output.includes('All problems are fixed'));
    await programs.endAll();
    expect((await readdir(temporary)).filter((name) => name.startsWith('quorate'))).toEqual([]);
  });
});
