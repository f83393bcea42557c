/** Real members deliver to a receiver on loopback. The tests share one cluster, and each has its own webhook. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { certifyMember } from '../../src/cli/pki/authority.js';
import { connectWith } from '../../src/client/client.js';
import type { QuorateClient } from '../../src/client/index.js';
import { authority, memberTexts } from '../support/certificates.js';
import { mockBot } from '../support/chat-bots.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { HttpProxy } from '../support/http-proxy.js';
import { until } from '../support/until.js';
import { isSignedWith, WebhookReceiver } from '../support/webhook-receiver.js';

const brokenRoute = 'server/http/http-server#HttpServer.sendNotFound';
const privateCa = await authority('receivers');
let cluster: TestCluster;
let client: QuorateClient;
let receiver: WebhookReceiver;
let proxy: HttpProxy;
beforeAll(async () => {
  proxy = await HttpProxy.start();
  cluster = await TestCluster.prepare({
    settings: 'quota: 2MiB\naudit: { mode: always }',
    faults: [brokenRoute],
    limits: { webhookUnreachableMs: 1_000 },
  });
  const caFile = path.join(cluster.directory, 'private-ca.pem');
  writeFileSync(caFile, privateCa.cert);
  vi.stubEnv('NODE_EXTRA_CA_CERTS', caFile);
  vi.stubEnv('https_proxy', proxy.url);
  vi.stubEnv('no_proxy', 'other.invalid');
  for (const { name } of cluster.members) cluster.boot(name);
  await cluster.leader();
  client = cluster.client();
});
// A delivery that is in flight when its webhook is deleted must not reach the next test.
beforeEach(async () => {
  receiver = await WebhookReceiver.start();
});
afterEach(async () => {
  for (const { name } of await client.webhooks.list()) await client.webhooks.delete(name);
  await receiver.close();
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await cluster?.stop();
  await proxy?.close();
});

const http = (route: string, init?: RequestInit, member = 'n1') =>
  fetch(`http://${cluster.member(member).client}${route}`, init);
const drained = (name: string) =>
  until('the backlog is empty', async () => (await client.webhooks.get(name)).backlog === 0);
const received = (type: string) =>
  until(`${type} arrives`, () => receiver.payloads().find((each) => each.type === type));

it('delivers every event in order through a killed leader, a restarted receiver and a restarted cluster', async () => {
  const { secret } = await client.webhooks.create('all', receiver.url(), { events: ['config'] });
  let published = 0;
  const publish = async (count: number) => {
    for (let i = 0; i < count; i++) await client.config.put('prod/a', 'x', { comment: String(++published) });
  };

  // The leader dies while the receiver has event 6, but has not confirmed it.
  receiver.respond = (response) => receiver.requests.length !== 6 && response.end();
  await publish(10);
  await until('the sixth event is in flight', () => receiver.requests.length === 6);
  const leader = await cluster.leader();
  await cluster.kill(leader);
  await publish(10);
  await drained('all');
  expect(receiver.requests[6]?.headers['webhook-id']).toBe(receiver.requests[5]?.headers['webhook-id']);
  cluster.boot(leader);

  await receiver.close();
  await publish(10);
  await until('a delivery has failed', async () => (await client.webhooks.get('all')).failure);
  expect((await quorate(cluster, 'cluster', 'compact')).code).toBe(0);
  await Promise.all(cluster.members.map(({ name }) => cluster.kill(name)));
  for (const { name } of cluster.members) cluster.boot(name);
  await cluster.leader();
  await publish(10);
  await receiver.listen();
  await drained('all');

  // Only an immediate repetition is allowed, and it must be identical.
  const messages = receiver.requests.map(({ headers, body }) => `${headers['webhook-id']} ${body}`);
  const distinct = receiver.payloads().filter((_payload, at) => messages[at] !== messages[at - 1]);
  expect(distinct.map(({ sequence, data }) => [sequence, data.comment])).toEqual(
    Array.from({ length: published }, (_none, at) => [at + 1, String(at + 1)]),
  );
  expect(receiver.requests.filter((request) => !isSignedWith(secret, request))).toEqual([]);
  expect(await client.webhooks.get('all')).toMatchObject({ state: 'ok', delivered: published, dropped: 0 });

  // The timeline has been through the same leader change, compaction and restart.
  for (const { name } of cluster.members) {
    const { changes } = await until(`${name} serves`, () =>
      cluster
        .client(name)
        .changes.list({ kinds: ['document'] })
        .catch(() => undefined),
    );
    expect(changes.map(({ reason }) => reason).reverse()).toEqual(distinct.map(({ data }) => data.comment));
  }
});

it('isolates and reports a broken and a hanging receiver, without disclosing their URLs', async () => {
  receiver.respond = (response, request) => {
    if (request.path === '/hook') response.end();
    else if (request.path.startsWith('/gone')) response.writeHead(410).end(request.path);
  };
  await client.webhooks.create('hangs', receiver.url('/hangs/TOKEN'), { events: ['config'] });
  const flags = ['--format', 'text', '--events', 'config'];
  const added = await quorate(cluster, 'webhook', 'add', 'gone', receiver.url('/gone/TOKEN'), ...flags);
  await client.webhooks.create('works', receiver.url(), { events: ['config'] });
  for (const name of ['prod/b', 'prod/c']) await client.config.put(name, 'x');
  await drained('works');
  const status = await until('the status has the alarm', async () => {
    const { output } = await quorate(cluster, 'status');
    return output.includes('alarm: a webhook is failing') && output;
  });
  const test = await quorate(cluster, 'webhook', 'test', 'gone');
  expect([test.code, test.errors]).toEqual([1, expect.stringContaining('HTTP 410')]);
  expect(await client.webhooks.reveal('gone')).toMatchObject({ secret: added.output.trim(), backlog: 2 });
  const metrics = await (await http('/metrics')).text();
  expect(metrics).toContain('quorate_webhook_backlog_events{webhook="hangs"} 2');

  // List the files each time, because a member creates one only when it writes its first block.
  const audit = () =>
    readdirSync(cluster.directory, { recursive: true, encoding: 'utf8' })
      .filter((file) => /audit.*\.jsonl$/.test(file))
      .map((file) => readFileSync(path.join(cluster.directory, file), 'utf8'))
      .join();
  await until('all is audited', () => ['add', 'test', 'reveal'].every((verb) => audit().includes(`webhook ${verb}`)));
  const allKeys = await http('/v3/kv/range', { method: 'POST', body: '{"key":"AA==","range_end":"AA=="}' });
  const { kvs } = (await allKeys.json()) as { kvs: { value?: string }[] };
  const texts = [status, test.errors, metrics, audit(), (await quorate(cluster, 'webhook', 'list')).output];
  texts.push(...kvs.map(({ value = '' }) => atob(value)), ...cluster.started.map((name) => cluster.output(name)));
  expect(texts.filter((text) => /TOKEN|whsec_/.test(text))).toEqual([]);

  await client.webhooks.update('gone', { url: receiver.url(), paused: false });
  await drained('gone');
  expect(receiver.payloads().map(({ type }) => type)).toEqual([
    'config.published',
    'config.published',
    undefined,
    undefined,
  ]);
});

it('sends one test message to a slow receiver, and waits as long as for a delivery', async () => {
  await client.webhooks.create('slow', receiver.url(), { events: ['config'] });
  const impatient = connectWith({ endpoints: cluster.endpoints, timeoutMs: 300 }, { hedgeAfterMs: 50 });
  onTestFinished(() => impatient.close());
  receiver.respond = (response) => setTimeout(() => response.end(), 600);
  expect(await impatient.webhooks.test('slow')).toMatchObject({ status: 200 });
  expect(receiver.requests).toHaveLength(1);
});

it('delivers over HTTPS to a receiver with a private CA, and verifies its host name', async () => {
  const secure = await WebhookReceiver.start(await memberTexts(privateCa, 'receiver'));
  onTestFinished(() => secure.close());
  const { secret } = await client.webhooks.create('secure', secure.url(), { events: ['config'] });
  await client.config.put('prod/d', 'x');
  await drained('secure');
  expect(secure.requests.map((request) => isSignedWith(secret, request))).toEqual([true]);

  await client.webhooks.update('secure', { url: `https://other.localhost:${secure.port}/` });
  expect((await client.webhooks.test('secure')).error).toContain('certificate is for another host');
  expect(secure.requests).toHaveLength(1);
});

it("tunnels HTTPS through the members' proxy, and still verifies the receiver", async () => {
  const secure = await WebhookReceiver.start(
    await certifyMember(privateCa, privateCa.cluster, 'receiver', ['chat.invalid']),
  );
  onTestFinished(() => secure.close());
  await client.webhooks.create('far', `https://chat.invalid:${secure.port}/hook`, { events: ['config'] });
  await client.config.put('prod/far', 'x');
  await drained('far');
  expect(proxy.requests).toEqual([`CONNECT chat.invalid:${secure.port}`]);
  await client.webhooks.update('far', { url: `https://impostor.invalid:${secure.port}/` });
  expect((await client.webhooks.test('far')).error).toContain("receiver's TLS certificate is for another host");
  expect(secure.payloads()).toMatchObject([{ type: 'config.published' }]);
});

it('links a chat message to its proposal in the console', async () => {
  await client.webhooks.create('chat', receiver.url(), { format: 'text', events: ['proposal'] });
  const { id } = await client.config.proposals.propose([{ name: 'prod/sale', put: '1' }], { at: '+1h' });
  const payload = await until('the message arrives', () => receiver.payloads()[0]);
  const [link = ''] = JSON.stringify(payload).match(/http:[^"]+/) ?? [];
  expect(cluster.members.map((member) => `http://${member.client}/proposals/${id}`)).toContain(link);
  expect(await (await fetch(link)).text()).toContain('<title>Quorate</title>');
  await client.config.proposals.withdraw(id);
});

it('keeps the events that a bot rejects with HTTP 200, and then sends them within its rate limit', async () => {
  const cli = (...line: string[]) => quorate(cluster, 'webhook', ...line);
  const file = path.join(cluster.directory, 'bot.secret');
  writeFileSync(file, 'SECright\r\n', { mode: 0o600 });
  receiver.respond = mockBot('dingtalk', 'SECright');
  const misplaced = await cli('add', 'ding', receiver.url(), '--bot-secret-file', file);
  expect(misplaced.errors).toContain('only for the formats dingtalk and feishu');
  await cli('add', 'ding', receiver.url(), '--format', 'dingtalk', '--events', 'config');
  for (let i = 0; i < 20; i++) await client.config.put('prod/ding', String(i));
  await until('the bot has rejected the first event', async () => (await client.webhooks.get('ding')).failure);
  expect(await client.webhooks.get('ding')).toMatchObject({ delivered: 0, backlog: 20, hasBotSecret: false });
  expect(await cli('test', 'ding')).toMatchObject({ code: 1, errors: expect.stringContaining('code 310000') });

  expect((await cli('set', 'ding', '--bot-secret-file', file)).output).toContain('signed with a bot secret');
  // One of the requests was the test.
  await until('the quota of this minute is used', () => receiver.requests.length >= 19);
  expect((await cli('show', 'ding', '--reveal', '--json')).output).not.toContain('SECright');
  expect([receiver.requests.length, (await client.webhooks.get('ding')).failure]).toEqual([19, undefined]);
  expect((await cli('set', 'ding', '--no-bot-secret')).output).not.toContain('bot secret');
  await client.webhooks.update('ding', { botSecret: 'SECright' });
  expect(await client.webhooks.update('ding', { format: 'feishu' })).toMatchObject({ hasBotSecret: false });
});

it("reports an outage that came through Consul's API, and a follower's local alarm", async () => {
  await client.webhooks.create('oncall', receiver.url(), { events: ['service', 'alarm'] });
  const service = { Name: 'shop', Check: { TTL: '1h', Status: 'passing' } };
  await http('/v1/agent/service/register', { method: 'PUT', body: JSON.stringify(service) });
  // Only a follower knows that the service reads the document.
  const [serving = ''] = cluster.others(await cluster.leader());
  await client.config.put('shared/pool', '0', { author: 'ann' });
  await client.config.put('shared/unread', '1');
  const consumer = JSON.stringify({ service: 'default/shop', instance: 'shop' });
  await http(`/api/v1/config/shared/pool?consumer=${encodeURIComponent(consumer)}`, {}, serving);
  await client.webhooks.create('team', receiver.url('/team'), { events: ['service.down'], namespaces: ['default'] });
  for (const result of ['fail', 'pass']) await http(`/v1/agent/check/${result}/service:shop`, { method: 'PUT' });
  await received('service.recovered');
  await drained('team');
  expect(receiver.payloads('/team')).toMatchObject([{ data: { service: 'shop', instances: 1, candidates: [] } }]);
  expect(receiver.payloads().map(({ data }) => data.candidates)).toContainEqual([
    expect.objectContaining({ relation: 'reads', summary: 'Published shared/pool version 1', author: 'ann' }),
  ]);

  const [follower] = cluster.others(await cluster.leader());
  await cluster.injectFaults([brokenRoute]);
  await until('the request fails', async () => (await http('/no-such-page', {}, follower)).status === 500);
  const raised = await until('the alarm arrives', () => receiver.payloads().find(({ data }) => data.kind === 'fault'));
  expect(raised).toMatchObject({ type: 'alarm.raised', data: { member: follower } });
});

it('keeps delivering while the cluster is full, and reports a member that dies', async () => {
  await client.webhooks.create('oncall', receiver.url(), { events: ['alarm'] });
  let isFull = false;
  const bulk = client.bulk({ onRefused: () => (isFull = true) });
  for (let key = 0; !isFull; await bulk.flush())
    for (let i = 0; i < 500; i++) await bulk.put(Buffer.from(`key ${key++}`), Buffer.from('v'));
  await bulk.close();
  await until('the alarm arrives', () => receiver.payloads().some(({ data }) => data.kind === 'nospace'));
  const [victim = ''] = cluster.others(await cluster.leader());
  await cluster.kill(victim);
  await until('the failure arrives', () =>
    receiver.payloads().some(({ data }) => data.kind === 'unreachable' && data.member === victim),
  );
  await drained('oncall');
});
