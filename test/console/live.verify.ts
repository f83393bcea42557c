import { EventEmitter, once } from 'node:events';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Network } from '../chaos/network.js';
import { Relay } from '../clients/ways/relay.js';
import { TestCluster } from '../support/cluster.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';
import { plainHost } from './browser.js';
import { describeInBrowser, expectAccessible, press, review, sees } from './in-browser.js';
import { holdWrites } from './requests.js';

describeInBrowser('the console stays up to date', (visit) => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ timers: 'default' });
  });
  afterAll(() => cluster.stop());

  const register = (service: string) =>
    cluster
      .client()
      .registry.grant({ namespace: 'prod', service, id: 'a', address: '127.0.0.1', port: 1 }, { ttlMs: 3_600_000 });

  it('in ten tabs without TLS, even after the first is closed, but not in a paused tab', async () => {
    await register('early');
    const visitor = await visit([cluster.member('n1').client.replace('127.0.0.1', plainHost)]);
    const first = await visitor.open('/services');
    const held = await visitor.open('/services');
    const others = await Promise.all(Array.from({ length: 8 }, () => visitor.open('/services')));
    await Promise.all([first, held, ...others].map((tab) => sees(tab, 'early')));
    expect(await first.evaluate('isSecureContext')).toBe(false);

    await first.close();
    await press(held, /^Live/);
    await register('later');
    await Promise.all(others.map((tab) => sees(tab, 'later')));
    expect(await held.innerText('main')).not.toContain('later');
    await press(held, /^Paused/);
    await sees(held, 'later');
  });

  it('without a SharedWorker, and resumes from its revision after the tab was hidden', async () => {
    const visitor = await visit(cluster.endpoints);
    await visitor.context.addInitScript('delete window.SharedWorker');
    const page = await visitor.open('/services');
    const hide = (hidden: boolean) =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${hidden}, configurable: true });
        document.dispatchEvent(new Event('visibilitychange'))`);
    await sees(page, /No services|\d+ services?,/);
    await register('seen');
    await sees(page, 'seen');
    await Promise.all([page.waitForEvent('requestfailed'), hide(true)]);
    await register('missed');
    const gate = new EventEmitter();
    const isOpen = once(gate, 'open');
    await page.route(/api\/v1\/services\?/, (route) => isOpen.then(() => route.continue()));
    await Promise.all([page.waitForRequest(/events\?after=\d+/), hide(false)]);
    await sees(page.getByRole('banner'), 'Updating');
    gate.emit('open');
    await sees(page, /^Live$/);
    expect(await page.innerText('main')).toContain('missed');
  });

  it('through the loss of the leader and the quorum, and the recovery', async () => {
    const leader = await cluster.leader();
    const [survivor = '', third = ''] = cluster.others(leader);
    const visitor = await visit(cluster.endpoints);
    const page = await visitor.open(`http://${cluster.member(survivor).client}/members`);
    const orphan = await visitor.open(`http://${cluster.member(leader).client}/members`);
    for (const each of [page, orphan]) await sees(each, 'All members are up to date');
    await expectAccessible(page);

    await cluster.kill(leader);
    await sees(page.locator('h1'), `${leader} is unreachable`);
    await sees(page, `${survivor} and ${third} form a quorum. If one more member fails, writes will fail.`);
    await sees(page, `cluster replace ${leader} n4`);
    await sees(page.getByRole('row', { name: await cluster.leader() }), 'leader');
    await register('meanwhile');
    await expectAccessible(page);

    const overview = await visitor.open(`http://${cluster.member(survivor).client}/`);
    await overview.setViewportSize({ width: 1360, height: 900 });
    const card = overview.locator('.scroll:has(.members)');
    await sees(card, /unreachable, \d+ (s|min)/);
    await card.locator('time').evaluate((time) => time.replaceChildren('15 min'));
    expect(await card.evaluate((node) => node.scrollWidth - node.clientWidth)).toBe(0);
    await overview.close();

    await cluster.kill(third);
    await sees(orphan, 'Disconnected');
    await sees(orphan.getByRole('alert'), `No response from ${leader} since`);
    expect(await orphan.getByRole('link', { name: `Switch to ${survivor}` }).getAttribute('href')).toBe(page.url());
    expect(await orphan.getByRole('button', { name: 'Transfer leadership' }).isDisabled()).toBe(true);
    await expectAccessible(orphan);

    await page.reload();
    await sees(page.locator('h1'), 'No quorum: writes fail and reads may be stale');
    await sees(page, /one of n\d and n\d must come back/);
    await sees(page.getByRole('banner'), 'No quorum');
    await sees(page, `data rescue ${cluster.dataDirectory(survivor)} `);
    await expectAccessible(page);
    await page.keyboard.type('gs');
    await sees(page.getByRole('alert'), 'No quorum: writes fail');
    await sees(page, 'meanwhile');

    for (const name of [leader, third]) cluster.boot(name);
    await orphan.keyboard.type('gs');
    await sees(orphan, 'meanwhile');
    await sees(orphan, /^Live$/);
    await page.keyboard.type('gm');
    await sees(page, 'All members are up to date');
  });

  it('and publishes once if the leader changes during a publication', async () => {
    const { config } = cluster.client();
    const visitor = await visit(cluster.endpoints);
    /** The leader is paused just before the request leaves the browser, so that it cannot commit it. */
    const publishAndKill = async (leader: string, through: string, key: string) => {
      const page = await visitor.open(`http://${cluster.member(through).client}/config/prod/${key}`);
      await review(page, 'new');
      const release = await holdWrites(page, '**/api/v1/documents/prod');
      await press(page, 'Publish version 1');
      await sees(page, 'Publishing…');
      await cluster.signal(leader, 'SIGSTOP');
      release();
      await cluster.kill(leader);
      return page;
    };

    // A follower passes the write on to the next leader.
    const first = await cluster.leader();
    const page = await publishAndKill(first, cluster.others(first)[0] ?? '', 'through-follower');
    await cluster.leader();
    const retry = page.locator('form').getByRole('button', { name: 'Retry', disabled: false });
    await until(
      'the page shows the new version',
      async () => {
        // On a slow host, the election outlasts the request. The button disappears if the write is then applied.
        await retry.evaluateAll((buttons) => buttons[0]?.click());
        return page.getByText('Version 1, published').isVisible();
      },
      60_000,
    );
    cluster.boot(first);

    // The leader's own page cannot know the outcome, and retries once that member is back.
    const second = await cluster.leader();
    const orphan = await publishAndKill(second, second, 'through-leader');
    await sees(orphan, 'It is unknown whether version 1 was published');
    expect(await orphan.getByLabel('Comment').isDisabled()).toBe(true);
    cluster.boot(second);
    await cluster.leader();
    await press(orphan.locator('form'), 'Retry');
    await sees(orphan, 'Version 1, published');
    for (const key of ['through-follower', 'through-leader'])
      expect((await config.history(`prod/${key}`)).map((each) => each.text())).toEqual(['new']);
  });

  it('and transfers leadership', async () => {
    const [, successor = ''] = cluster.others(await cluster.leader());
    const page = await (await visit(cluster.endpoints)).open(`/members/${successor}`);
    await sees(page, `${successor} is up to date`);
    await expectAccessible(page);
    await press(page, 'Transfer leadership');
    await page.getByRole('combobox').selectOption(successor);
    await press(page, `Transfer to ${successor}`);
    await sees(page.getByRole('row', { name: successor }), 'leader');
    expect(await cluster.leader()).toBe(successor);
  });

  it('behind a balancer, when a member is cut off while the others keep a quorum', async () => {
    const network = new Network();
    const site = await TestCluster.prepare({ timers: 'default', detours: network.detours });
    const [port = 0] = await freePorts(1);
    let target = 'n3';
    const balancer = new Relay('127.0.0.1', port, () => site.member(target).client);
    onTestFinished(async () => {
      balancer.close();
      await site.stop();
      network.close();
    });
    for (const member of site.members) await network.add(member, site.directory);
    for (const { name } of site.members) site.boot(name);
    const leader = await site.leader();
    const [cutOff = '', follower = ''] = site.others(leader);
    const { config } = site.pinned(leader);
    await config.put('prod/motto', 'before the cut');
    target = cutOff;
    await balancer.setListening(true);
    const page = await (await visit([`127.0.0.1:${port}`])).open('/config/prod/motto');
    const bar = page.getByRole('banner');
    await sees(page, 'before the cut');
    await sees(bar, /^Live$/);

    for (const other of [leader, follower]) {
      network.block(cutOff, other);
      network.block(other, cutOff);
    }
    await config.put('prod/motto', 'after the cut');
    await sees(page.getByRole('alert'), `${cutOff} cannot reach a leader`);
    await sees(bar, 'No quorum');
    await expectAccessible(page);
    await sees(page, 'before the cut');

    // A balancer sends new connections to a ready member, but closes no old ones.
    target = follower;
    await sees(page, 'after the cut');
    await sees(bar, /^Live$/);

    // One that balances single requests can send the reads to another member than the event stream.
    await page.route(/api\/v1\/history\//, async (route) => {
      const url = route.request().url().replace(`127.0.0.1:${port}`, site.member(cutOff).client);
      await route.fulfill({ response: await route.fetch({ url }) });
    });
    await config.put('prod/motto', 'the latest');
    await sees(bar, 'Updating');
    await page.unrouteAll({ behavior: 'wait' });
    await sees(page, 'the latest');
    await sees(bar, /^Live$/);
  });
});
