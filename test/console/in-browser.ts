/** Helpers for testing the console in a real browser. */
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect } from 'vitest';
import { axeFindings, launchBrowser, missingBrowser, Visitor } from './browser.js';

export { confirm, editorText, follow, loaded, logIn, press, review, sees, setEditorText } from './user-actions.js';

/** Creates a fresh browser context whose pages may request these hosts. It is closed after the test. */
export type Visit = (hosts: readonly string[], options?: BrowserContextOptions) => Promise<Visitor>;

/** Like describe(), with one browser for all its tests. A test fails if one of its visitors recorded a fault. */
export function describeInBrowser(name: string, tests: (visit: Visit) => void): void {
  if (missingBrowser !== undefined) console.warn(missingBrowser);
  describe.skipIf(missingBrowser !== undefined)(name, () => {
    let browser: Promise<Browser>;
    const visitors: Visitor[] = [];
    beforeAll(() => {
      // Not awaited, so that the cluster can start in parallel.
      browser = launchBrowser();
    });
    afterAll(async () => (await browser).close());
    afterEach(async ({ task }) => {
      const gone = visitors.splice(0);
      if (task.result?.state === 'fail') await Promise.all(gone.flatMap(({ context }) => context.pages()).map(print));
      await Promise.all(gone.map(({ context }) => context.close()));
      expect(gone.flatMap(({ faults }) => faults)).toEqual([]);
    });
    tests(async (hosts, options) => {
      const visitor = await Visitor.of(await browser, hosts, options);
      visitors.push(visitor);
      return visitor;
    });
  });
}

export async function expectAccessible(page: Page): Promise<void> {
  expect(await axeFindings(page), page.url()).toEqual([]);
}

/** Waits until the keyboard focus is in the view. Removing the focused element would leave it on the body. */
export function expectFocusInView(page: Page): Promise<void> {
  return page.locator('main:focus-within').waitFor();
}

async function print(page: Page): Promise<void> {
  const text = await page.innerText('body', { timeout: 5_000 }).catch(String);
  console.error(`${page.url()} shows:\n${text.slice(0, 2_000)}`);
}
