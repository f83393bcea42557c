import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { looksEncrypted } from '../../../src/core/model/secret.js';
import { nextDataKey } from '../../../src/server/config/encrypt.js';
import { withNewKey } from '../../../src/server/secrets/key-file.js';
import { Keyring } from '../../../src/server/secrets/keyring.js';
import { until } from '../../support/until.js';
import { password, secret, startMember } from './fixture.js';

const name = { namespace: 'prod', key: 'db/password' };
const withheld = { secret: true, withheld: true, sha256: '', value: Buffer.alloc(0) };

describe('a secret', () => {
  it('is decrypted only for callers with the secrets permission, on every read path', async () => {
    const { userWith, audited } = await startMember();
    const writer = userWith('config write prod');
    const reader = userWith('config read prod', 'config secrets prod/db/*');
    await writer.config.publish([password, 'prod/other'].map((name) => ({ name, put: 'hunter2', ...secret })));
    const reads = async ({ config }: typeof reader) => [
      await config.get(password),
      ...(await config.history(password)),
      ...(await config.listPage('prod')).documents,
    ];
    const open = { secret: true, value: Buffer.from('hunter2'), sha256: expect.stringMatching(/^[0-9a-f]{64}$/) };
    expect(await reads(reader)).toMatchObject([open, open, open, withheld]);
    expect(await reads(writer)).toMatchObject([withheld, withheld, withheld, withheld]);
    const given = (await audited.summaries()).filter((line) => line.includes(': config secrets'));
    expect(given).toEqual(Array(3).fill(`${reader.name}: config secrets ${password} ok`));

    const json = 'GET /documents/{namespace}/{key...}';
    const empty = { secret: true, withheld: true, value: { text: '' } };
    expect(await reader.http.call(json, name)).toMatchObject(empty);
    expect(await writer.http.call(json, { ...name, reveal: true })).toMatchObject(empty);
    expect((await reader.http.call(json, { ...name, reveal: true })).value).toEqual({ text: 'hunter2' });
    const plain = await reader.http.send('GET /config/{namespace}/{key...}', name);
    expect([await plain.text(), plain.headers.get('cache-control')]).toEqual(['hunter2', 'no-store']);
    expect((await writer.http.send('GET /config/{namespace}/{key...}', name)).status).toBe(403);
    for (const line of [`get ${password}`, `edit ${password}`, 'env prod'])
      expect(await writer.command(`config ${line}`)).toMatchObject({ code: 6, output: '' });
  });

  it("reaches watches of the same documents according to each caller's current permissions", async () => {
    const { config, userWith, users } = await startMember();
    const [ann, bob] = [userWith('config read prod', 'config secrets prod'), userWith('config read prod')];
    const views = [ann, bob].map((user) => user.config.view({ namespace: 'prod' }));
    await Promise.all(views.map((view) => view.ready()));
    const have = (...expected: string[]) =>
      vi.waitFor(
        () =>
          expect(views.map((view) => view.current.get(name.key)).map((d) => `${d?.version}:${d?.value}`)).toEqual(
            expected,
          ),
        { timeout: 60_000, interval: 5 },
      );
    await config.put(password, 'one', secret);
    await have('1:one', '1:');
    users.grant(bob.name, 'config secrets prod');
    await have('1:one', '1:one');
    users.revoke(ann.name, 'config secrets prod');
    await config.put(password, 'two');
    await have('2:', '2:two');
  });

  it('stays encrypted on every write path until it is deleted', async () => {
    const { config, http, command, replica } = await startMember();
    await config.put(password, 'open');
    await http.call('PUT /documents/{namespace}/{key...}', { ...name, value: { text: 'http' }, ...secret });
    await config.put(password, 'put');
    await command(`config put ${password} --secret`, 'typed');
    await config.put(password, 'bulk');
    await config.rollback(password, 1);
    await config.rollback(password, 2);
    const sealed = (await config.history(password)).filter((version) => version.secret).reverse();
    expect(sealed.map((version) => version.text())).toEqual(['http', 'put', 'typed', 'bulk', 'open', 'http']);
    expect(sealed.at(-1)?.sha256).toBe(sealed[0]?.sha256);
    const stored = replica.machine.config(name.namespace, name.key)?.value ?? Buffer.alloc(0);
    expect(looksEncrypted(stored)).toBe(true);
    await expect(config.put(password, stored)).rejects.toThrow('is already encrypted');
    await config.delete(password);
    await config.put(password, 'open again');
    expect(await config.get(password)).not.toHaveProperty('secret');
  });

  it('stays encrypted when a lagging member does not know that it is a secret', async () => {
    const { config, replica } = await startMember();
    await config.put(password, 'one', secret);
    vi.spyOn(replica.machine.secrets, 'areUsedIn').mockReturnValueOnce(false);
    await config.put(password, 'two');
    expect(await config.get(password)).toMatchObject({ version: 2, secret: true, value: Buffer.from('two') });
  });

  it('may be empty, or as large as any document', async () => {
    const { config } = await startMember();
    for (const value of ['', 'x'.repeat(1 << 20)]) {
      await config.rollback(password, (await config.put(password, value, secret)).version);
      expect((await config.get(password))?.text() === value).toBe(true);
    }
  });

  it('is omitted from lists, diffs, pulled directories and exports', async () => {
    const { config, command, directory } = await startMember();
    await config.put(password, 'hunter2', secret);
    await config.put('prod/a', '1');
    for (const line of [
      'config list prod --values',
      `config history ${password} --values`,
      `config diff ${password}`,
      'export',
    ]) {
      expect((await command(line)).output).toContain('(secret)');
      expect(await command(`${line} --json`)).toMatchObject({
        code: 0,
        output: expect.not.stringContaining('hunter2'),
      });
    }
    const folder = path.join(directory, 'pulled');
    const leftOut = { code: 0, errors: expect.stringContaining('is a secret') };
    expect(await command(`config pull ${folder} prod`)).toMatchObject(leftOut);
    expect(readdirSync(folder)).not.toContain('db');
    expect(await command(`config push ${folder} --delete --yes`)).toMatchObject(leftOut);
    expect(await command('import -', (await command('export')).output)).toMatchObject(leftOut);
    expect(await config.get(password)).toMatchObject({ version: 1 });
  });
});

