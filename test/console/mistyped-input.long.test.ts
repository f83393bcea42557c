import { afterAll, beforeAll, expect, it } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { describeInBrowser, press, sees } from './in-browser.js';

describeInBrowser('mistyped input in the console', (visit) => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    const { config, registry } = cluster.client();
    await config.put('prod/motd', 'hello');
    // Two of the instances share an address, and so count once.
    for (const [id, port] of Object.entries({ a: 1, b: 2, c: 2 }))
      await registry.grant({ namespace: 'prod', service: 'web', id, address: '127.0.0.1', port }, { ttlMs: 3_600_000 });
  });
  afterAll(() => cluster?.stop());
  const open = async (path: string) =>
    (await visit(cluster.endpoints, { viewport: { width: 390, height: 800 } })).open(path);

  it('warns of thresholds that the service is too small for', async () => {
    const page = await open('/services/prod/web?view=settings');
    const minimum = page.getByLabel('Minimum usable instances');
    for (const value of [5, 2]) {
      await minimum.fill(`${value}`);
      await sees(page, new RegExp(`has 2 usable instances, .* until it has ${value + 1}`));
    }
    await minimum.fill('1');
    await page.getByText('until it has').waitFor({ state: 'detached' });
    await page.getByLabel('Minimum instances').fill('9');
    await sees(page, 'has 3 instances, so self-preservation cannot trigger until it has 9');
    await press(page, 'Publish settings');
    await sees(page, 'This is version 1.');
  });

  it('warns before freezing a namespace that holds nothing', async () => {
    const page = await open('/changes?namespace=prdo');
    await press(page, 'Freeze');
    await sees(page, 'has no documents or services');
    await page.getByRole('dialog').getByLabel('Namespace').fill(' prod ');
    await page.getByText('has no documents or services').waitFor({ state: 'detached' });
  });

  it('reports the timeline filters that it cannot parse', async () => {
    const page = await open('/changes?since=yesterday&until=5&service=web');
    for (const filter of ['since=yesterday', 'until=5', 'service=web']) await sees(page, `Ignored “${filter}”`);
    await sees(page, 'prod/motd');
  });

  it('shows every active filter within the screen', async () => {
    const page = await open(`/changes?until=1h&author=${'x'.repeat(120)}`);
    await sees(page, 'No change matches');
    expect.soft(await page.getByLabel('Time', { exact: true }).isVisible()).toBe(true);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
  });

  it('accepts a pasted search that is too long for a URL', async () => {
    const page = await open('/changes');
    await page.getByLabel('Search by text').fill('é '.repeat(5000));
    await sees(page, 'No change matches');
  });
});
