/** Visits every view and its states, starting from the broken shop. */
import type { Page } from 'playwright-core';
import { z } from 'zod';
import { json } from '../../../demo/shop/documents.js';
import type { Shop } from '../../../demo/shop/shop.js';
import { connect } from '../../../src/client/index.js';
import type { TestCluster } from '../../support/cluster.js';
import { giveMasterKey } from '../master-key.js';
import { putKey } from '../put-key.js';
import { confirm, editorText, follow, loaded, logIn, press, review, sees, setEditorText } from '../user-actions.js';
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
    await this.changes();
    await this.services();
    await this.documents();
    await this.editing();
    await this.releases();
    await this.releasingTogether();
    await this.rules();
    await this.proposalsAndSecrets();
    await this.keys();
    await this.administration();
    await this.users();
    await this.reviews();
    await this.members();
  }

  private async changes(): Promise<void> {
    const { page } = this;
    await this.open('changes', '/changes', 'same probe path');
    await page.getByLabel('Service', { exact: true }).selectOption('prod/checkout');
    await page.getByLabel('Time').selectOption('custom');
    await this.show('changes-filtered', 'its own database');
    await page.getByRole('listitem').filter({ hasText: 'its own database' }).getByRole('link').first().click();
    await this.show('change', 'exmaple');
    await press(page, /^Undo change/);
    await this.dialog('undo', 'exmaple');
    await page.goto('/changes?namespace=prod');
    await page.getByRole('listitem').filter({ hasText: 'kernel update' }).getByRole('link').first().click();
    await press(page, 'Roll back to before this change');
    await this.dialog('rollback-to-time', 'in one revision');
    await follow(page, 'All changes in prod');
    await press(page, 'Freeze');
    await page.getByLabel('Reason').fill('incident 4711');
    await this.camera.take(page, 'freeze');
    await press(page.getByRole('dialog'), 'Freeze');
    await this.show('frozen', 'prod is frozen');
    await confirm(page, 'End freeze of prod', 'End freeze');
    await page.getByText('prod is frozen').waitFor({ state: 'detached' });
  }

  private async services(): Promise<void> {
    await this.open('overview', '/', 'Possible causes');
    await this.camera.take(this.page, 'overview-end', this.page.getByRole('table').last());
    await this.open('services', '/services', 'payments');
    await this.open('service', '/services/prod/checkout', 'Possible causes');
    await this.camera.take(this.page, 'instances', this.page.getByRole('table').last());
    await this.open('subscribers', '/services/prod/checkout?view=subscribers', 'the latest list');
    await this.open('settings', '/services/prod/checkout?view=settings', 'Add check');
    await this.open('instance', '/services/prod/checkout/c-5', 'receives no traffic');
    await this.open('instance-out', '/services/prod/payments/p-2', 'receives no traffic');
    await this.page.goto('/services/prod/checkout/c-1');
    await press(this.page, 'Change weight');
    await this.page.getByLabel('Weight', { exact: true }).fill('25');
    await sees(this.page, 'total weight');
    await this.camera.take(this.page, 'weight');
    await press(this.page, 'Set weight');
    await this.show('instance-weight', 'Its own weight');
    await this.open('hosts', '/hosts', 'prod/checkout');
    await follow(this.page, '127.0.0.1');
    await this.show('host', '→');
    await this.page.goto('/services/prod/checkout/c-1');
    await press(this.page, 'Drain');
    await press(this.page.getByRole('dialog'), 'Drain');
    await this.dialog('drain', 'c-1 is drained');
    await this.show('instance-draining', 'Undo drain');
    await this.page.keyboard.press('?');
    await this.dialog('keyboard', 'single-key shortcuts');
    await this.open('responses', '/', 'Responses');
    await this.open('service-responses', '/services/prod/checkout', 'Responses');
  }

  private async documents(): Promise<void> {
    const { page } = this;
    await page.route('**/api/v1/documents?*', () => {});
    await page.goto('/config');
    await page.locator('.wait-bar').first().waitFor();
    await this.camera.take(page, 'loading');
    await page.unrouteAll();
    await this.open('config', '/config', 'all 6 up to date');
    await press(page, 'New document');
    await this.dialog('new-document', 'Open editor');
    await this.open('history', `/config/${database}?view=history`, 'changed 1 line');
    await press(page, 'Roll back to version 2');
    await this.dialog('rollback', 'restore version 2');
    await this.shop.quorate.config.put('prod/web/logo.png', Buffer.alloc(3_000, '89504e470d0a1a0a00', 'hex'));
    await this.open('binary', '/config/prod/web/logo.png', 'Hex dump');
    await press(page, 'Delete');
    await this.dialog('delete', 'The history is kept');
  }

  private async editing(): Promise<void> {
    const { page } = this;
    const { config } = this.shop.quorate;
    const modest = z.object({ pool: z.object({ size: z.number().max(50) }) });
    await config.bind('prod', { key: 'checkout/database.json' }, modest).ready();
    await page.goto(`/config/${database}`);
    const editor = page.getByLabel(/^Content of/);
    const text = await editorText(editor);
    await setEditorText(editor, text.replace('40,', '40'));
    await this.show('invalid', 'Invalid JSON');
    await setEditorText(editor, text.replace('exmaple', 'example'));
    await this.show('document', '1 line changed');
    await editor.press('Control+f');
    await page.keyboard.type('example');
    await this.show('find', 'Replace all');
    await press(page, 'Review changes');
    await page.getByLabel('Comment').fill('a typo in the host of zone b');
    await this.show('diff', 'immediately');
    await config.put(database, text.replace('40', '60'), { ...json, author: 'ben', comment: 'a larger pool' });
    await this.show('conflict', 'Merged changes');
    await press(page, 'Merge my changes into version 4');
    await page.route('**/api/v1/documents/prod', (route) => route.abort(), { times: 1 });
    await press(page, 'Publish version 5');
    await this.show('error', 'It is unknown whether');
    await press(page, 'Retry');
    await page.waitForURL(/view=history/);
    await this.open('document-subscribers', `/config/${database}?view=subscribers`, 'rejected version 5');
  }

  private async releases(): Promise<void> {
    const {
      page,
      cluster: { endpoints },
    } = this;
    const name = 'prod/web/rate.json';
    await this.shop.quorate.config.put(name, '{"rate": 10}', json);
    const clients = ['w1', 'w2', 'w3', 'w4'].map((name) => connect({ endpoints, consumer: { name } }));
    try {
      for (const { config } of clients)
        await config.bind('prod', { key: 'web/rate.json' }, z.object({ rate: z.number().min(1) })).ready();
      const plan = async (rate: number) => {
        await page.goto(`/config/${name}`);
        await review(page, `{"rate": ${rate}}`);
        await page.getByLabel('as a canary release').check();
      };
      await plan(0);
      await this.show('plan', 'Step duration');
      await press(page, 'Start release');
      await this.show('taken-back', 'was rolled back by canary analysis');
      await plan(0);
      await press(page, 'Start release');
      await sees(page, 'Publish even though');
      await page.goBack();
      await review(page, '{"rate": 20}');
      await press(page, 'Start release');
      await this.show('release', 'Analyzed');
      await confirm(page, 'Pause');
      await sees(page, 'is paused');
      await this.open('who-has-it', `/config/${name}?view=subscribers`, '1 has version 3');
      await this.open('protection', '/releases', 'prod/checkout');
      await this.open('releases', '/config/prod?view=releases', 'rolled back');
    } finally {
      await Promise.all(clients.map((client) => client.close()));
    }
  }

  private async releasingTogether(): Promise<void> {
    const { page, cluster } = this;
    const { config } = this.shop.quorate;
    const pool = '# Connections to the relay\n[pool]\nhost = "smtp.internal"\nsize = 10\ntls = true\n';
    await config.put('prod/mail/pool.toml', pool);
    await config.put('prod/mail/retry.yaml', '# Bounces\nattempts: 3\ncodes: ["421", "450"]\n');
    await config.schemas.put('prod/mail/pool.toml', {
      properties: { pool: { properties: { size: { maximum: 50 } } } },
    });
    const clients = ['eu-1', 'eu-1', 'us-1', 'us-1'].map((zone, i) => {
      const labels = { tier: i === 0 ? 'beta' : 'stable' };
      return connect({
        endpoints: cluster.endpoints,
        consumer: { service: 'prod/mail', instance: `m-${i}`, zone, labels },
      });
    });
    try {
      for (const client of clients) await client.config.view({ namespace: 'prod', prefix: 'mail/' }).ready();
      await page.goto('/config/prod/mail/pool.toml');
      await setEditorText(page.getByLabel(/^Content of/), pool.replace('10', '100'));
      await this.show('violation', 'is greater than 50');
      await setEditorText(page.getByLabel(/^Content of/), pool.replace('10', '20'));
      await follow(page, 'retry.yaml');
      await page.getByLabel('Content of mail/retry.yaml').press('Control+End');
      await page.keyboard.type('delay: 5s\n');
      await this.show('yaml', '1 line changed');
      await press(page, 'Review changes');
      await follow(page, 'Review them together');
      await this.show('drafts', 'Publish 2 documents');
      await page.getByLabel('as a canary release').check();
      await page.getByLabel('Specific consumers').check();
      await page.getByLabel('prod/mail/m-0').check();
      await page.getByLabel('Further steps').scrollIntoViewIfNeeded();
      await this.show('plan-names', 'Adds prod/mail/m-0');
      await page.getByLabel('By service or label').check();
      await page.getByLabel('eu-1').check();
      await this.show('plan-labels', '1 of 2 consumers');
      await press(page, 'Start release');
      await confirm(page, 'Abort');
      await sees(page, 'was aborted');
    } finally {
      await Promise.all(clients.map((client) => client.close()));
    }
  }

  private async rules(): Promise<void> {
    const { page } = this;
    const { config } = this.shop.quorate;
    await config.put('base/defaults.yaml', '{timeout: 5, db: {host: localhost, port: 5432}}');
    await config.put('base/eu.yaml', 'db: {host: db.eu}');
    await config.put('prod/web/app.yaml', 'timeout: 10\n', { layers: ['base/defaults.yaml', 'base/eu.yaml'] });
    await page.goto('/config/prod?view=schemas');
    await press(page, 'New schema');
    await page.getByLabel('Applies to', { exact: true }).fill('prod/web/app*');
    await press(page, 'Open editor');
    await review(page, '{"properties": {"timeout": {"maximun": 60}}}');
    await press(page, 'Save schema');
    await this.dialog('schema', 'did you mean');
    await review(page, '{"properties": {"timeout": {"maximum": 60}}}');
    await press(page, 'Save schema');
    await this.show('schemas', 'Applies to');
    await follow(page, 'Settings');
    await this.show('namespace', 'need no approval');
    await this.open('compare', '/config/base?view=compare&with=prod', 'db.eu');
    await this.open('content-search', '/config?view=search&text=host', 'db.eu');
    await this.open('layers', '/config/prod/web/app.yaml?view=layers', 'base/eu.yaml@1');
    await follow(page, /^Document/);
    await review(page, 'timeout: 600\n');
    await this.show('refused', 'is greater than 60');
    await page.goBack();
    await press(page, 'Undo changes');
  }

  private async proposalsAndSecrets(): Promise<void> {
    const { config } = this.shop.quorate;
    await config.proposals.propose([{ name: 'prod/web/sale.txt', put: 'All at half price' }], {
      at: '+9h',
      until: '+2d',
    });
    await this.open('under-way', '/config', 'is due in');
    await this.open('proposals', '/config/prod?view=proposals', 'is due in');
    await follow(this.page, 'sale.txt');
    await this.show('proposal', 'half price');
    await giveMasterKey(this.cluster);
    await config.put('prod/checkout/password', 'correct horse', { secret: true });
    await this.open('secret', '/config/prod/checkout/password', 'This is a secret');
    await this.open('master-keys', '/config?view=secrets', 'encrypted with master key k1');
  }

  private async keys(): Promise<void> {
    const { client } = this.cluster.member('n1');
    const lease = this.shop.instances('web')[0]?.lease;
    for (let n = 10; n < 50; n++) await putKey(client, `/apps/cart/shards/${n}`, `{"owner":"worker-${n % 4}"}`);
    for (const worker of [1, 2, 3]) await putKey(client, '/apps/cart/leader', `worker-${worker}`, lease);
    await this.open('key-folders', '/keys', '/apps/');
    await this.open('keys', '/keys?prefix=/apps/cart/&key=/apps/cart/leader', 'Previous values');
    await this.page.keyboard.type('/checkout');
    await this.dialog('search', 'features.yaml');
    await this.page.keyboard.press('Control+k');
    await this.dialog('commands', 'Freeze a namespace');
  }

  private async administration(): Promise<void> {
    await this.open('usage', '/usage', 'prod');
    await this.open('webhooks', '/webhooks', 'New webhook');
    await press(this.page, 'New webhook');
    await this.dialog('new-webhook', 'URL');
  }

  private async users(): Promise<void> {
    const { page } = this;
    await this.shop.close();
    const { auth } = this.cluster.client();
    await auth.addRole('orders', ['config write prod/checkout/*', 'service manage prod/checkout']);
    await auth.addUser('ben', { roles: ['orders'] });
    await auth.addUser('cy', { password: 'password of cy', roles: ['orders'] });
    await auth.enable('ann', 'password of ann');
    await this.open('login', '/access', 'Log in to shop');
    await logIn(page, 'ann', 'wrong');
    await this.show('login-wrong', 'Incorrect user name or password');
    await logIn(page, 'ann');
    await this.show('access', 'enabled authentication');
    await press(page, 'New user');
    await this.dialog('new-user', 'Add user');
    await this.open('roles', '/access?view=roles', 'orders');
    await this.open('issuers', '/access?view=issuers', 'No issuers');
    await this.open('user', '/access?user=ben', 'Set password');
  }

  private async reviews(): Promise<void> {
    const { endpoints } = this.cluster;
    const [ann, cy] = ['ann', 'cy'].map((user) => connect({ endpoints, user, password: `password of ${user}` }));
    try {
      for (const namespace of ['base', 'prod']) await ann?.config.putNamespace(namespace, { approvals: 1 });
      await cy?.config.proposals.propose([{ name: 'prod/checkout/limit', put: '900' }], { comment: 'for the sale' });
      await this.open('review-waiting', '/', 'waiting for your review');
      await follow(this.page, 'waiting for your review');
      await this.show('review', 'Approve');
      await press(this.page, 'Reject');
      await this.dialog('reject', 'The author sees');
    } finally {
      await Promise.all([ann?.close(), cy?.close()]);
    }
  }

  private async members(): Promise<void> {
    await this.open('member', '/members/n2', 'n2');
    await this.open('members', '/members', 'All members are up to date');
    await this.cluster.kill('n3');
    await this.show('member-lost', 'form a quorum');
    await this.cluster.kill('n2');
    await this.show('no-majority', 'reads may be stale');
    await this.cluster.kill('n1');
    await this.show('lost', 'No response from n1');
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

  /** Takes the screenshots once the page shows `text` and has finished loading. */
  private async show(view: string, text: string): Promise<void> {
    await sees(this.page, text);
    await loaded(this.page);
    await this.camera.take(this.page, view);
  }
}
