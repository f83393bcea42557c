/** The picture in the README: the overview of the broken shop. */
import type { Page } from 'playwright-core';
import { packageFile } from '../../../src/base/package.js';
import { loaded, sees } from '../user-actions.js';

export async function photographOverview(page: Page): Promise<void> {
  await page.setViewportSize({ width: 1360, height: 960 });
  await page.goto('/');
  await sees(page, 'exmaple');
  await page.locator('.plot canvas').nth(1).waitFor();
  await loaded(page);
  await page.screenshot({ path: packageFile('docs/console.png'), animations: 'disabled' });
}
