import { afterAll, beforeAll, expect, it } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { describeInBrowser, expectAccessible, press, sees } from './in-browser.js';
import { putKey } from './put-key.js';

describeInBrowser('the usage view', (visit) => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
  });
  afterAll(() => cluster?.stop());

  it('shows usage, and sets, changes and removes a quota', async () => {
    const { config, quotas } = cluster.client();
    await config.put('prod/a', '1');
    await putKey(cluster.member('n1').client, '<img src=x>/a', 'v');
    const page = await (await visit(cluster.endpoints)).open('/usage');
    const dialog = page.getByRole('dialog');
    const save = async () => {
      await press(dialog, 'Save quota');
      await dialog.waitFor({ state: 'detached' });
    };
    await sees(page, '<img src=x>/');

    await press(page, 'Set the quota of prod');
    await dialog.getByLabel('Disk').fill('100');
    await sees(dialog, 'Enter a size with a unit');
    await dialog.getByLabel('Disk').fill('1.5 MiB');
    await dialog.getByLabel('Documents').fill('1');
    await expectAccessible(page);
    await save();
    await sees(page, 'of 1, full');
    await expectAccessible(page);

    await press(page, 'Edit Namespace prod');
    expect(await dialog.getByLabel('Disk').inputValue()).toBe('1536 KiB');
    await dialog.getByLabel('Documents').fill('');
    await save();
    await press(page, 'New quota');
    await dialog.getByLabel('Applies to').selectOption('default-user');
    await dialog.getByLabel('Leases').fill('10');
    await save();
    expect((await quotas.list()).map(({ limits }) => limits)).toEqual([{ leases: 10 }, { bytes: 1_572_864 }]);

    await press(page, 'Remove Namespace prod');
    await press(dialog, 'Remove quota');
    await dialog.waitFor({ state: 'detached' });
    expect(await quotas.list()).toMatchObject([{ scope: 'default-user' }]);
  });

  it('lists the namespaces near a quota first, and finds those beyond the first 100', async () => {
    const { config, quotas } = cluster.client();
    await Promise.all(Array.from({ length: 105 }, (_, n) => config.put(`large-${n}/a`, 'x'.repeat(500))));
    for (const name of ['full', 'small']) await config.put(`${name}/a`, '1');
    await quotas.set({ scope: 'namespace', name: 'full' }, { documents: 1 });
    const page = await (await visit(cluster.endpoints)).open('/usage');
    const rows = page.getByRole('table', { name: 'Namespaces' }).locator('tbody tr');
    await sees(rows.first(), 'of 1, full');
    await page.getByLabel('Filter by name').fill('SMALL');
    await sees(rows.first(), 'small');
    expect(await rows.count()).toBe(1);
  });
});
