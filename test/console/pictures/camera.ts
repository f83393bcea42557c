import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { axeFindings } from '../browser.js';

/** The viewport sizes. The tour continues in the last one. */
const windows = [
  { width: 390, height: 844 },
  { width: 1360, height: 860 },
];
const themes = ['dark', 'light'] as const;
const finishAnimations = `for (const animation of document.getAnimations())
  if (Number.isFinite(animation.effect.getComputedTiming().endTime)) animation.finish()`;

export class Camera {
  findings = 0;
  /** Screenshot files by view. */
  readonly taken = new Map<string, string[]>();

  /** @param only the views to capture; empty means all */
  constructor(
    private readonly directory: string,
    private readonly only: readonly string[],
  ) {}

  /**
   * Captures the page in every viewport size and theme.
   * @param subject an element to scroll to
   */
  async take(page: Page, view: string, subject?: Locator): Promise<void> {
    if (this.only.length > 0 && !this.only.includes(view)) return;
    const files: string[] = [];
    // Playwright's screenshots have no option for fast compression.
    const session = await page.context().newCDPSession(page);
    await page.mouse.move(0, 0);
    for (const window of windows) {
      await page.setViewportSize(window);
      await subject?.scrollIntoViewIfNeeded();
      for (const colorScheme of themes) {
        const file = `${view}-${window.width}-${colorScheme}.png`;
        await page.emulateMedia({ colorScheme });
        await page.evaluate(finishAnimations);
        // Chromium draws and encodes outside the page's thread, on which axe runs.
        const [{ data }, findings] = await Promise.all([
          session.send('Page.captureScreenshot', { optimizeForSpeed: true }),
          findingsOf(page),
        ]);
        await writeFile(path.join(this.directory, file), data, 'base64');
        for (const finding of findings) this.report(`${file}: ${finding}`);
        files.push(file);
      }
    }
    await session.detach();
    this.taken.set(view, files);
    console.log(view);
  }

  report(finding: string): void {
    this.findings++;
    console.log(finding);
  }

  /** Writes an index page with all screenshots and returns its path. */
  async writeIndex(): Promise<string> {
    const picture = (file: string) => `<a href="${file}"><img src="${file}" alt="${file}" height="240"></a>`;
    const views = [...this.taken].map(([view, files]) => `<h2>${view}</h2>\n${files.map(picture).join('\n')}`);
    const index = path.join(this.directory, 'index.html');
    await writeFile(index, `<!doctype html><title>The console</title>\n${views.join('\n')}\n`);
    return index;
  }
}

async function findingsOf(page: Page): Promise<string[]> {
  const isTooWide = await page.evaluate(
    `[...document.querySelectorAll('html, dialog[open]')].some((each) => each.scrollWidth > each.clientWidth)`,
  );
  return [...(await axeFindings(page)), ...(isTooWide ? ['the page or its dialog scrolls sideways'] : [])];
}
