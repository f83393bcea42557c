/** The way through all views and their states. */
import type { Page } from 'playwright-core';
import { z } from 'zod';
import { json } from '../../../demo/shop/documents.js';
import { breakShop } from '../../../demo/shop/faults.js';
import type { Shop } from '../../../demo/shop/shop.js';
import type { TestCluster } from '../../support/cluster.js';
import { logIn, press, sees } from '../person.js';
import { putKey } from '../put-key.js';
import type { Camera } from './camera.js';

const database = 'prod/checkout/database.json';

export class Tour {
  constructor(
    private readonly page: Page,
    private readonly cluster: TestCluster,
    private readonly shop: Shop,
    private readonly camera: Camera,
  ) {}

  async run(): Promise<void> {
    await this.show('empty', 'quorate config put');
    await this.open('config-empty', '/config', 'There is no document yet');
    await this.shop.open();
    await breakShop(this.shop);
    await this.services();
    await this.documents();
    await this.editing();
    await this.keys();
    await this.users();
    await this.members();
  }

  private async services(): Promise<void> {
    await this.open('overview', '/', '2 of 6');
    await this.open('services', '/services', 'payments');
    await this.open('service', '/services/prod/checkout', 'See what changed');
    await this.open('subscribers', '/services/prod/checkout?view=subscribers', 'the newest list');
    await this.open('settings', '/services/prod/checkout?view=settings', 'Add a check');
    await this.open('instance', '/services/prod/checkout/c-5', 'gets no calls');
    await this.open('instance-out', '/services/prod/payments/p-2', 'gets no calls');
    await this.page.goto('/services/prod/checkout/c-1');
    await press(this.page, 'Drain');
    await press(this.page.getByRole('dialog'), 'Drain');
    await this.dialog('drain', 'you can stop it now');
    await this.show('instance-draining', 'Undo the drain');
    await this.page.keyboard.press('?');
    await this.dialog('keyboard', 'Single keys');
  }

  private async documents(): Promise<void> {
    const { page } = this;
    await page.route('**/api/v1/documents?*', () => {});
    await page.goto('/config');
    await page.locator('.wait-bar').first().waitFor();
    await this.camera.take(page, 'loading');
    await page.unrouteAll();
    await this.open('config', '/config', 'all 6 have it');
    await press(page, 'New document');
    await this.dialog('new-document', 'Write the text');
    await this.open('history', `/config/${database}?view=history`, 'changed 1 line');
    await press(page, 'Roll back to version 2');
    await this.dialog('rollback', 'at once');
    await this.shop.quorate.config.put('prod/web/logo.png', Buffer.alloc(3_000, '89504e470d0a1a0a00', 'hex'));
    await this.open('binary', '/config/prod/web/logo.png', 'As hex');
    await press(page, 'Delete');
    await this.dialog('delete', 'The history stays');
  }

  private async editing(): Promise<void> {
    const { page } = this;
    const { config } = this.shop.quorate;
    const modest = z.object({ pool: z.object({ size: z.number().max(50) }) });
    await config.bind('prod', { key: 'checkout/database.json' }, modest).ready();
    await page.goto(`/config/${database}`);
    const editor = page.getByLabel(/^Text of/);
    const text = await editor.inputValue();
    await editor.fill(text.replace('40,', '40'));
    await this.show('invalid', 'Not valid JSON');
    await editor.fill(text.replace('exmaple', 'example'));
    await this.show('document', '1 line changed');
    await press(page, 'Review changes');
    await page.getByLabel('Comment').fill('a typo in the host of zone b');
    await this.show('diff', 'at once');
    await config.put(database, text.replace('40', '60'), { ...json, author: 'ben', comment: 'a larger pool' });
    await this.show('conflict', 'Both changes');
    await press(page, 'Add my changes to version 4');
    await page.route(`**/api/v1/documents/prod/*.json`, (route) => route.abort(), { times: 1 });
    await press(page, 'Publish version 5');
    await this.show('error', 'It is not known yet');
    await press(page, 'Ask again');
    await page.waitForURL(/view=history/);
    await this.open('document-subscribers', `/config/${database}?view=subscribers`, 'refused version 5');
  }

  private async keys(): Promise<void> {
    const { client } = this.cluster.member('n1');
    const lease = this.shop.instances('web')[0]?.lease;
    for (let n = 10; n < 50; n++) await putKey(client, `/apps/cart/shards/${n}`, `{"owner":"worker-${n % 4}"}`);
    for (const worker of [1, 2, 3]) await putKey(client, '/apps/cart/leader', `worker-${worker}`, lease);
    await this.open('keys', '/keys?key=/apps/cart/leader', 'Earlier values');
    await this.page.keyboard.type('/checkout');
    await this.dialog('search', 'features.yaml');
  }

  private async users(): Promise<void> {
    const { page } = this;
    await this.shop.close();
    const { auth } = this.cluster.client();
    await auth.addRole('orders', ['config write prod/checkout/*', 'service manage prod/checkout']);
    await auth.addUser('ben', { roles: ['orders'] });
    await auth.enable('ann', 'password of ann');
    await this.open('login', '/access', 'Log in to shop');
    await logIn(page, 'ann', 'wrong');
    await this.show('login-wrong', 'do not match');
    await logIn(page, 'ann');
    await this.show('access', 'turned users on');
    await press(page, 'New user');
    await this.dialog('new-user', 'Add the user');
    await this.open('user', '/access?user=ben', 'Set the password');
  }

  private async members(): Promise<void> {
    await this.open('member', '/members/n2', 'n2');
    await this.open('members', '/members', 'All members are up to date');
    await this.cluster.kill('n3');
    await this.show('member-lost', 'are a majority');
    await this.cluster.kill('n2');
    await this.show('no-majority', 'Reads may be old');
    await this.cluster.kill('n1');
    await this.show('lost', 'No answer from n1');
  }

  private async open(view: string, url: string, text: string): Promise<void> {
    await this.page.goto(url);
    await this.show(view, text);
  }

  private async dialog(view: string, text: string): Promise<void> {
    await sees(this.page.getByRole('dialog'), text);
    await this.camera.take(this.page, view);
    await this.page.keyboard.press('Escape');
  }

  /** Once the page says `text` and waits for nothing. */
  private async show(view: string, text: string): Promise<void> {
    await sees(this.page, text);
    await this.page.locator('[aria-busy=true]').first().waitFor({ state: 'detached' });
    await this.camera.take(this.page, view);
  }
}
