import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Page } from 'playwright-core';
import { axeFindings } from '../browser.js';

/** The last is the one in which the tour goes on. */
const windows = [
  { width: 390, height: 844 },
  { width: 1920, height: 1080 },
  { width: 1280, height: 800 },
];
const themes = ['dark', 'light'] as const;

export class Camera {
  findings = 0;
  /** Files by view. */
  readonly taken = new Map<string, string[]>();

  /** @param only names of views; empty: all */
  constructor(
    private readonly directory: string,
    private readonly only: readonly string[],
  ) {}

  /** The page as it is now, in every window and theme. */
  async take(page: Page, view: string): Promise<void> {
    if (this.only.length > 0 && !this.only.includes(view)) return;
    const files: string[] = [];
    await page.mouse.move(0, 0);
    for (const window of windows) {
      await page.setViewportSize(window);
      for (const colorScheme of themes) {
        const file = `${view}-${window.width}-${colorScheme}.png`;
        await page.emulateMedia({ colorScheme });
        await page.screenshot({ path: path.join(this.directory, file), caret: 'initial', animations: 'disabled' });
        for (const finding of await findingsOf(page)) this.report(`${file}: ${finding}`);
        files.push(file);
      }
    }
    this.taken.set(view, files);
    console.log(view);
  }

  report(finding: string): void {
    this.findings++;
    console.log(finding);
  }

  /** A page with all pictures; returns its path. */
  async writeIndex(): Promise<string> {
    const picture = (file: string) => `<a href="${file}"><img src="${file}" alt="${file}" height="240"></a>`;
    const views = [...this.taken].map(([view, files]) => `<h2>${view}</h2>\n${files.map(picture).join('\n')}`);
    const index = path.join(this.directory, 'index.html');
    await writeFile(index, `<!doctype html><title>The console</title>\n${views.join('\n')}\n`);
    return index;
  }
}

async function findingsOf(page: Page): Promise<string[]> {
  const isTooWide = await page.evaluate('document.documentElement.scrollWidth > innerWidth');
  return [...(await axeFindings(page)), ...(isTooWide ? ['the page is wider than its window'] : [])];
}
