/** Comparing namespaces, and copying documents between them. */
import { describe, expect, it, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import type { Comparison } from '../../../src/client/index.js';
import { document, publish } from '../../core/machine/builders.js';
import { secret, startMember } from '../secrets/fixture.js';
import { outcomeText } from './config-member.js';

const states = ({ documents }: Comparison) =>
  documents.map(({ key, state, differences }) => [key, state, ...differences].join(' '));
const json = { contentType: 'application/json' };

describe('a comparison', () => {
  it('lists what differs in value or type, and what only one side has', async () => {
    const { config, http } = await startMember();
    const values = { same: ['1', '1'], text: ['1', '2'], bytes: [Buffer.of(0, 255), Buffer.of(0, 254)] };
    for (const [key, [from = '', to = '']] of Object.entries(values))
      await config.publish([
        { name: `staging/${key}`, put: from },
        { name: `prod/${key}`, put: to },
      ]);
    await config.put('staging/type', '1', json);
    for (const name of ['prod/type', 'staging/new', 'prod/old', 'prod/new', 'prod2/other']) await config.put(name, '1');
    await config.delete('prod/new');
    const { id } = await config.release('staging/text', '2', { manual: true });
    const comparison = await config.compare('staging', 'prod');
    expect(states(comparison)).toEqual([
      'bytes DIFFERENT value',
      'new ONLY_IN_SOURCE',
      'old ONLY_IN_TARGET',
      'text DIFFERENT value',
      'type DIFFERENT type',
    ]);
    expect(comparison).toMatchObject({ identical: 1, restricted: false });
    expect(comparison.documents[3]?.source).toMatchObject({ version: 1, openRelease: id });
    expect(await http.call('GET /compare/{source}/{target}', { source: 'staging', target: 'prod' })).toEqual(
      comparison,
    );
    expect(states(await config.compare('staging', 'prod', { patterns: ['t*', 'ol'] }))).toHaveLength(2);
  });

  it('pages through thousands of documents at one revision', async () => {
    const { config, http, replica } = await startMember();
    for (let batch = 0; batch < 20; batch++) {
      const keys = Array.from({ length: 60 }, (_, at) => `k${batch}/${at}`);
      replica.apply(publish(keys.flatMap((key) => [document(`a/${key}`, '1'), document(`b/${key}`, `${batch % 19}`)])));
    }
    const whole = await config.compare('a', 'b');
    expect([whole.documents.length, whole.identical]).toEqual([1_140, 60]);
    const asked = { source: 'a', target: 'b', prefix: 'k0/', limit: 59 };
    const first = await http.call('GET /compare/{source}/{target}', asked);
    await config.put('b/k0/9', '1');
    const second = await http.call('GET /compare/{source}/{target}', { ...asked, pageToken: first.nextPageToken });
    expect(second).toMatchObject({ revision: first.revision, documents: [{ key: 'k0/9' }] });
    await expect(
      http.call('GET /compare/{source}/{target}', { ...asked, target: 'c', pageToken: first.nextPageToken }),
    ).rejects.toMatchObject({ reason: 'INVALID_PAGE_TOKEN' });
  });

  it('covers only the keys that the caller may read on both sides', async () => {
    const { config, userWith } = await startMember();
    for (const key of ['db', 'web/a', 'web/hidden', 'x']) await config.put(`staging/${key}`, '1');
    for (const key of ['db', 'web/b']) await config.put(`prod/${key}`, '2');
    const user = userWith(
      'config read staging/web/*',
      'config read prod/web/a',
      'config write prod/web/b',
      'config read prod/db',
    );
    expect(await user.config.compare('staging', 'prod')).toMatchObject({
      restricted: true,
      identical: 0,
      documents: [
        { key: 'web/a', obstacle: 'requires the permission "config write prod/web/a"' },
        { key: 'web/b', obstacle: undefined },
      ],
    });
  });

  it('tells nothing about a secret, not even equality, without permission for each side', async () => {
    const { config, userWith } = await startMember();
    const pairs = { equal: 'x', other: 'y', longer: 'x'.repeat(999) };
    for (const [key, value] of Object.entries(pairs)) {
      await config.put(`staging/${key}`, value, secret);
      await config.put(`prod/${key}`, 'x', secret);
      await config.put(`guess/${key}`, 'x');
    }
    expect(states(await config.compare('staging', 'prod'))).toEqual([
      'longer DIFFERENT value',
      'other DIFFERENT value',
    ]);
    const user = userWith('config write *', 'config secrets prod');
    for (const [source, target] of [
      ['staging', 'prod'],
      ['prod', 'staging'],
      ['guess', 'staging'],
      ['staging', 'guess'],
    ] as const) {
      const { documents } = await user.config.compare(source, target);
      const rest = documents.map((each) => JSON.stringify(each).replaceAll(each.key, ''));
      expect(rest).toEqual([rest[0], rest[0], rest[0]]);
      expect(documents[0]).toMatchObject({ state: 'UNKNOWN', upToDate: false });
    }
  });

  it('survives a secret that this member cannot decrypt', async () => {
    const { config, serve, rootAt, keyFile } = await startMember();
    for (const name of ['staging/a', 'prod/a']) await config.put(name, 'x', secret);
    const keyless = rootAt(await serve(`${keyFile}.missing`));
    expect(states(await keyless.config.compare('staging', 'prod'))).toEqual(['a UNKNOWN']);
  });
});

describe('a copy', () => {
  it('is one publication with the exact bytes and types, and is audited with its origin', async () => {
    const { config, audited } = await startMember();
    const bytes = Buffer.of(0xff, 0xfe, 0, 13, 10);
    await config.put('staging/a', bytes);
    await config.put('staging/b', '1', json);
    await config.put('prod/a', '{}', json);
    await config.put('prod/old', '1');
    const { revision, versions } = await config.copy('staging', 'prod', ['a', 'b', { key: 'old', delete: true }]);
    expect(versions).toEqual([2, 1, 2]);
    expect(await config.get('prod/a')).toMatchObject({ revision, contentType: '', comment: 'copied from staging' });
    expect(await config.compare('staging', 'prod')).toMatchObject({ documents: [], identical: 2 });
    expect(await audited.summaries()).toEqual(
      expect.arrayContaining([
        'root: config put prod/a copied from staging/a version 1 ok',
        'root: config delete prod/old copied from staging/old, which does not exist ok',
      ]),
    );
  });

  it('needs permission for a secret, and encrypts it for the target', async () => {
    const { config, userWith, replica } = await startMember();
    await config.put('staging/a', 'hunter2', secret);
    const writer = userWith('config read staging', 'config write prod');
    for (const dryRun of [true, false])
      expect(await outcomeText(writer.config.copy('staging', 'prod', ['a'], { dryRun }))).toMatch(
        /^PERMISSION_DENIED.*config secrets staging\/a/,
      );
    const trusted = userWith('config secrets staging', 'config write prod');
    const before = replica.machine.revision;
    await trusted.config.copy('staging', 'prod', ['a'], { dryRun: true });
    expect(replica.machine.revision).toBe(before);
    await trusted.config.copy('staging', 'prod', ['a']);
    expect(await trusted.config.get('prod/a')).toMatchObject({ secret: true, withheld: true });
    expect((await config.get('prod/a'))?.text()).toBe('hunter2');
    expect(Buffer.from(replica.machine.config('prod', 'a')?.value ?? []).includes('hunter2')).toBe(false);

    await config.put('test/a', 'plain');
    await config.copy('test', 'prod', ['a']);
    expect(await config.get('prod/a')).toMatchObject({ secret: true, version: 2 });
    expect((await config.compare('test', 'prod')).documents).toMatchObject([
      { differences: ['secret'], upToDate: true },
    ]);
  });

  it.each([
    ['a publication', {}],
    ['a release', { rollout: { manual: true } }],
    ['a proposal', { proposal: {} }],
  ])('as %s fails if either side has changed, even while it is in flight', async (_, options) => {
    const { config, replica } = await startMember();
    for (const name of ['staging/a', 'staging/b', 'prod/a']) await config.put(name, name);
    const copy = (sourceVersion: number, targetVersion: number) =>
      outcomeText(config.copy('staging', 'prod', ['b', { key: 'a', sourceVersion, targetVersion }], options));
    expect(await copy(2, 1)).toMatch(/^VERSION_MISMATCH: staging\/a is at version 1/);
    expect(await copy(1, 0)).toMatch(/^VERSION_MISMATCH: prod\/a is at version 1/);
    for (const [name, sourceVersion] of [
      ['staging/a', 1],
      ['prod/a', 2],
    ] as const) {
      vi.spyOn(replica, 'submit').mockImplementationOnce((...submitted) => {
        replica.apply(publish([document(name, 'meanwhile')]));
        return replica.submit(...submitted);
      });
      expect(await copy(sourceVersion, 1)).toContain(`VERSION_MISMATCH: ${name}`);
    }
    expect(await config.get('prod/b')).toBeUndefined();
  });

  it.each([
    ['a publication', {}],
    ['a release', { rollout: { byHand: true } }],
    ['a proposal', { proposal: {} }],
  ])('as %s is applied once if it is retried', async (_, terms) => {
    const { config, http, replica } = await startMember();
    await config.put('staging/a', '1');
    const documents = [{ key: 'a', sourceVersion: 1, targetVersion: 0 }];
    const request = { source: 'staging', target: 'prod', documents, requestId: 'once', ...terms };
    const first = await http.call('POST /copy/{source}/{target}', request);
    const { revision } = await config.delete('staging/a');
    expect(await http.call('POST /copy/{source}/{target}', request)).toEqual(first);
    expect(replica.machine.revision).toBe(revision);
  });

  it("obeys the target's schemas, review rules and releases, and a dry run predicts each", async () => {
    const { config, userWith, replica } = await startMember();
    await config.put('staging/a.json', '{"port": 1}');
    await config.put('staging/b.json', '{"port": "x"}');
    await config.schemas.put('prod/*', '{"properties": {"port": {"type": "integer"}}}');
    const ann = userWith('config read staging', 'config write prod');
    const expectRejected = async (reason: string, keys: string[], options = {}) => {
      const before = replica.machine.revision;
      for (const dryRun of [true, false])
        await expect(ann.config.copy('staging', 'prod', keys, { ...options, dryRun })).rejects.toMatchObject({
          reason,
        });
      expect(replica.machine.revision).toBe(before);
    };
    await expectRejected('SCHEMA_MISMATCH', ['a.json', 'b.json']);
    const { release } = await ann.config.copy('staging', 'prod', ['a.json'], { rollout: { manual: true } });
    expect(release).toMatchObject({ state: 'RUNNING', versions: [{ key: 'a.json' }] });
    expect(await config.get('prod/a.json')).toBeUndefined();
    await expectRejected('RELEASE_RUNNING', ['a.json']);
    await ann.config.copy('staging', 'prod', ['a.json'], { replace: true });

    await config.putNamespace('prod', { approvals: 1 });
    await config.put('staging/b.json', '{"port": 2}');
    await expectRejected('REVIEW_NEEDED', ['b.json']);
    await expectRejected('REVIEW_NEEDED', ['b.json'], { rollout: {} });
    await expectRejected('PERMISSION_DENIED', ['b.json'], { proposal: { override: 'fire' } });
    const { proposal } = await ann.config.copy('staging', 'prod', ['b.json'], { proposal: {} });
    await config.put('staging/b.json', '{"port": 3}');
    await userWith('config approve prod').config.proposals.approve(proposal?.id ?? 0);
    expect((await config.get('prod/b.json'))?.json()).toEqual({ port: 2 });
  });

  it('of a secret needs the master key, in a dry run too', async () => {
    const { config, serve, rootAt, keyFile } = await startMember();
    await config.put('staging/a', 'plain');
    await config.put('prod/a', 'hunter2', secret);
    const keyless = rootAt(await serve(`${keyFile}.missing`));
    await expect(
      keyless.http.call('POST /copy/{source}/{target}', {
        source: 'staging',
        target: 'prod',
        documents: [{ key: 'a' }],
        dryRun: true,
      }),
    ).rejects.toMatchObject({ reason: 'MASTER_KEY_MISSING' });
  });

  it('rejects what one publication cannot hold, and other bad requests', async () => {
    const { config } = await startMember();
    for (const key of ['a', 'b']) await config.put(`staging/${key}`, Buffer.alloc(limits.configValueBytes));
    const copy = (...documents: Parameters<typeof config.copy>[2]) =>
      outcomeText(config.copy('staging', 'prod', documents));
    expect(await copy('a', 'b')).toMatch(/^REQUEST_TOO_LARGE.*copy fewer/);
    expect(await copy(...Array.from({ length: 129 }, (_, at) => `k${at}`))).toMatch(/^TOO_MANY_CHANGES/);
    expect(await copy('a', 'a')).toMatch(/^DUPLICATE_KEY/);
    expect(await copy('c')).toMatch(/^CONFIG_NOT_FOUND/);
    expect(await copy({ key: 'a', delete: true })).toMatch(/^VERSION_MISMATCH/);
    expect(await copy()).toMatch(/^INVALID_FIELD/);
    expect(await outcomeText(config.copy('staging', 'staging', ['a']))).toMatch(/^INVALID_FIELD/);
    expect(await copy('a')).toBe('ok');
  });
});

describe('a layered document', () => {
  it("takes its namespace's layers along, and keeps shared ones", async () => {
    const { config } = await startMember();
    await config.put('base/all.json', { a: 1 });
    await config.put('staging/env.json', { b: 2 });
    await config.put('staging/app.json', { c: 3 }, { layers: ['base/all.json', 'staging/env.json'], merge: 'spring' });
    expect(await outcomeText(config.copy('staging', 'prod', ['app.json']))).toMatch(
      /^LAYERS_INVALID.*copy env.json too/,
    );
    await config.copy('staging', 'prod', ['app.json', 'env.json']);
    expect(await config.source('prod/app.json')).toMatchObject({
      merge: 'spring',
      layers: [{ namespace: 'base' }, { namespace: 'prod', key: 'env.json' }],
    });
    expect((await config.compare('staging', 'prod')).documents).toEqual([]);

    await config.put('staging/env.json', { b: 4 });
    expect((await config.compare('staging', 'prod')).documents).toMatchObject([
      { upToDate: true },
      { upToDate: false },
    ]);
    const { merged } = await config.copy('staging', 'prod', ['env.json'], { dryRun: true });
    expect(merged).toMatchObject([{ name: 'prod/app.json' }]);
  });

  it.each([
    ['keep', { env: 'prod', own: 'staging' }, ['prod.json']],
    ['copy', { env: 'staging', own: 'staging' }, ['staging.json']],
    ['flatten', { env: 'staging', own: 'staging' }, []],
  ] as const)('is copied over another one in mode %s', async (layers, value, keys) => {
    const { config } = await startMember();
    for (const env of ['staging', 'prod']) {
      await config.put(`env/${env}.json`, { env });
      await config.put(`${env}/app.json`, { own: env }, { layers: [`env/${env}.json`] });
    }
    expect(states(await config.compare('staging', 'prod'))).toEqual(['app.json DIFFERENT value overrides layers']);
    await config.copy('staging', 'prod', ['app.json'], { layers });
    expect((await config.get('prod/app.json'))?.json()).toEqual(value);
    expect((await config.source('prod/app.json')).layers.map(({ key }) => key)).toEqual(keys);
    expect((await config.compare('staging', 'prod', { layers })).documents.filter((each) => !each.upToDate)).toEqual(
      [],
    );
  });

  it("does not lose the target's layers or own values by accident", async () => {
    const { config } = await startMember();
    await config.put('base/all.json', { a: 1 });
    for (const key of ['child.json', 'plain.json'])
      await config.put(`prod/${key}`, { b: 2 }, { layers: ['base/all.json'] });
    await config.put('staging/child.json', { c: 3 }, { layers: ['prod/child.json'] });
    await config.put('staging/plain.json', { c: 3 });
    const { documents } = await config.compare('staging', 'prod');
    expect(documents).toHaveLength(2);
    for (const { key, obstacle } of documents)
      expect(await outcomeText(config.copy('staging', 'prod', [key]))).toBe(`LAYERS_INVALID: ${obstacle}`);
    await config.copy('staging', 'prod', ['child.json'], { layers: 'flatten' });
    expect((await config.get('prod/child.json'))?.json()).toEqual({ a: 1, b: 2, c: 3 });
  });
});
