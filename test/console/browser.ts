/** Chromium for the console's tests and screenshots. It records behavior that no console page may show. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import axe from 'axe-core';
import { type Browser, type BrowserContext, type BrowserContextOptions, chromium, type Page } from 'playwright-core';

// The headless shell needs a third less CPU time than the whole browser.
const executablePath =
  process.env.CHROMIUM_PROGRAM ?? onPath(['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']);

/** The reason for skipping browser tests, or undefined if a browser is available. */
export const missingBrowser =
  executablePath === undefined
    ? 'THE CONSOLE IS NOT TESTED IN A BROWSER: Chromium is not installed (Debian: chromium) and CHROMIUM_PROGRAM is not set'
    : undefined;

/** A name for this host under which pages are not a secure context, like a remote host without TLS. */
export const plainHost = 'quorate.internal';

/** Flags that disable Chromium's background traffic and all name resolution except for this host. */
const offline = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
  '--no-first-run',
  '--no-proxy-server',
  `--host-resolver-rules=MAP ${plainHost} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost`,
];

/** Long enough to catch only hangs, because everything is much slower on a busy host. */
const timeoutMs = 45_000;

export function launchBrowser(): Promise<Browser> {
  if (executablePath === undefined) throw new Error(missingBrowser);
  return chromium.launch({ executablePath, args: ['--disable-gpu', ...offline] });
}

/** One user's browser context. Its tabs share cookies and storage. */
export class Visitor {
  /** Uncaught errors, Content Security Policy violations, and requests to hosts that are not allowed. */
  readonly faults: string[] = [];

  private constructor(readonly context: BrowserContext) {}

  /** @param hosts the "host:port" addresses that pages may request; the first is the base URL */
  static async of(browser: Browser, hosts: readonly string[], options?: BrowserContextOptions): Promise<Visitor> {
    const context = await browser.newContext({
      baseURL: `http://${hosts[0]}`,
      viewport: { width: 1280, height: 800 },
      ...options,
    });
    context.setDefaultTimeout(timeoutMs);
    const visitor = new Visitor(context);
    context.on('weberror', (thrown) => visitor.faults.push(thrown.error().stack || thrown.error().message));
    context.on('request', (request) => {
      const { host, href } = new URL(request.url());
      if (host !== '' && !hosts.includes(host)) visitor.faults.push(`a request to ${href}`);
    });
    await context.addInitScript(
      `addEventListener('securitypolicyviolation', (event) =>
        reportError(new Error('the policy ' + event.violatedDirective + ' blocked ' + event.blockedURI)))`,
    );
    return visitor;
  }

  /** Opens the URL in a new tab. */
  async open(url: string): Promise<Page> {
    const page = await this.context.newPage();
    await page.goto(url);
    return page;
  }
}

/** Runs axe on the page and returns one line per offending element. */
export async function axeFindings(page: Page): Promise<string[]> {
  // Inject axe through the debugging protocol, because the page's CSP blocks other scripts.
  if (await page.evaluate('typeof axe === "undefined"')) await page.evaluate(axe.source);
  const violations = await page.evaluate<axe.Result[]>(
    'axe.run({ resultTypes: ["violations"], preload: false }).then(({ violations }) => violations)',
  );
  return violations.flatMap(({ id, help, nodes }) => nodes.map(({ html }) => `${id} (${help}): ${html}`));
}

function onPath(names: readonly string[]): string | undefined {
  const folders = (process.env.PATH ?? '').split(path.delimiter);
  return names.flatMap((name) => folders.map((folder) => path.join(folder, name))).find(existsSync);
}
