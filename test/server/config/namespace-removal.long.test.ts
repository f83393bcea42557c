import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { Key, Revision } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { withNewKey } from '../../../src/server/secrets/key-file.js';
import { Keyring } from '../../../src/server/secrets/keyring.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';
import { document, putService } from '../../core/machine/builders.js';
import { begin } from '../../core/machine/release-builders.js';
import { failure, inEmptyFolder, manifest, startSite, write } from '../../programs/apply/fixture.js';
import { secret } from '../secrets/fixture.js';

let site: Awaited<ReturnType<typeof startSite>>;

beforeEach(async () => {
  inEmptyFolder();
  site = await startSite();
});

const remove = 'config namespace pr-1 --remove';
const storedKeys = () =>
  site.replica.machine
    .keysAt({ key: '/quorate/' as Key, end: '/quorate0' as Key, revision: 0 as Revision, limit: 100_000 })
    .keys.filter((key) => !/(master-key|removed-versions)$/.test(key));
const services = async () => (await site.http.call('GET /services', {})).services.map(({ namespace }) => namespace);
const timeline = async () => (await site.http.call('GET /change-log', { namespace: 'pr-1' })).changes;

/** Runs `other` just before the first command with these fields reaches the log. */
function overtake(fields: object, other: () => Promise<unknown>): void {
  const submit = site.replica.submit.bind(site.replica);
  const spy = vi.spyOn(site.replica, 'submit').mockImplementation((...submitted) => {
    if (!isDeepStrictEqual({ ...submitted[0], ...fields }, submitted[0])) return submit(...submitted);
    spy.mockRestore();
    void other().then(() => submit(...submitted));
    return { cancel() {} };
  });
}

/** A directory gets a record only if it is applied from a checkout. */
function commit(): void {
  const identity = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com'];
  for (const words of ['init -q', 'add .', 'commit -q --allow-empty -m change'])
    execFileSync('git', [...identity, ...words.split(' ')], { stdio: 'pipe' });
}

async function applyPreview(): Promise<void> {
  write({
    ...manifest(
      'namespaces: {pr-1: {checkSyntax: true}}',
      'services: {pr-1/web: {minUsable: 1}}',
      'schemas: {pr-1/a.json: {file: s.json}}',
      'policies: {pr-1/x*: {bake: 1m}}',
      'quotas: {namespace pr-1: {documents: 50}}',
    ),
    'documents/pr-1/a.json': '{"n": 1}',
    's.json': '{}',
  });
  commit();
  await site.converge();
  await site.config.put('pr-1/password', 'hunter2', secret);
  await site.config.put('pr-1/top.json', {}, { layers: ['pr-1/a.json'] });
  await site.config.proposals.propose([{ name: 'pr-1/password', put: 'next' }], { at: '+1h' });
}

