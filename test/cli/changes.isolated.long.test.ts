/** The timeline through the CLI, the client and the HTTP API. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { connect } from '../../src/client/index.js';
import { WALL } from '../core/machine/driver.js';
import { HttpApi } from '../support/http-api.js';
import { until } from '../support/until.js';
import { Users } from '../support/users.js';
import { Repository } from './repository.js';
import { workplace } from './workplace.js';

const { quorate, address, api } = workplace();
const web = { namespace: 'prod', service: 'web' };

function setUp() {
  vi.setSystemTime(WALL + 60_000);
  onTestFinished(() => void vi.useRealTimers());
  const users = new Users(api().replica);
  const http = new HttpApi(address());
  const publish = (name: string, text: string, comment = '') => {
    const [namespace = '', ...key] = name.split('/');
    const input = { namespace, key: key.join('/'), value: { text }, comment, author: 'ann' };
    return http.call('PUT /documents/{namespace}/{key...}', input);
  };
  const register = (id: string, status: 'UP' | 'DOWN', service = 'web') => {
    const input = { ...web, service, id, address: '127.0.0.1', port: 1, status, shared: false };
    return http.call('PUT /services/{namespace}/{service}/instances/{id}', input);
  };
  return { users, http, publish, register };
}

const summaries = ({ changes }: { changes: readonly { summary: string }[] }) => changes.map(({ summary }) => summary);
const json = async (line: string) => JSON.parse((await quorate(`${line} --json`)).output);

it('lists, filters and pages changes, and shows their diffs', async () => {
  const { http, publish, register } = setUp();
  await publish('prod/a.txt', 'size 1\n');
  await publish('prod/a.txt', 'size 2\n', 'more\nroom\u001b[2J');
  await publish('test/b.txt', 'b\n');
  await quorate('config delete test/b.txt');
  await register('i1', 'UP');
  await quorate('service set prod/web --split 2.0=5% --comment trial');
  const all = [
    'Changed the settings of prod/web: routing.split',
    'Deleted test/b.txt',
    'Published test/b.txt version 1',
    'Published prod/a.txt version 2',
    'Published prod/a.txt version 1',
  ];
  expect(summaries(await json('changes --since 1h'))).toEqual(all);
  expect(summaries(await json('changes --until 1h'))).toEqual([]);
  expect(summaries(await json('changes --namespace prod --kind document,outage'))).toEqual(all.slice(3));
  expect(summaries(await json('changes --document test/b.txt'))).toEqual(all.slice(1, 3));
  expect(await json('changes --service prod/web')).toMatchObject({
    changes: [{ reason: 'trial', author: expect.stringMatching(/./), fields: [{ before: '', after: '2.0=5%' }] }],
  });
  const first = await http.call('GET /change-log', { limit: 3 });
  await publish('prod/later', 'x');
  const second = await http.call('GET /change-log', { limit: 2, pageToken: first.nextPageToken });
  expect([...summaries(first), ...summaries(second), second.nextPageToken]).toEqual([...all, undefined]);

  expect((await quorate('changes')).output).toMatch(/ann +Published prod\/a.txt version 2 +more\\nroom\\/);
  expect((await quorate('changes 2')).output).toMatch(
    /who: ann\n.*\n--- prod\/a.txt version 1\n.*-size 1\n\+size 2\n/s,
  );
  expect((await quorate('changes --namespace test --diff')).output).toMatch(/\(deleted\)\n.*\n-b\n.*\+b\n/s);
  expect(await quorate('changes 99')).toMatchObject({ errors: expect.stringContaining('no entry 99') });
  for (const wrong of ['--kind cause', '--since soon', '1 --since 1h', '--namespace a --service b/c'])
    expect(await quorate(`changes ${wrong}`)).toMatchObject({ code: 2 });
  for (const wrong of [{ kind: 'cause' }, { service: 'web' }, { key: 'a' }, { pageToken: 'x' }, { namespace: 'a/b' }])
    await expect(http.call('GET /change-log', wrong)).rejects.toMatchObject({ status: 400 });
});

it('shows callers only what they may read, and no credentials of a check', async () => {
  const { users, http, publish, register } = setUp();
  await publish('prod/web/app', '1');
  await publish('prod/billing/app', '1');
  await http.call('PUT /policies/{namespace}/{pattern...}', { namespace: 'prod', pattern: 'billing/*' });
  for (const token of ['hunter2', 'hunter3']) {
    const checks = [{ kind: 'http' as const, method: 'POST', headers: { 'X-Token': token }, body: token }];
    await http.call('PUT /services/{namespace}/{service}/settings', { ...web, checks, force: true });
  }
  for (const status of ['UP', 'DOWN'] as const) await register('i1', status, 'billing');
  const everything = await http.call('GET /change-log', {});
  expect(JSON.stringify(everything)).not.toContain('hunter');
  expect(everything.changes[1]?.fields).toMatchObject([{ name: 'checks', after: expect.stringContaining('[hidden]') }]);
  expect((await http.call('GET /degradations', {})).degradations).toHaveLength(1);

  const { name, secret } = users.enable().with('config write prod/web/*', 'service read prod/web');
  const limited = http.as(secret);
  await limited.call('PUT /documents/{namespace}/{key...}', {
    namespace: 'prod',
    key: 'web/app',
    value: { text: '2' },
  });
  const seen = await limited.call('GET /change-log', {});
  expect(JSON.stringify(seen)).not.toContain('billing');
  expect(seen.changes).toMatchObject([
    { kind: 'document', user: name, undoable: true },
    { kind: 'settings', undoable: false },
    { kind: 'settings' },
    { kind: 'document' },
  ]);
  expect((await limited.call('GET /degradations', {})).degradations).toEqual([]);
  await expect(limited.call('GET /change-log/{id}', { id: '2' })).rejects.toMatchObject({ reason: 'CHANGE_NOT_FOUND' });
  await expect(limited.call('GET /change-log', { ...web, service: 'billing' })).rejects.toMatchObject({ status: 403 });
  await expect(http.call('GET /change-log', {})).rejects.toMatchObject({ status: 401 });
});

it('names the documents that a failed service read as possible causes, also after its programs have gone', async () => {
  const { http, publish, register } = setUp();
  for (const id of ['i1', 'i2']) await register(id, 'UP');
  await publish('shared/db.txt', 'good');
  const client = await connect({ endpoints: [address()], consumer: { service: 'prod/web', instance: 'i1' } });
  onTestFinished(() => client.close());
  const watch = client.config.watch({ namespace: 'shared', key: 'db.txt' });
  await watch[Symbol.asyncIterator]().next();
  const consumer = JSON.stringify({ service: 'prod/web', instance: 'i2' });
  await publish('shared/polled.txt', '1');
  await http.send('GET /config/{namespace}/{key...}', { namespace: 'shared', key: 'polled.txt', consumer });
  await publish('prod/web.yaml', 'a: 1');
  await publish('shared/db.txt', 'bad', 'new pool');
  for (const unrelated of ['prod/website.yaml', 'shared/other.txt', 'test/web.yaml']) await publish(unrelated, 'a: 1');
  expect((await json('service health prod/web')).degradation).toBeUndefined();

  await client.close();
  await until('the watch has ended', () => api().replica.subscribers.all.size === 0);
  for (const id of ['i1', 'i2']) await register(id, 'DOWN');
  await publish('shared/db.txt', 'too late');
  const { points, changes, degradation } = await http.call('GET /services/{namespace}/{service}/trend', web);
  expect(points.map(({ usable }) => usable)).toEqual([2, 0, 0]);
  expect(changes.map(({ kind }) => kind).slice(0, 3)).toEqual(['document', 'outage', 'document']);
  expect(degradation).toMatchObject({ usableBefore: 2, usable: 0, instances: 2 });
  expect(degradation?.candidates.map(({ relation, change }) => `${relation}: ${change.summary}`)).toEqual([
    'reads: Published shared/db.txt version 2',
    'name: Published prod/web.yaml version 1',
    'reads: Published shared/polled.txt version 1',
    'reads: Published shared/db.txt version 1',
  ]);
  expect((await http.call('GET /degradations', {})).degradations).toEqual([degradation]);
  const health = await quorate('service health prod/web');
  expect(health).toMatchObject({
    code: 4,
    output: expect.stringMatching(/Possible causes.*\n.*\n.*db.txt version 2 +new pool/),
  });
});

it('shows a push as one change with its commit, and filters by author', async () => {
  const { publish } = setUp();
  new Repository('.').commit({ 'files/a': '1', 'files/b': '1' });
  await quorate('config push origin/files prod');
  await publish('prod/c', '1');
  expect((await quorate('changes --author tester')).output.trim().split('\n').slice(1)).toEqual([
    expect.stringMatching(/One change with 2 entries \(quorate undo \d+ --whole\): +commit \w{12} by Ann: change$/),
    expect.stringContaining('Published prod/b'),
    expect.stringContaining('Published prod/a'),
  ]);
  expect((await quorate('changes --document prod/a')).output).toContain('1 of the 2 entries of one change');
  expect((await quorate('changes 1')).output).toContain('same change: 2  Published prod/b');
});

it('says why an empty list proves nothing', async () => {
  await setUp().register('i1', 'UP');
  await quorate('kv put a 1');
  expect(await quorate('changes --service prod/web')).toEqual({
    code: 0,
    output: 'no changes\n',
    errors: expect.stringMatching(/^note: .*raw keys.*quorate audit.*$/),
  });
  for (const flags of ['--service prod/wbe', '--service prod/wbe --json', '--document prod/a'])
    expect(await quorate(`changes ${flags}`)).toMatchObject({ code: 0, errors: expect.stringContaining('no such') });
});

it('follows new entries in order, without gaps or repeats', async () => {
  const { publish } = setUp();
  for (const name of ['prod/a', 'prod/b']) await publish(name, '1');
  const [lines, stop] = [[] as string[], new AbortController()];
  onTestFinished(() => stop.abort());
  const following = quorate('changes --follow --namespace prod --limit 1 --json', {
    write: (line) => void lines.push(String(line)),
    interrupted: () => stop.signal,
  });
  await until('the newest entry is printed', () => lines.length > 0);
  for (const name of ['prod/c', 'test/x', 'prod/d']) await publish(name, '1');
  await until('the new entries are printed', () => lines.length > 2);
  await publish('prod/e', '1');
  await until('the last entry is printed', () => lines.length > 3);
  stop.abort();
  expect((await following).code).toBe(0);
  expect(lines.map((line) => JSON.parse(line).documents[0].key)).toEqual(['b', 'c', 'd', 'e']);
});

it('notes a freeze in status and doctor', async () => {
  setUp();
  await quorate('config freeze prod --until 1h --reason incident');
  expect(await quorate('status')).toMatchObject({
    code: 0,
    output: expect.stringMatching(/note: prod is frozen .*incident/),
  });
  expect((await json('status')).freezes).toMatchObject([{ namespace: 'prod' }]);
  expect((await json('doctor')).findings).toContainEqual(
    expect.objectContaining({ check: 'freezes', state: 'ok', note: expect.any(String) }),
  );
});
