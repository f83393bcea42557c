/** Chromium for the console's tests, pictures and benchmark. It notes what no page of ours may do. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import axe from 'axe-core';
import { type Browser, type BrowserContext, type BrowserContextOptions, chromium, type Page } from 'playwright-core';

const executablePath = process.env.CHROMIUM_PROGRAM ?? onPath(['chromium', 'chromium-browser', 'google-chrome']);

/** Undefined: there is a browser. Else what to say of the tests that cannot run. */
export const missingBrowser =
  executablePath === undefined
    ? 'THE CONSOLE IS NOT TRIED IN A BROWSER: Chromium is not installed (Debian: chromium), and CHROMIUM_PROGRAM names none'
    : undefined;

/** A name of this machine under which a page is no secure context, as on another machine without TLS. */
export const plainHost = 'quorate.internal';

/** Chromium calls nobody by itself, and can look up no name but that of this machine. */
const offline = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
  '--no-first-run',
  '--no-proxy-server',
  `--host-resolver-rules=MAP ${plainHost} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost`,
];

/** Only for what hangs: on a busy machine everything takes many times as long. */
const patienceMs = 45_000;

export function launchBrowser(): Promise<Browser> {
  if (executablePath === undefined) throw new Error(missingBrowser);
  return chromium.launch({ executablePath, args: ['--disable-gpu', ...offline] });
}

/** One person's browser: its tabs share cookies and storage. */
export class Visitor {
  /** Uncaught errors, violations of the content security policy, and requests to other hosts than those given. */
  readonly faults: string[] = [];

  private constructor(readonly context: BrowserContext) {}

  /** @param hosts "host:port" of all that its pages may call; paths lead to the first */
  static async of(browser: Browser, hosts: readonly string[], options?: BrowserContextOptions): Promise<Visitor> {
    const context = await browser.newContext({
      baseURL: `http://${hosts[0]}`,
      viewport: { width: 1280, height: 800 },
      ...options,
    });
    context.setDefaultTimeout(patienceMs);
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

  /** A new tab. */
  async open(url: string): Promise<Page> {
    const page = await this.context.newPage();
    await page.goto(url);
    return page;
  }
}

/** What axe has against the page as it is now, a line for each element. */
export async function axeFindings(page: Page): Promise<string[]> {
  // Through the debugger, since the page's policy lets no script in.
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
