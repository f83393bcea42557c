/** Interferes with a page's next write. */
import type { Page } from 'playwright-core';

/** The next write to this URL never reaches the member. */
export function loseWrite(page: Page, url: string | RegExp): Promise<unknown> {
  let isLost = false;
  return page.route(url, (route) => {
    if (isLost || route.request().method() === 'GET') return route.fallback();
    isLost = true;
    return route.abort();
  });
}

/** Delays the writes to this URL until the returned function is called. */
export async function holdWrites(page: Page, url: string | RegExp): Promise<() => void> {
  let release = () => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  await page.route(url, async (route) => {
    if (route.request().method() !== 'GET') await released;
    await route.fallback();
  });
  return release;
}
