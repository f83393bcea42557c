/** What the timeline says about groups and administrative changes, and to whom. */
import { execFileSync } from 'node:child_process';
import { expect, it, onTestFinished, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { changeHeader, formatChangeHeader } from '../../../src/base/change-header.js';
import type { Input } from '../../../src/wire/http/routes.js';
import { WALL } from '../../core/machine/driver.js';
import { inEmptyFolder, manifest, startSite, write } from '../../programs/apply/fixture.js';
import type { HttpApi } from '../../support/http-api.js';

type Query = Input<'GET /change-log'>;

const web = { namespace: 'prod', service: 'web' };
const list = async ({ http }: { http: HttpApi }, query: Query = {}) =>
  (await http.call('GET /change-log', query)).changes.reverse();
const summaries = async (...given: Parameters<typeof list>) => (await list(...given)).map(({ summary }) => summary);
const fromNow = async (caller: { http: HttpApi }) => ({ afterId: (await list(caller)).at(-1)?.id });
const stating = (http: HttpApi, id: string) =>
  http.with({ [changeHeader]: formatChangeHeader({ id, subject: 'Raise' }) });

function commit(subject: string): void {
  const settings = ['user.name=Zoë Lin', 'user.email=zoe@example.com', 'commit.gpgsign=false'].flatMap((each) => [
    '-c',
    each,
  ]);
  for (const words of [['init'], ['add', '.'], ['commit', '-m', subject]])
    execFileSync('git', [...settings, ...words], { stdio: 'pipe' });
}

it('names deregistrations, revoked grants and quotas as the causes of an outage, to those who may see them', async () => {
  const site = await startSite();
  const { registry, auth, quotas, changes } = site.client;
  const [reader, stranger] = [site.userWith('service read prod'), site.userWith('service read dev')];
  await auth.addRole('web', ['service register prod/web', 'config read dev']);
  const register = (id: string) => registry.grant({ ...web, id, address: '127.0.0.1', port: 1 });
  const [{ lease }] = await Promise.all([register('own'), register('other')]);
  const later = await fromNow(site);
  await registry.deregister({ ...web, id: 'own' }, { lease });
  await auth.revoke('web', 'service register prod/web');
  await quotas.set({ scope: 'namespace', name: 'prod' }, { instances: 1 });
  await site.quorate('service deregister prod/web/other');
  const causes = [
    'Revoked "service register prod/web" from role web',
    expect.stringMatching(/^Added the quota of namespace .prod/),
    'Deregistered prod/web/other',
  ];
  const all = [...causes, 'prod/web has no usable instance (0 registered)'];
  for (const filter of [{}, { namespace: 'prod' }, web, { author: 'root' }])
    expect(await summaries(site, { ...later, ...filter })).toEqual('author' in filter ? causes : all);
  expect(await summaries(reader)).toEqual(all.slice(1));
  expect(await summaries(stranger)).toEqual([]);
  expect(await summaries(site, { ...later, namespace: 'dev' })).toEqual([]);
  // The member's clock is ahead of the log's.
  vi.setSystemTime(WALL + 60_000);
  onTestFinished(() => void vi.useRealTimers());
  const [worst] = (await changes.degradations()).degradations;
  expect(worst?.candidates.map(({ change }) => change.summary).reverse()).toEqual(causes);
});

it('stores no credential, and has no entry for a rejected or repeated change', async () => {
  const site = await startSite();
  const { auth, webhooks } = site.client;
  const later = await fromNow(site);
  await auth.addUser('ann', { password: 'first password' });
  await auth.setPassword('second password', { user: 'ann' });
  await expect(auth.grantRole('ann', 'missing')).rejects.toThrow();
  const { secret } = await webhooks.create('chat', `http://${site.endpoint}/hunter2`);
  await webhooks.update('chat', { paused: false });
  expect(await summaries(site, later)).toEqual(['Added user ann', 'Changed user ann: password', 'Added webhook chat']);
  const { changeLog, auth: table } = site.replica.machine;
  for (const credential of ['hunter2', secret, present(table.users.get('ann')?.password, 'a password').hash])
    expect(JSON.stringify([...changeLog.before()])).not.toContain(credential);
});

it.each([
  ['apply shop --yes', manifest('services: {prod/web: {minDrain: 1s}}'), 3],
  ['config push shop/documents --yes', {}, 2],
])('shows "%s" as one change, and its subject only to those who may read all of it', async (line, files, size) => {
  inEmptyFolder();
  const site = await startSite();
  write({ ...files, 'documents/prod/web/a.txt': '1', 'documents/prod/merger/b.txt': '1' });
  commit('Prepare the merger & 100% more\n\nDetails');
  const { code, errors } = await site.quorate(line);
  expect(code, errors).toBe(0);
  await site.config.put('prod/merger/c.txt', '1');
  const entries = await list(site, { author: 'Zoë Lin' });
  const group = entries[0]?.group;
  const shared = {
    group,
    groupSize: size,
    subject: 'Prepare the merger & 100% more',
    commit: expect.stringMatching(/^\w{40}$/),
  };
  expect(entries).toMatchObject(Array(size).fill(shared));
  expect(await list(site, { group })).toEqual(entries);
  const seen = await list(site.userWith('config read prod/web/*'));
  expect(seen).toMatchObject([{ groupSize: 1, subject: '' }]);
  expect(JSON.stringify(seen)).not.toContain('merger');
});

it('keeps a change together through its approval and its promotion, and other users out of it', async () => {
  const site = await startSite();
  const other = site.userWith('config approve prod', 'config write prod');
  const [namespace, value] = ['prod', { text: '1' }];
  const http = stating(site.http, 'run');
  const { id } = await http.call('POST /proposals', { namespace, changes: [{ key: 'a', value }], approvals: 1 });
  await http.call('POST /releases/{namespace}', { namespace, changes: [{ key: 'b', value }] });
  await other.config.proposals.approve(id);
  for (const release of await site.openReleases()) await other.config.releases.promote(release);
  await stating(other.http, 'run').call('PUT /documents/{namespace}/{key...}', { namespace, key: 'c', value });
  expect(await list(site, { namespace })).toMatchObject(
    [4, 4, 4, 4, 1].map((groupSize) => ({ groupSize, subject: 'Raise' })),
  );
});

it("records the header's commit on every kind of entry", async () => {
  const site = await startSite();
  const [namespace, value, commit] = ['prod', { text: '1' }, '1a2b3c4d'];
  const since = await fromNow(site);
  const http = site.http.with({ [changeHeader]: formatChangeHeader({ commit }) });
  await http.call('PUT /documents/{namespace}/{key...}', { namespace, key: 'a', value });
  await http.call('POST /releases/{namespace}', { namespace, changes: [{ key: 'b', value }] });
  for (const release of await site.openReleases()) await site.config.releases.promote(release);
  await http.call('PUT /services/{namespace}/{service}/settings', { ...web, minDrainMs: 1_000 });
  await http.call('POST /change-log/{id}/undo', { id: String((await fromNow(site)).afterId) });
  await http.call('PUT /freezes/{namespace}', { namespace, reason: 'sale', until: '+1h' });
  const entries = (await list(site, since)).filter(({ action }) => action !== 'promoted');
  expect(entries.map((each) => `${each.kind} ${each.commit}`)).toEqual(
    ['document', 'release', 'document', 'settings', 'settings', 'freeze'].map((kind) => `${kind} ${commit}`),
  );
});

it("names a dependent's layer to those who may read it, and marks the dependent undone with it", async () => {
  const site = await startSite();
  const { config } = site;
  await config.put('hidden/base.json', '{"n":1}');
  await config.put('prod/app.json', '{}', { layers: ['hidden/base.json'] });
  await config.put('hidden/base.json', '{"n":2}');
  await config.rollback('hidden/base.json', 1);
  const entries = await list(site, { namespace: 'prod' });
  expect(entries).toMatchObject([
    { layer: '', groupSize: 1, undoneBy: 0 },
    { layer: 'hidden/base.json', groupSize: 2, undoneBy: entries[2]?.id },
    { layer: 'hidden/base.json', undoneBy: 0 },
  ]);
  const seen = await list(site.userWith('config read prod'));
  expect(seen.map(({ groupSize }) => groupSize)).toEqual([1, 1, 1]);
  expect(JSON.stringify(seen)).not.toContain('hidden');
});

it.each(['document', 'policy'])('marks an undone %s entry until its undo is undone', async (kind) => {
  const site = await startSite();
  const marks = async () => (await list(site, { kind })).map(({ undoneBy }) => undoneBy > 0);
  await (kind === 'document' ? site.config : site.config.schemas).put('prod/a', '{}');
  for (const expected of [
    [true, false],
    [false, true, false],
    [true, false, true, false],
  ]) {
    await site.client.changes.undo((await fromNow(site)).afterId ?? 0);
    expect(await marks()).toEqual(expected);
  }
});

it('searches the words that the caller may read, and no others', async () => {
  const site = await startSite();
  const { config } = site;
  await config.put('hidden/base.json', '{"n":1}');
  await config.put('prod/app.json', '{}', { layers: ['hidden/base.json'], author: 'Zoë', comment: 'Pool (a+b)' });
  await config.put('hidden/base.json', '{"n":2}');
  const checks = [{ kind: 'http', path: '/readyz', headers: { authorization: 'hunter2' } } as const];
  await site.client.registry.putService('prod', 'web', { checks });
  const reader = site.userWith('config read prod', 'service read prod');
  const found = (search: string) => summaries(reader, { search });
  for (const search of ['ZOË', ' (a+b)  pool ', 'app.json zo', '"pool zoë"', '“pool”, app.json.'])
    expect(await found(search), search).toEqual(['Published prod/app.json version 1']);
  expect(await found('readyz')).toEqual(['Changed the settings of prod/web: checks']);
  for (const search of ['zoë readyz', '.*', 'hunter2', 'base.json']) expect(await found(search), search).toEqual([]);
  expect(await list(site, { namespace: 'prod', search: 'base.json' })).toHaveLength(1);
  expect(await found(' ')).toHaveLength(3);
  await expect(found('a'.repeat(513))).rejects.toMatchObject({ status: 400 });
});

it('says what it does not cover, and that a service is unknown', async () => {
  const site = await startSite();
  await site.client.registry.putService('prod', 'web', {});
  const ask = (service: string, { http } = site.userWith('service read prod')) =>
    http.call('GET /change-log', { ...web, service, kind: 'outage' });
  expect(await ask('web')).toMatchObject({
    unknownService: false,
    notCovered: expect.arrayContaining([expect.stringMatching(/^raw keys/)]),
  });
  expect(await ask('wbe')).toMatchObject({ unknownService: true, changes: [] });
  for (const service of ['web', 'wbe'])
    await expect(ask(service, site.userWith('service read dev'))).rejects.toMatchObject({ status: 403 });
});
