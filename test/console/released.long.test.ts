import path from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { restoreInPlace, saveBackup } from '../support/restore.js';
import {
  confirm,
  describeInBrowser,
  editorText,
  expectAccessible,
  follow,
  loaded,
  logIn,
  press,
  review,
  sees,
} from './in-browser.js';
import { giveMasterKey } from './master-key.js';

const markup = '<img src=x onerror=alert(1)>';

describeInBrowser('configuration management in the console', (visit) => {
  let cluster: TestCluster;
  let config: QuorateClient['config'];
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    config = cluster.client().config;
    await giveMasterKey(cluster);
  });
  afterAll(() => cluster?.stop());
  const open = async (url: string) => (await visit(cluster.endpoints, { timezoneId: 'Asia/Tokyo' })).open(url);
  const stored = async (name: string) => (await config.get(name))?.text();

  it('follows a release policy, warns about a missing signal, and plots the canaries', async () => {
    const name = 'ruled/limit.json';
    await config.put(name, '1', { contentType: 'application/json' });
    await config.policies.put('ruled/*', { requireRelease: true, steps: [{ count: 1, forMs: 600_000 }] });
    const client = connect({ endpoints: cluster.endpoints, consumer: { name: markup } });
    onTestFinished(() => client.close());
    await client.config.bind('ruled', { key: 'limit.json' }, z.number()).ready();
    const page = await open(`/config/${name}`);
    await review(page, '2');
    await sees(page, 'unverified for 1 consumer');
    await page.getByLabel('Bake time').fill('20m');
    await press(page, 'Start release');
    await sees(page, 'Bake on all consumers');
    await sees(page, 'no requests, metrics or health check in');
    await sees(page, markup);
    await sees(page, 'At zero throughout: failing consumers');
    expect(await page.getByRole('figure').count()).toBe(0);
    await press(page, 'Show empty plots');
    const plot = page.getByRole('figure', { name: 'Failing consumers' });
    await press(plot, /: Step 1$/);
    await sees(plot, 'Roll out to 1 consumer');
    await sees(page, 'No consumer has reported requests');
    await expectAccessible(page);
    await confirm(page, 'Abort');
    await sees(page, 'was aborted');
  });

  it('starts a release, edits the stable version meanwhile, and replaces a release only if confirmed', async () => {
    const name = 'prod/limit.json';
    await config.put(name, '1', { contentType: 'application/json' });
    for (const zone of ['eu', 'us']) {
      const client = connect({ endpoints: cluster.endpoints, consumer: { name: zone, zone } });
      onTestFinished(() => client.close());
      await client.config.bind('prod', { key: 'limit.json' }, z.number()).ready();
    }
    const page = await open(`/config/${name}`);
    await review(page, '2');
    expect(
      await page.evaluate('performance.getEntriesByType("resource").map(({ name }) => name).join()'),
    ).not.toContain('/canvas-');
    await page.getByLabel('as a canary release').check();
    await page.getByLabel('based on canary analysis').uncheck();
    await page.getByLabel('Steps', { exact: true }).fill('1, 120%');
    await sees(page, 'percentages from 1% to 100%');
    await page.getByLabel('Steps', { exact: true }).fill('1, 100%');
    await page.getByLabel('By service or label').check();
    await page.getByLabel('Other label selectors').fill('zone in (eu, asia)');
    await sees(page, '1 of 1 consumer. Adds eu.');
    await expectAccessible(page);
    await page.getByLabel('Comment').fill(markup);
    await press(page, 'Start release');
    await sees(page, markup);
    await confirm(page, 'Advance');
    await sees(page.getByRole('heading', { level: 1 }), new RegExp(`${name}: release \\d+ is at step 2 of 2`));
    await sees(page.locator('[aria-current=step]'), 'Step 2');
    await sees(page, '1 has version 2 and 1 has version 1');
    await expectAccessible(page);

    await follow(page, name);
    expect(await editorText(page.getByLabel(/^Content of/))).toBe('1');
    await review(page, '3');
    await press(page, 'Publish version 3');
    await sees(page, 'RELEASE_RUNNING');
    await page.getByLabel('Abort the running release').check();
    await press(page, 'Publish version 3');
    await sees(page, 'not promoted');
    await sees(page, 'Roll back to version 1');

    const { id } = await config.release(name, '4', { manual: true });
    await follow(page, `release ${id}`);
    await confirm(page, 'Promote');
    await sees(page, `Release ${id} was promoted`);
    expect(await stored(name)).toBe('4');
  });

  it('validates merged layers against a schema, and edits only the own values', async () => {
    await config.put('base/all.json', { port: 80, motto: markup });
    await config.put('web/app.json', { port: 8080 });
    const page = await open('/config/web?view=schemas&pattern=*');
    await review(page, '{"properties": {"port": {"maximum": 1024}}}');
    await press(page, 'Save schema');
    await sees(page, '8080 is greater than 1024');
    await page.getByLabel('Skip validating existing documents').check();
    await press(page, 'Save schema');
    await sees(page, 'Applies to');

    await follow(page, 'app.json');
    await review(page, '{"port": 70000}');
    await sees(page, 'at /port: 70000 is greater than 1024');
    expect(await page.getByRole('button', { name: 'Publish version 2' }).isDisabled()).toBe(true);
    await page.goBack();
    await press(page, 'Undo changes');
    await config.put('web/app.json', '{"port": 81}');
    await sees(page, 'Version 2, published');
    await follow(page, 'Layers');
    await press(page, 'Edit layers');
    await page.getByRole('dialog').getByLabel('Layers', { exact: true }).fill('base/all.json');
    await page.getByRole('dialog').getByLabel('Merge rules').selectOption('spring');
    await press(page, 'Publish version 3');
    await sees(page, 'Merged from base/all.json@1');
    await follow(page, /^Document/);
    await sees(page, "You are editing this document's own values");
    expect(await editorText(page.getByLabel(/^Content of/))).toBe('{"port": 81}');
    await review(page, '{"port": 82}');
    await press(page, 'Publish version 4');
    await sees(page, 'Version 4 changed');
    await follow(page, 'Layers');
    await sees(page, 'Merge rules: Spring Boot');
    await sees(page.getByRole('row').filter({ hasText: markup }), 'base/all.json@1');
  });

  it('encrypts a document, never reads it, and keeps an edit secret if the secret is deleted meanwhile', async () => {
    const name = 'prod/password';
    await config.put(name, 'in the open');
    const page = await open(`/config/${name}`);
    await page.getByLabel('Secret').check();
    await review(page, 'correct horse');
    await sees(page, '(secret)');
    await press(page, 'Publish version 2');
    await sees(page, 'Version 2 replaced version 1');
    expect(await stored(name)).toBe('correct horse');
    expect(await page.content()).not.toContain('horse');
    await follow(page, /^1 no comment/);
    await confirm(page, 'Redact this version', 'Redact permanently');
    await sees(page, '(redacted)');

    await follow(page, /^Document/);
    expect(await editorText(page.getByLabel('Content of password'))).toBe('');
    await review(page, 'battery staple');
    await config.delete(name);
    await press(page, 'Keep my changes');
    await press(page, 'Publish version 4');
    await sees(page, 'Version 4, published');
    expect(await config.get(name)).toMatchObject({ secret: true });
  });

  it("schedules in the browser's time zone, and renews an outdated proposal", async () => {
    const day = new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 10);
    const page = await open('/config/prod/banner');
    await review(page, 'sale');
    await press(page, 'Schedule and approval options');
    await page.getByLabel('Publish at').fill(`${day}T12:00`);
    await press(page, 'Schedule change');
    await sees(page, /12:00:00 Asia.Tokyo \/ .* 03:00:00 UTC/);
    await config.put('prod/banner', 'hello');
    await confirm(page, 'Renew proposal', 'Create new proposal');
    await sees(page, 'is due in');
    await confirm(page, 'Withdraw');
    await sees(page, 'was withdrawn');
    expect(await stored('prod/banner')).toBe('hello');
  });

  it('does not call a proposal published whose release was aborted', async () => {
    await config.put('tried/flag', 'off');
    const rollout = { manual: true, steps: [{ count: 1 }] };
    const { id } = await config.proposals.propose([{ name: 'tried/flag', put: 'on' }], { at: '+1s', rollout });
    const page = await open(`/proposals/${id}`);
    await follow(page, /^release \d+/);
    await confirm(page, 'Abort');
    await sees(page, 'was aborted');
    await page.goBack();
    await sees(page.locator('h1'), `Proposal ${id} was aborted during its release`);
    await page.goto('/config/tried?view=proposals');
    await sees(page.locator('tbody'), 'was aborted during its release');
  });

  it('stops an edit of a temporary value until it is kept or withdrawn', async () => {
    for (const key of ['kept', 'withdrawn']) {
      await config.put(`prod/${key}`, 'info');
      await config.proposals.propose([{ name: `prod/${key}`, put: 'debug' }], { until: '+1h' });
    }
    const page = await open('/config/prod/kept');
    await review(page, 'warn');
    await sees(page, 'would cancel the revert of prod/kept');
    expect(await page.getByRole('button', { name: 'Publish version 3' }).isDisabled()).toBe(true);
    await expectAccessible(page);
    await page.getByLabel('Keep the temporary change').check();
    await press(page, 'Publish version 3');
    await sees(page, 'Version 3, published');
    await sees(page, 'is published, and will not be reverted');

    const other = await open('/config/prod/withdrawn');
    await review(other, 'warn');
    await press(other, 'Withdraw it now');
    await press(other, 'Keep my changes');
    expect(await stored('prod/withdrawn')).toBe('info');
    await press(other, 'Publish version 4');
    await sees(other, 'Version 4, published');
  });

  it('resumes the changes that a restore has held, and says beforehand whether that publishes them', async () => {
    const restored = await TestCluster.start({ members: 1 });
    onTestFinished(() => restored.stop());
    const { proposals } = restored.client().config;
    const late = await proposals.propose([{ name: 'prod/banner', put: 'sale' }], { at: '+30m' });
    const ended = await proposals.propose([{ name: 'prod/debug', put: 'on' }], { at: '+30m', until: '+45m' });
    const file = path.join(restored.directory, 'backup.snapshot');
    await saveBackup(restored, file);
    await restoreInPlace(restored, file, { clockAheadMs: 3_600_000 });

    const visitor = await visit(restored.endpoints);
    for (const [{ id }, effect, outcome] of [
      [late, 'so it is published immediately', 'was published'],
      [ended, 'is not published', 'is outdated'],
    ] as const) {
      const page = await visitor.open(`/proposals/${id}`);
      await sees(page.locator('h1'), 'is held');
      await loaded(page);
      await press(page, 'Resume');
      await sees(page.getByRole('dialog'), effect);
      await expectAccessible(page);
      await press(page.getByRole('dialog'), 'Resume');
      await sees(page.locator('h1'), outcome);
    }
  });

  // This test must run last, because it enables authentication.
  it('creates a proposal if the namespace requires review, and lets only another user approve it', async () => {
    const { auth } = cluster.client();
    await auth.addRole('reviewers', ['config read bank', 'config approve bank']);
    await auth.addUser('bob', { password: 'password of bob', roles: ['reviewers'] });
    await auth.enable('ann', 'password of ann');
    const ann = await open('/config/bank?view=settings');
    await logIn(ann, 'ann');
    await press(ann, 'Edit settings');
    await ann.getByLabel('Approvals').selectOption('1');
    await press(ann, 'Save');
    await sees(ann, 'Every change needs 1 approval');
    await ann.goto('/config/bank/rate');
    await review(ann, markup);
    await press(ann, 'Propose change');
    await sees(ann, 'someone else must approve');

    const bob = await open('/config');
    await logIn(bob, 'bob');
    await follow(bob, 'Overview');
    await follow(bob, 'is waiting for your review');
    await sees(bob, markup);
    await expectAccessible(bob);
    await confirm(bob, 'Approve');
    await sees(ann, 'was published');

    await ann.goto('/config/bank/rate');
    await review(ann, 'too high');
    await press(ann, 'Propose change');
    await ann.getByRole('button', { name: 'Withdraw', exact: true }).waitFor();
    expect(await ann.getByRole('button', { name: 'Reject' }).count()).toBe(0);
    // The link that chat messages carry.
    await bob.goto(`/proposals/${new URL(ann.url()).searchParams.get('id')}`);
    await bob.waitForURL(ann.url());
    await loaded(bob);
    await press(bob, 'Reject');
    await sees(bob, 'the cluster discards the proposed content');
    await bob.getByLabel('Reason').fill(markup);
    await press(bob.getByRole('dialog'), 'Reject');
    await sees(ann.locator('h1'), 'was rejected');
    await sees(ann, `Rejected by bob: ${markup}`);
    await follow(bob, 'Overview');
    await sees(bob, 'Nothing needs attention');

    // The author has the text back as a draft, unless it was a secret.
    await sees(ann, 'Your text is kept in this tab');
    await expectAccessible(ann);
    await ann.goBack();
    expect(await editorText(ann.getByLabel('Content of rate'))).toBe('too high');
    await ann.getByLabel('Secret').check();
    await review(ann, 'hush');
    await press(ann, 'Propose change');
    await ann.getByRole('button', { name: 'Withdraw', exact: true }).waitFor();
    await bob.goto(ann.url());
    await confirm(bob, 'Reject');
    await sees(ann.locator('h1'), 'was rejected');
    await follow(ann, 'bank/rate');
    expect(await editorText(ann.getByLabel('Content of rate'))).toBe(markup);
  });
});
