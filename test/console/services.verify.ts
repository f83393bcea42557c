import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { type InstanceData, type QuorateClient, ServicePicker } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { HttpApi } from '../support/http-api.js';
import { freePorts } from '../support/ports.js';
import { confirm, describeInBrowser, expectAccessible, press, sees } from './in-browser.js';
import { holdWrites, loseWrite } from './requests.js';

describeInBrowser('services in the console', (visit) => {
  let cluster: TestCluster;
  let client: QuorateClient;
  let nextPort = 1;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    client = cluster.client();
  });
  afterAll(() => cluster.stop());

  const open = async (path: string) => (await visit(cluster.endpoints)).open(path);
  const follow = (page: Page, name: string | RegExp) => page.getByRole('link', { name }).first().click();
  const register = (service: string, id: string, more?: Partial<InstanceData>) =>
    client.registry.grant(
      { namespace: 'prod', service, id, address: '127.0.0.1', port: nextPort++, ...more },
      { ttlMs: 3_600_000 },
    );
  const statuses = async (service: string) =>
    (await client.registry.listInstances('prod', service)).map(({ status }) => status);

  it('leads from the first steps to why an instance gets no traffic, and shows its recovery', async () => {
    let status = 503;
    const [port] = await freePorts(1);
    const program = createServer((_, response) => response.writeHead(status).end()).listen(port, '127.0.0.1');
    onTestFinished(() => void program.close());
    await once(program, 'listening');

    const page = await open('/');
    await sees(page, `config put prod/greeting hello --comment 'first version' --endpoints ${cluster.endpoints}`);
    await expectAccessible(page);

    const checks = [{ kind: 'http', port, path: '/ready', intervalMs: 500, rise: 1, fall: 1 } as const];

    for (const id of ['c-1', 'c-2']) await register('checkout', id, { version: '2.0' });
    await sees(page.getByRole('region', { name: 'Recent changes' }), /c-2.* registered/);
    for (const id of ['c-3', 'c-4']) await register('checkout', id, { version: '2.1', checks });
    await sees(
      page.getByRole('article', { name: 'prod/checkout' }),
      '2 of 4 instances are failing their health checks',
    );
    await sees(page.getByRole('status'), 'prod/checkout needs attention.');
    await expectAccessible(page);

    await follow(page, 'prod/checkout');
    await sees(page, '2 are failing their health checks; all of them run 2.1, the others 2.0.');
    await sees(page.getByRole('list', { name: 'Possible causes' }), 'Deployed prod/checkout version 2.1');
    expect(await page.title()).toBe('prod/checkout · test');
    expect(await page.locator('h1:focus').count()).toBe(1);
    await expectAccessible(page);

    await follow(page, 'c-4');
    await sees(page, 'c-4 receives no traffic: its health check is failing');
    expect(await page.innerText('.why li')).toMatch(/Health checks pass.*503.*What to do.*curl/s);
    await expectAccessible(page);
    status = 200;
    await sees(page, 'c-4 is receiving traffic');
    await page.goBack();
    await sees(page, 'All 4 instances are usable.');
  });

  it('drains until all subscribers have acknowledged, and lists the missing ones', async () => {
    for (const id of ['i-1', 'i-2']) await register('images', id);
    const quick = client.registry.view('prod', 'images', { subscriber: 'quick' });
    // A watch acknowledges only the events that its reader has consumed.
    const slow = client.registry.watch({ namespace: 'prod', services: ['images'], subscriber: 'slow' });
    const events = slow[Symbol.asyncIterator]();
    await Promise.all([quick.ready, events.next()]);

    const page = await open('/services/prod/images?view=subscribers');
    await sees(page.getByRole('row', { name: 'quick' }), 'the latest list');
    await expectAccessible(page);
    await follow(page, 'Status');
    await follow(page, 'i-1');
    await press(page, 'Drain');
    const dialog = page.getByRole('dialog');
    await sees(dialog, '2 consumers are notified immediately. 1 usable instance will remain.');
    await page.keyboard.press('Escape');
    expect(await page.innerText('button:focus')).toBe('Drain');
    expect(await statuses('images')).toEqual(['UP', 'UP']);

    await press(page, 'Drain');
    await dialog.getByLabel('Reason').fill('new disk');
    await page.keyboard.press('Enter');
    await sees(dialog, '1 of 2 consumers has acknowledged the drain. Do not stop it yet.');
    expect(await dialog.locator('dt').allInnerTexts()).toEqual(['slow']);
    await expectAccessible(page);

    await events.next();
    const undone = events.next();
    await sees(dialog, 'i-1 is drained: you can stop it now');
    await press(dialog, 'Undo drain');
    await undone;
    expect(await statuses('images')).toEqual(['UP', 'UP']);
  });

  it('does not clear an instance for stopping while a consumer cannot confirm, or once the drain has ended', async () => {
    for (const id of ['v-1', 'v-2']) await register('videos', id);
    const anonymous = client.registry.watch({ namespace: 'prod', services: ['videos'], subscriber: '' });
    await anonymous[Symbol.asyncIterator]().next();
    const page = await open('/services/prod/videos/v-1');
    const dialog = page.getByRole('dialog');
    await press(page, 'Drain');
    await press(dialog, 'Drain');
    await sees(dialog, '0 of 1 consumer');
    await sees(dialog, 'v-1 is drained');
    expect.soft(await page.innerText('body')).not.toContain('you can stop');
    await new HttpApi(cluster.member('n1').client).call('PUT /services/{namespace}/{service}/instances/{id}/status', {
      namespace: 'prod',
      service: 'videos',
      id: 'v-1',
      status: 'UP',
    });
    await sees(dialog.getByRole('heading'), 'The drain of v-1 has ended');
    expect(await dialog.innerText()).not.toMatch(/acknowledged|Undo drain/);
  });

  it('moves a service that goes down to the top', async () => {
    for (const service of ['a', 'b']) await register(service, 'i', { namespace: 'sorted' });
    const page = await open('/services?namespace=sorted');
    await sees(page, '2 services');
    await register('b', 'i', { namespace: 'sorted', status: 'DOWN' });
    await sees(page.locator('tbody tr').first(), 'sorted/b');
  });

  it('finds the instances at an exact address first, and a host by address and port', async () => {
    const more = { namespace: 'found', port: 8443 };
    await Promise.all(
      Array.from({ length: 25 }, (_, n) => register('a', `${n}`, { ...more, address: `127.0.9.1${n}` })),
    );
    await register('a-service-with-a-long-name', 'exact', { ...more, address: '127.0.9.1' });
    const page = await open('/hosts?q=127.0.9.1:8443');
    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByRole('combobox').fill('127.0.9.1');
    await sees(page.getByRole('option').first(), 'instance at 127.0.9.1:8443');
    await page.keyboard.press('Escape');
    await sees(page, /^1 host$/);
  });

  it('takes instances out of service, deletes them, and retries idempotently after a lost response', async () => {
    for (const id of ['m-1', 'm-2']) await register('mail', id);
    const page = await open('/services/prod/mail');
    const dialog = page.getByRole('dialog');
    await sees(page, 'm-2');
    await page.getByLabel('Select all').check();
    await press(page, 'Take out of service');
    await sees(dialog, 'prod/mail will have no usable instance.');
    await press(dialog, 'Take out of service');
    await sees(page, '2 are out of service');
    await register('mail', 'm-1');
    expect(await statuses('mail')).toEqual(['DOWN', 'DOWN']);

    await follow(page, 'm-1');
    await press(page, 'Delete');
    await page.route('**/instances/m-1', (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await press(dialog, 'Delete');
    await sees(dialog, 'It is unknown whether');
    await press(dialog, 'Retry');
    await sees(page, 'Its only instance is out of service.');
  });

  it('shows the progress of a batch, warns before a reload, and stops on request', async () => {
    for (let n = 1; n <= 5; n++) await register('fleet', `f-${n}`);
    const page = await open('/services/prod/fleet');
    const dialog = page.getByRole('dialog');
    const warnsOfReload = () => page.evaluate('!dispatchEvent(new Event("beforeunload", { cancelable: true }))');
    await sees(page, 'f-5');
    await page.getByLabel('Select all').check();
    await loseWrite(page, '**/f-2/status');
    const release = await holdWrites(page, '**/f-3/status');
    await confirm(page, 'Take out of service');
    await sees(dialog, /Completed 1 of 5 instances.*Retrying is safe/);
    await press(dialog, 'Retry');
    await sees(dialog, 'Completed 2 of 5 instances');
    expect(await warnsOfReload()).toBe(true);
    await expectAccessible(page);
    await press(dialog, 'Stop');
    release();
    await sees(dialog, 'You stopped the change');
    await sees(dialog, 'Completed 3 of 5 instances');
    await press(dialog, 'Close');
    expect(await statuses('fleet')).toEqual(['DOWN', 'DOWN', 'DOWN', 'UP', 'UP']);
    expect(await warnsOfReload()).toBe(false);
  });

  it('brings the error into view when settings are published during a freeze', async () => {
    await client.config.policies.freeze('frozen', { until: '+1h', reason: 'sale' });
    onTestFinished(() => client.config.policies.unfreeze('frozen'));
    const page = await open('/services/frozen/cart?view=settings');
    await press(page, 'Add check');
    await press(page, 'Publish settings');
    const box = await page.getByRole('alert').filter({ hasText: 'Nothing was changed' }).boundingBox();
    expect(box?.y).toBeGreaterThan(0);
    expect(Math.floor((box?.y ?? 0) + (box?.height ?? 0))).toBeLessThanOrEqual(800);
    await expectAccessible(page);
  });

  it("keeps another operator's status override when a drain is undone", async () => {
    const takeOut = (id: string) =>
      client.registry.setStatus({ namespace: 'prod', service: 'pay', id }, 'DOWN', { operator: 'cleo' });
    for (const id of ['p-1', 'p-2', 'p-3']) await register('pay', id);
    await takeOut('p-1');
    const page = await open('/services/prod/pay');
    await sees(page, 'p-3');
    await page.getByLabel('Select all').check();
    await press(page, 'Drain');
    await press(page.getByRole('dialog'), 'Drain');
    await sees(page, 'p-2 and p-3 are drained');
    await takeOut('p-2');
    await sees(page, '2 are out of service');
    await press(page, 'Undo drain');
    await sees(page, '1 of 3 instances is usable');
    expect(await statuses('pay')).toEqual(['DOWN', 'DOWN', 'UP']);
  });

  it("publishes settings without overwriting an edit or another user's version", async () => {
    const page = await open('/services/prod/search?view=settings');
    await press(page, 'Add check');
    await page.getByLabel('Interval (s)').fill('0.1');
    await press(page, 'Publish settings');
    await sees(page, 'Nothing was changed');
    await page.getByLabel('Interval (s)').fill('2.5');
    await client.registry.putService('prod', 'search', { policy: 'pick_first' });
    await sees(page, 'Someone published version 1 while you were editing');
    await expectAccessible(page);
    await press(page, 'Keep my health checks');
    await page.keyboard.press('Control+Enter');
    await sees(page, 'This is version 2.');
    expect(await client.registry.getService('prod', 'search')).toMatchObject({
      policy: 'pick_first',
      checks: [{ kind: 'http', intervalMs: 2500 }],
    });
  });

  it('edits the traffic split, retry policy and hash header', async () => {
    await register('split', 's-1', { version: 'v1' });
    const page = await open('/services/prod/split?view=settings');
    await page.getByLabel('Load balancing policy').selectOption('consistent_hash');
    await page.getByLabel('Hash header').fill('X-User');
    await press(page, 'Add version');
    await page.getByRole('combobox', { name: 'Version' }).fill('v2');
    await page.getByLabel('Traffic (%)').fill('2.5');
    await sees(page, 'No usable instance has this version');
    await sees(page, 'Other versions get the remaining 97.5%.');
    await register('split', 's-2', { version: 'v2' });
    await sees(page, 'Usable instances: 1.');
    await page.getByLabel('Retry failed calls').check();
    await page.getByLabel('INTERNAL').check();
    await expectAccessible(page);
    await press(page, 'Publish settings');
    await sees(page, 'This is version 1.');
    const routing = async () => (await client.registry.getService('prod', 'split')).routing;
    expect(await routing()).toEqual({
      hashHeader: 'x-user',
      retry: { maxAttempts: 3, codes: ['UNAVAILABLE', 'INTERNAL'] },
      split: [{ version: 'v2', percent: 2.5 }],
    });
    await press(page, 'Remove');
    await page.getByLabel('Retry failed calls').uncheck();
    await press(page, 'Publish settings');
    await sees(page, 'This is version 2.');
    expect(await routing()).toEqual({ hashHeader: 'x-user', split: [] });
  });

  it('explains that a split leaves an instance without traffic, and shows the shares', async () => {
    await register('canary', 'old', { version: '1.0.0' });
    await register('canary', 'new', { version: '2.0.0' });
    const page = await open('/services/prod/canary/new');
    await sees(page, 'It gets 50% of the requests');
    await client.registry.putService('prod', 'canary', { routing: { split: [{ version: '2.0.0', percent: 0 }] } });
    await sees(page, 'new receives no traffic: the traffic split gives its version no share');
    await follow(page, 'prod/canary');
    await sees(page, 'The traffic split sends no requests to 1 instance.');
    await sees(page.getByRole('row', { name: /old/ }), '100%');
  });

  it('offers to force a drain below the minimum, and a check that fails its trial', async () => {
    const [port] = await freePorts(1);
    for (const id of ['g-1', 'g-2']) await register('guarded', id, { port: id === 'g-1' ? port : 0 });
    const page = await open('/services/prod/guarded?view=settings');
    await page.getByLabel('Minimum usable instances').fill('2');
    await press(page, 'Add check');
    await page.getByLabel('Interval (s)').fill('3600');
    await press(page, 'Publish settings');
    await sees(page, 'CHECK_TRIAL_FAILED');
    await page.getByLabel('Force: publish').check();
    await expectAccessible(page);
    await press(page, 'Publish settings');
    await sees(page, 'This is version 1.');
    await client.registry.putService('prod', 'guarded', {});
    await page.goto(page.url().replace('?view=settings', '/g-1'));
    await sees(page, 'g-1 is receiving traffic');
    const dialog = page.getByRole('dialog');
    await press(page, 'Drain');
    await press(dialog, 'Drain');
    await sees(dialog, 'but its minimum is 2');
    await dialog.getByLabel('Force').check();
    await press(dialog, 'Drain');
    await sees(page, 'g-1 is drained');
  });

  it('shows markup as text', async () => {
    const markup = '<img src=x onerror=alert(1)>';
    await register('odd', 'o-1', { zone: markup, version: markup, metadata: { [markup]: markup } });
    await client.registry.setStatus({ namespace: 'prod', service: 'odd', id: 'o-1' }, 'DOWN', {
      operator: markup,
      reason: markup,
    });
    const page = await open('/');
    const expectText = async (where: string) => {
      await sees(page.locator(where), markup);
      expect(await page.locator('img').count()).toBe(0);
    };
    await expectText('.timeline');
    for (const [link, where] of [
      ['Services', 'td'],
      ['odd', '.note'],
      ['o-1', '.facts'],
    ] as const) {
      await follow(page, link);
      await expectText(where);
    }
    await page.goto(`/members/${encodeURIComponent(markup)}`);
    await expectText('h1');
  });

  it('finds an instance by its host, and changes its weight for consumers until it is reset', async () => {
    const light = { address: '127.0.0.7', port: 80, weight: 50 };
    await register('ranker', 'light', light);
    await register('ranker', 'heavy', { address: '127.0.0.8', weight: 90 });
    await register('index', 'i', { address: '127.0.0.7', status: 'DOWN' });
    const picker = new ServicePicker(client.registry, { namespace: 'prod' });
    onTestFinished(() => picker.close());
    const lightPicks = async () => {
      const picks = await Promise.all(Array.from({ length: 700 }, () => picker.pick('ranker')));
      for (const picked of picks) picked.done();
      return picks.filter(({ authority }) => authority === '127.0.0.7:80').length;
    };
    expect(await lightPicks()).toBeCloseTo(250, -1);

    const page = await open('/hosts?q=prod/ranker');
    await sees(page, '2 hosts');
    await press(page, /^Needs attention/);
    await sees(page.getByRole('row', { name: '127.0.0.7' }), '1 of 2 down');
    await expectAccessible(page);
    await follow(page, '127.0.0.7');
    await follow(page, 'ranker/light');
    await press(page, 'Change weight');
    const dialog = page.getByRole('dialog');
    await sees(dialog, 'with a total weight of 90');
    await dialog.getByLabel('Weight', { exact: true }).fill('0');
    await sees(dialog, 'To stop all traffic, drain the instance.');
    await dialog.getByLabel('Weight', { exact: true }).fill('10');
    await expectAccessible(page);
    await press(dialog, 'Set weight');
    await sees(page, 'Its own weight is 50.');
    await register('ranker', 'light', { ...light, weight: 120 });
    await sees(page, 'Its own weight is 120.');
    await expect.poll(lightPicks, { timeout: 30_000 }).toBeCloseTo(70, -1);

    await press(page, 'Change weight');
    await dialog.getByLabel("Reset to the instance's own weight, 120").check();
    await press(dialog, 'Reset weight');
    await expect.poll(lightPicks, { timeout: 30_000 }).toBeCloseTo(400, -1);
    const log = await new HttpApi(cluster.member('n1').client).call('GET /change-log', {
      namespace: 'prod',
      service: 'ranker',
    });
    expect(log.changes.filter(({ summary }) => summary.includes('weight')).map(({ author }) => author)).toEqual([
      'console',
      'console',
    ]);
  });

  it('virtualizes a long table, keeps its rows still under the pointer, and supports the keyboard', async () => {
    await Promise.all(Array.from({ length: 250 }, (_, n) => register(`s-${100 + n}`, 'a', { namespace: 'many' })));
    const page = await open('/services?namespace=many');
    await page.locator('[aria-rowcount="251"]').waitFor();
    expect(await page.locator('tbody tr').count()).toBeLessThan(40);
    await expectAccessible(page);

    await page.hover('tbody a');
    await register('first', 'a', { namespace: 'many' });
    await sees(page, '1 new');
    expect(await page.innerText('tbody a')).toBe('many/s-100');
    await page.mouse.move(0, 0);
    await sees(page.locator('tr.new'), 'first');

    await page.getByLabel('Filter by name').fill('s-2');
    await page.focus('.many');
    for (const key of ['End', 'ArrowUp', 'Enter']) await page.keyboard.press(key);
    await sees(page.locator('h1'), 'many/s-298');
    await page.goBack();
    expect(await page.getByLabel('Filter by name').inputValue()).toBe('s-2');
    await page.keyboard.type('gm');
    await sees(page, 'n1 is the only member');
  });

  it('marks a service that is in failover, and its remote instances', async () => {
    await register('billing-api', 'p-1', { status: 'DOWN' });
    for (const id of ['eu.p-1', 'eu.p-2'])
      await register('billing-api', id, { origin: { kind: 'region', name: 'eu' } });
    const page = await open('/services?q=billing-api');
    await sees(page, 'failover to region eu');
    await follow(page, 'billing-api');
    await sees(page.locator('h1'), 'failover to region eu');
    await sees(page, 'usable, in region eu');
    await expectAccessible(page);
    await register('billing-api', 'p-2');
    await sees(page, '2 instances are from region eu. 3 of 4 instances are usable.');
    await expect.poll(() => page.locator('h1').innerText()).not.toContain('failover');
  });

  it('offers only the actions that the user is permitted', async () => {
    await Promise.all(['mine', 'theirs', 'secret'].map((service) => register(service, 'x-1')));
    await client.auth.addRole('team', ['service manage prod/mine', 'service read prod/theirs']);
    await client.auth.addUser('ann', { password: 'a long password', roles: ['team'] });
    await client.auth.enable('root', 'another long password');
    const ann = await visit(cluster.endpoints);
    await ann.context.request.post('/api/v1/session', { data: { user: 'ann', password: 'a long password' } });

    const page = await ann.open('/services/prod/theirs/x-1');
    await sees(page, 'x-1 is receiving traffic');
    expect(await page.locator('main button').count()).toBe(0);
    expect(await page.locator('.areas li a').allInnerTexts()).toEqual([
      'Overview',
      'Services',
      'Changes',
      'Hosts',
      'Members',
      'Usage',
      'Access',
    ]);
    await page.keyboard.type('gh');
    await follow(page, '127.0.0.1');
    await sees(page, '2 instances of 2 services');
    await follow(page, 'Access');
    await sees(page.locator('h1'), 'Your tokens');
    await follow(page, 'Services');
    await sees(page, '2 services, 2 instances');
    await follow(page, 'mine');
    await follow(page, 'x-1');
    await press(page, 'Drain');
    await press(page.getByRole('dialog'), 'Drain');
    await sees(page, 'ann started the drain');
  });
});
