import { afterAll, beforeAll, expect, it } from 'vitest';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { mockBot } from '../support/chat-bots.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';
import { isSignedWith, WebhookReceiver } from '../support/webhook-receiver.js';
import { describeInBrowser, expectAccessible, expectFocusInView, follow, logIn, press, sees } from './in-browser.js';

describeInBrowser('the webhooks view', (visit) => {
  let cluster: TestCluster;
  let receiver: WebhookReceiver;
  let root: QuorateClient;
  beforeAll(async () => {
    [cluster, receiver] = await Promise.all([TestCluster.start({ members: 1 }), WebhookReceiver.start()]);
    const { auth } = cluster.client();
    await auth.addRole('web', ['config write prod']);
    await auth.addUser('ann', { password: 'password of ann', roles: ['web'] });
    await auth.enable('root', 'password of root');
    root = connect({ endpoints: cluster.endpoints, user: 'root', password: 'password of root' });
  });
  afterAll(async () => {
    await root?.close();
    await cluster?.stop();
    await receiver?.close();
  });

  it('lets an administrator manage a webhook, and shows others only that it fails', async () => {
    const page = await (await visit(cluster.endpoints)).open('/login?next=/webhooks');
    const dialog = page.getByRole('dialog');
    const submit = async (button: string) => {
      await press(dialog, button);
      await dialog.waitFor({ state: 'detached' });
    };
    await logIn(page, 'root');
    await press(page, 'New webhook');
    await dialog.getByLabel('Name', { exact: true }).fill('deploys');
    await dialog.getByLabel('URL', { exact: true }).fill('no URL');
    await dialog.getByLabel('All events').uncheck();
    await dialog.getByLabel('Publications').check();
    await dialog.getByLabel('Namespaces').fill('prod, staging');
    await press(dialog, 'Save webhook');
    await sees(dialog, 'must be an http:// or https:// URL');
    await expectAccessible(page);
    await dialog.getByLabel('URL', { exact: true }).fill(receiver.url('/TOKEN'));
    await submit('Save webhook');
    await sees(page, 'config.* in prod and staging');
    expect(await page.content()).not.toContain('TOKEN');

    await press(page, 'Show URL and secret');
    await sees(dialog, receiver.url('/TOKEN'));
    await press(dialog, 'Rotate secret');
    await sees(dialog, 'The secret was rotated');
    const secret = await dialog.getByText('whsec_').innerText();
    await submit('Close');
    await press(page, 'Send test');
    await sees(page, 'The test succeeded');
    expect(receiver.requests.map((request) => isSignedWith(secret, request))).toEqual([true]);

    receiver.respond = (response) => response.writeHead(410).end();
    for (const name of ['prod/a', 'prod/b']) await root.config.put(name, '1');
    await sees(page, 'The receiver returned HTTP 410');
    await expectAccessible(page);

    const limited = await (await visit(cluster.endpoints)).open('/');
    await logIn(limited, 'ann');
    await sees(limited, 'Alarm “webhook”');
    for (const route of ['cluster', 'conditions'])
      expect(await (await limited.request.get(`/api/v1/${route}`)).text()).not.toMatch(/deploys|HTTP 410/);
    expect(cluster.output('n1')).toContain('webhook deploys was paused: the receiver returned HTTP 410');
    await follow(limited, /View webhooks/);
    await sees(limited, 'You do not have access to webhooks');
    await expectAccessible(limited);

    receiver.respond = (response) => response.end();
    await press(page, 'Skip events');
    await submit('Skip the oldest event');
    await press(page, 'Edit');
    await dialog.getByLabel('Format').selectOption('text');
    await submit('Save webhook');
    await press(page, 'Resume');
    await until('the second event arrives as text', () =>
      receiver.requests.at(-1)?.body.includes('Published `prod/b`'),
    );

    receiver.respond = mockBot('feishu', 'issued-by-the-bot');
    await press(page, 'Edit');
    await dialog.getByLabel('Format').selectOption('feishu');
    await dialog.getByLabel('Bot secret').fill('issued-by-the-bot');
    await submit('Save webhook');
    await sees(page, 'signed with a bot secret');
    expect(await root.webhooks.test('deploys')).toMatchObject({ error: '' });

    await press(page, 'Remove');
    await submit('Remove webhook');
    await sees(page, 'No webhooks yet');
    await expectFocusInView(page);
  });
});