describe('master keys', () => {
  it('must be selected before a secret can be written', async () => {
    const { client, config, replica } = await startMember({ inUse: false });
    await expect(config.put(password, 'x', secret)).rejects.toMatchObject({ reason: 'NO_MASTER_KEY' });
    await expect(client.secrets.use('k2')).rejects.toThrow('n1 does not have it');
    expect(replica.submitted).toEqual([]);
  });

  it('rotate across more namespaces than fit in one command, after which the old key can be removed', async () => {
    const { client, config, keyFile, replica, serve, rootAt } = await startMember();
    const names = Array.from({ length: limits.keysPerRewrap + 1 }, (_, i) => `n${i}/a`);
    await Promise.all(names.map((each) => config.put(each, each, secret)));
    const late = nextDataKey({ machine: replica.machine, keyring: new Keyring(replica, keyFile) }, 'late');
    const k2 = withNewKey('', 'k2');
    writeFileSync(keyFile, readFileSync(keyFile) + k2);
    expect((await client.secrets.use('k2')).keys).toMatchObject([
      { name: 'k1', inUse: false, dataKeys: 0 },
      { name: 'k2', inUse: true, dataKeys: names.length },
    ]);
    expect(replica.apply(late).result).toMatchObject({ reason: 'CHANGE_IN_PROGRESS' });
    writeFileSync(keyFile, k2);
    const restarted = rootAt(await serve()).config;
    expect(await Promise.all(names.map(async (each) => (await restarted.get(each))?.text()))).toEqual(names);
  });

  it('wrap a single initial data key even if members race, and further ones on request', async () => {
    const { client, config, keyFile, replica, serve, rootAt } = await startMember();
    const rival = nextDataKey({ machine: replica.machine, keyring: new Keyring(replica, keyFile) }, 'prod');
    await config.put(password, 'same', secret);
    replica.apply(rival);
    expect(await client.secrets.rotate('prod')).toBe(2);
    await config.put(password, 'same');
    const versions = await rootAt(await serve()).config.history(password);
    expect(versions.map((version) => version.text())).toEqual(['same', 'same']);
    expect(versions[0]?.sha256).not.toBe(versions[1]?.sha256);
  });

  it('that a member lacks make the client fail over to another member', async () => {
    const { config, keyFile, endpoint, serve, rootAt } = await startMember();
    await config.put(password, 'one', secret);
    const without = await serve(`${keyFile}.none`);
    const asked = rootAt(without).http.call('GET /documents/{namespace}/{key...}', { ...name, reveal: true });
    await expect(asked).rejects.toMatchObject({ status: 503, reason: 'MASTER_KEY_MISSING' });
    expect((await rootAt(`${without},${endpoint}`).config.get(password))?.text()).toBe('one');
  });

  it('that are lost do not block new secrets', async () => {
    const member = await startMember();
    await member.config.put(password, 'one', secret);
    writeFileSync(member.keyFile, withNewKey('', 'k2'));
    const { command, config } = member.rootAt(await member.serve());
    expect(await command('secrets use k2')).toMatchObject({
      code: 1,
      output: expect.stringMatching(/k1 .* n1 +still needed/),
    });
    await command('secrets rotate prod');
    await config.put(password, 'two');
    expect((await config.get(password))?.text()).toBe('two');
  });
});

it('a redacted version loses its value and hash, without notifying watches', async () => {
  const { config, command } = await startMember();
  const { revision } = await config.put(password, 'oops', { comment: 'first' });
  await expect(config.redact(password, 1)).rejects.toMatchObject({ reason: 'VERSION_IN_FORCE' });
  await expect(config.redact(password, 9)).rejects.toMatchObject({ reason: 'VERSION_NOT_FOUND' });
  await config.put(password, 'new', secret);
  const view = config.view({ namespace: 'prod' });
  await view.ready();
  expect(await config.redact(password, 1)).toEqual(await config.redact(password, 1));
  expect(await config.history(password)).toMatchObject([
    { version: 2 },
    { version: 1, forgotten: true, value: Buffer.alloc(0), sha256: '', revision, comment: 'first' },
  ]);
  await expect(config.rollback(password, 1)).rejects.toMatchObject({ reason: 'VERSION_NOT_FOUND' });
  expect((await command(`config get ${password} --version 1`)).code).toBe(3);
  await config.put('prod/later', '');
  await until('the watch has gone on', () => view.current.get('later'));
  expect(view.current.get(name.key)?.text()).toBe('new');
});
