import type { BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { QuorateClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';
import { describeInBrowser, expectAccessible, sees } from './in-browser.js';

/** Waits until the canvas has a line in the color that the legend shows for it. */
function seesLine(page: Page) {
  const isDrawn = `(() => {
    const canvas = document.querySelector('.plot canvas');
    if (!canvas) return false;
    const color = getComputedStyle(document.querySelector('.plot-legend span'), '::before').borderTopColor;
    const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
    return data.join().includes([...color.match(/\\d+/g), 255].join());
  })()`;
  return until('the line is drawn', () => page.evaluate<boolean>(isDrawn));
}

describeInBrowser('a plot', (visit) => {
  let cluster: TestCluster;
  let registry: QuorateClient['registry'];
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    registry = cluster.client().registry;
  });
  afterAll(() => cluster?.stop());

  async function open(service: string, options?: BrowserContextOptions) {
    const name = { namespace: 'shop', service };
    const register = (port: number) =>
      registry.grant({ ...name, id: `i${port}`, address: '127.0.0.1', port }, { ttlMs: 3_600_000 });
    await register(1);
    const page = await (await visit(cluster.endpoints, options)).open(`/services/shop/${service}`);
    const plot = page.getByRole('figure', { name: 'Usable instances' });
    await seesLine(page);
    return { page, plot, register, slider: plot.getByRole('slider'), time: plot.locator('.plot-time') };
  }

  it('has a cursor that stays during updates, and follows the theme and the width', async () => {
    const { page, plot, register, slider, time } = await open('cart', { viewport: { width: 1920, height: 1080 } });
    const tooltip = plot.locator('.plot-tooltip');
    // The service is only seconds old, so its data is at the right edge.
    await slider.hover({ position: { x: ((await slider.boundingBox())?.width ?? 0) - 2, y: 20 } });
    await sees(tooltip, 'Usable 1');
    await page.mouse.move(0, 0);
    await tooltip.waitFor({ state: 'detached' });

    // The start of the period moves, but the first value stays.
    await slider.press('Home');
    await slider.press('ArrowRight');
    await sees(tooltip, 'Usable 1');
    const when = await time.innerText();
    await register(2);
    await plot.getByRole('img', { name: /^Usable: (between 1 and )?2/ }).waitFor();
    expect(await slider.getAttribute('aria-valuetext')).toContain(`${when}: Usable`);
    await until('the arrow key reaches a later time', async () => {
      await slider.press('ArrowRight');
      return (await time.innerText()) !== when;
    });
    await slider.press('End');
    await sees(tooltip, 'Usable 2');

    await page.emulateMedia({ colorScheme: 'dark' });
    await seesLine(page);
    await page.evaluate('document.documentElement.dataset.theme = "light"');
    await seesLine(page);
    await page.setViewportSize({ width: 390, height: 800 });
    await until('the canvas is narrow', async () => Number(await plot.locator('canvas').getAttribute('width')) < 390);
  });

  it('works by touch, and opens each of several close markers', async () => {
    const { page, plot, slider, time } = await open('pay', {
      hasTouch: true,
      viewport: { width: 390, height: 800 },
    });
    await slider.tap();
    await time.waitFor();

    const policies = ['least_request', 'pick_first'] as const;
    await Promise.all(policies.map((policy) => registry.putService('shop', 'pay', { policy }, { comment: policy })));
    await plot.getByRole('button', { name: /\+1 more$/ }).tap();
    await time.waitFor({ state: 'detached' });
    await page.keyboard.press('Escape');
    await plot.getByRole('list').waitFor({ state: 'hidden' });
    await page.keyboard.press('Enter');
    for (const policy of policies) await sees(plot.getByRole('list'), `“${policy}”`);
    await expectAccessible(page);
    await plot.getByRole('link').last().tap();
    await page.waitForURL(/\/changes\/\d+/);
  });

  it("spans the chosen period, and loads if the browser's language is a POSIX locale", async () => {
    const { page, slider } = await open('posix');
    await page.addInitScript("Object.defineProperty(Navigator.prototype, 'language', { get: () => 'en-US@posix' })");
    await page.reload();
    await seesLine(page);
    await slider.press('Home');
    // The service is only seconds old.
    await expect.poll(() => slider.getAttribute('aria-valuetext')).toContain('Usable no data');
  });

  it('has its values as text, even if the canvas cannot be loaded', async () => {
    const { page, plot } = await open('mail');
    await page.route('**/assets/canvas-*', (route) => route.abort());
    await page.reload();
    await sees(plot, 'The plot could not be loaded');
    await plot.getByRole('img', { name: 'Usable: 1. Registered: 1' }).waitFor();
    await plot.getByText('Values as a table').click();
    await plot
      .getByRole('row', { name: /:\d\d 1 1$/ })
      .first()
      .waitFor();
  });
});
