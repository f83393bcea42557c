/** The picture in the README: the overview of the broken shop. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { breakShop } from '../../../demo/shop/faults.js';
import type { Shop } from '../../../demo/shop/shop.js';
import { packageFile } from '../../../src/base/package.js';
import { loaded, sees } from '../user-actions.js';

export async function photographOverview(page: Page, shop: Shop): Promise<void> {
  // The plots need some history before and after the faults.
  await pause(15_000);
  await breakShop(shop);
  await pause(10_000);
  await page.setViewportSize({ width: 1360, height: 976 });
  await page.goto('/');
  await sees(page, 'exmaple');
  await page.locator('.plot canvas').nth(1).waitFor();
  await loaded(page);
  await page.screenshot({ path: packageFile('docs/console.png'), animations: 'disabled' });
}