describe('removing a namespace', () => {
  it('previews, asks, and leaves nothing of it, but everything of the others', async () => {
    await site.config.put('pr-10/a', '1', secret);
    await site.quorate('service set pr-10/web --min-usable 1');
    const before = storedKeys();
    await applyPreview();
    const contents =
      'namespace pr-1 with 3 published documents, 3 versions, the settings of 1 service, 1 schema, ' +
      '1 release policy, 1 open proposal, 1 quota, the record of directory shop';
    expect((await site.unchanged(`${remove} --dry-run`)).output).toBe(`would remove ${contents}\n`);
    expect(await site.unchanged(remove)).toMatchObject(failure(2, `${contents}: confirm with --yes`));
    expect(await site.unchanged(`${remove} --yes`, site.as('config write pr-1'))).toMatchObject(failure(6, 'admin'));
    expect(await services()).toEqual(['pr-1', 'pr-10']);

    const terminal = Object.assign(new FakeTerminal(), { interactive: true, typed: ['y'] });
    const subject = `${contents}, the grants inside it`;
    expect((await site.quorate(remove, {}, terminal)).output).toBe(
      `removed ${subject}\n  role user1 loses "config write pr-1/*"\n`,
    );
    expect(terminal.questions).toEqual([expect.stringContaining(`Permanently remove ${subject}?`)]);
    expect(storedKeys()).toEqual(before);
    expect(await services()).toEqual(['pr-10']);
    expect(await site.client.quotas.list()).toEqual([]);
    expect(await site.audited.summaries()).toContainEqual(
      expect.stringMatching(/^root: config namespace pr-1.*removed/),
    );
    expect((await site.unchanged(`${remove} --yes`)).output).toBe('nothing is stored for namespace pr-1\n');
    await site.converge();
  });

  it('leaves nothing after `apply --prune` and a purge either', async () => {
    await applyPreview();
    await site.config.delete('pr-1/top.json');
    write({ ...manifest(), documents: null });
    commit();
    await site.converge('--prune --max-deletions 10');
    await site.config.purge('pr-1');
    await site.config.removeNamespace('pr-1');
    expect(storedKeys()).toEqual([]);
  });

  it('keeps the record of a directory that also manages something else', async () => {
    write({ ...manifest(), 'documents/pr-1/a': '1', 'documents/prod/a': '1' });
    commit();
    await site.converge();
    expect(await site.config.removeNamespace('pr-1')).toMatchObject({ directories: [] });
    expect(storedKeys()).toContain('/quorate/directory/shop');
  });

  it('is one change on the timeline, and ends the undo of the earlier ones, also if the name comes back', async () => {
    await applyPreview();
    const earlier = await timeline();
    await site.config.removeNamespace('pr-1');
    const all = await timeline();
    expect(all[0]).toMatchObject({ kind: 'namespace', summary: 'Removed the namespace pr-1', user: 'root' });
    expect(new Set(all.slice(0, -earlier.length).map(({ group }) => group)).size).toBe(1);
    for (const comeBack of [async () => {}, applyPreview]) {
      await comeBack();
      for (const { id } of all)
        expect((await site.unchanged(`undo ${id} --yes --force`)).errors).toMatch(/has been removed|only a backup/);
    }
    expect((await site.quorate('config rollback pr-1 --at -1h --dry-run')).errors).not.toMatch(/internal/i);
  });

  it.each<[string, () => Promise<unknown>]>([
    [
      'has instances',
      () =>
        site.client.registry.register({ namespace: 'pr-1', service: 'web', id: 'a', address: '127.0.0.1', port: 1 }),
    ],
    ['are followed by', () => site.config.view({ namespace: 'pr-1', key: 'not-there' }).ready()],
    ['are followed by', () => site.client.registry.view('pr-1', 'gone').ready()],
    ['layers of prod/b.json', () => site.config.put('prod/b.json', {}, { layers: ['pr-1/a.json'] })],
    ['is open', async () => site.replica.apply({ ...begin({}), changes: [document('pr-1/a.json', '{}')] })],
    ['frozen', () => site.quorate('config freeze pr-1 --until +1h --reason test')],
  ])('is rejected with "%s", and changes nothing', async (reason, use) => {
    await site.config.put('pr-1/a.json', { n: 1 });
    await use();
    for (const option of ['--dry-run', '--yes'])
      expect(await site.unchanged(`${remove} ${option}`)).toMatchObject(failure(4, reason));
  });

  it.each(['--dry-run', '--yes', '--remove --approvals 1'])('rejects %s', async (options) => {
    expect((await site.unchanged(`config namespace pr-1 ${options}`)).code).toBe(2);
  });

  it('takes bounded steps, and removes layers after their dependents', async () => {
    const count = limits.purgedDocumentsPerCall + 100;
    await site.config.put('pr-1/0.json', { n: 1 });
    await site.config.put('pr-1/z.json', {}, { layers: ['pr-1/0.json'] });
    for (let at = 0; at < count; at += 100)
      await site.config.publish(Array.from({ length: 100 }, (_, i) => ({ name: `pr-1/d${at + i}`, put: '1' })));
    for (let at = 0; at < 1_100; at++)
      site.replica.apply({ ...putService({}), namespace: 'pr-1', service: `s${at}` } as never);
    const sizes: number[] = [];
    const publish = site.replica.hub.publish.bind(site.replica.hub);
    vi.spyOn(site.replica.hub, 'publish').mockImplementation((revisions, ...rest) => {
      sizes.push(...revisions.map(({ changes }) => changes.length));
      publish(revisions, ...rest);
    });
    expect(await site.config.removeNamespace('pr-1')).toMatchObject({ documents: count + 2, services: 1_100 });
    expect(storedKeys()).toEqual([]);
    expect(Math.max(...sizes)).toBeLessThan(limits.purgedVersionsPerCommand + 10);
  });
});

describe('the secrets of a namespace that comes back', () => {
  /** Reads through a member that has no data key in its cache. */
  const readAnew = async () => (await site.rootAt(await site.serve()).config.get('pr-1/password'))?.text();

  it('use its new data key, and older revisions the removed one until then', async () => {
    await site.config.put('pr-1/password', 'old', secret);
    const old = site.replica.machine.config('pr-1', 'password');
    await site.config.removeNamespace('pr-1');
    const openOld = () => String(old && new Keyring(site.replica, site.keyFile).open(old));
    expect(openOld()).toBe('old');
    await site.config.put('pr-1/password', 'new', secret);
    expect(await readAnew()).toBe('new');
    expect(openOld).toThrow();
  });

  it.each([false, true])('are encrypted again if the removal overtakes them (new key: %s)', async (hasNewKey) => {
    await site.config.put('pr-1/password', 'old', secret);
    overtake({ kind: 'configPublish' }, async () => {
      await site.config.removeNamespace('pr-1');
      if (hasNewKey) await site.config.put('pr-1/other', 'x', secret);
    });
    await site.config.put('pr-1/password', 'new', secret);
    expect(await readAnew()).toBe('new');
  });

  it('survive a change of the master key that the removal overtakes', async () => {
    await site.config.put('pr-1/password', 'old', secret);
    writeFileSync(site.keyFile, withNewKey(readFileSync(site.keyFile, 'utf8'), 'k2'));
    overtake({ action: 'rewrap' }, async () => {
      await site.config.removeNamespace('pr-1');
      await site.config.put('pr-1/password', 'new', secret);
    });
    await site.client.secrets.use('k2');
    expect(await readAnew()).toBe('new');
  });
});
