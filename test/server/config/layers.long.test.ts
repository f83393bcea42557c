import { beforeEach, describe, expect, it } from 'vitest';
import type { ConfigClient } from '../../../src/client/index.js';
import { save } from '../../cli/workplace.js';
import { move } from '../../core/machine/release-builders.js';
import { HttpApi } from '../../support/http-api.js';
import { configMember, outcomeText } from './config-member.js';

const { api, address, client, overtakenBy, quorate, users } = configMember();
let config: ConfigClient;
const json = async (name: string) => (await config.get(name))?.json();

beforeEach(async () => {
  config = client().config;
  await config.publish([
    { name: 'prod/app', put: { own: 1 }, layers: ['prod/mid', 'prod/side'] },
    { name: 'prod/mid', put: { mid: 1 }, layers: ['prod/base'] },
    { name: 'prod/base', put: { base: 1, mid: 0, own: 0 } },
    { name: 'prod/side', put: { side: 1 } },
  ]);
});

describe('a layer', () => {
  it('is published in one revision with all its dependents', async () => {
    const { revision, versions, merged } = await config.publish([{ name: 'prod/base', put: { base: 2 } }]);
    expect([versions, merged?.map(({ name }) => name)]).toEqual([[2], ['prod/mid', 'prod/app']]);
    const layers = [
      { key: 'mid', version: 2 },
      { key: 'side', version: 1 },
    ];
    expect(await config.get('prod/app')).toMatchObject({ revision, layers });
    const http = new HttpApi(address());
    const app = { namespace: 'prod', key: 'app' };
    expect((await http.call('GET /history/{namespace}/{key...}', app)).versions[0]).toMatchObject({ layers });
    const { origins } = await http.call('GET /source/{namespace}/{key...}', { ...app, origins: true });
    expect(origins.map((each) => Object.values(each).join(' '))).toEqual([
      '/base 2 prod/base 2',
      '/mid 1 prod/mid 2',
      '/side 1 prod/side 1',
      '/own 1 prod/app 2',
    ]);
  });

  it('is rejected if a merged result would violate its schema', async () => {
    await config.schemas.put('prod/app', { required: ['base'] });
    expect(await outcomeText(config.put('prod/base', {}))).toContain('prod/app: "base" is missing');
  });

  it('can be deleted only together with its dependents', async () => {
    expect(await outcomeText(config.delete('prod/side'))).toContain('prod/side is a layer of prod/app');
    await config.publish(['prod/side', 'prod/app'].map((name) => ({ name, delete: true })));
    expect((await config.source('prod/mid')).dependents).toEqual([]);
  });

  it('cannot be changed by bulk writes', async () => {
    const reasons: string[] = [];
    const bulk = client().bulk({ onRefused: ({ error }) => reasons.push(error.reason) });
    await bulk.unpublish('prod/base');
    await bulk.end();
    expect(reasons).toEqual(['LAYERS_INVALID']);
  });

  it('has at most 127 dependents and a depth of 8', async () => {
    await config.publish(
      Array.from({ length: 125 }, (_, i) => ({ name: `prod/d${i}`, put: {}, layers: ['prod/mid'] })),
    );
    expect(await outcomeText(config.put('prod/more', {}, { layers: ['prod/d0'] }))).toContain(
      'prod/base would be a layer of more than 127',
    );
    expect((await config.put('prod/base', {})).merged).toHaveLength(127);
    const chain = Array.from({ length: 9 }, (_, i) => ({
      name: `prod/c${i}`,
      put: {},
      layers: [i === 0 ? 'prod/side' : `prod/c${i - 1}`],
    }));
    expect(await outcomeText(config.publish(chain))).toContain('more than 8 deep');
    await config.publish(chain.slice(0, 8));
  });

  it('requires read permission to use, and updates dependents that its writer cannot read', async () => {
    await config.schemas.put('prod/app', { maxProperties: 4 });
    const writer = client(users().token(users().enable().with('config write prod/side').name, 'ci')).config;
    expect(await outcomeText(writer.put('prod/side', {}, { layers: ['prod/base'] }))).toMatch(/^PERMISSION_DENIED/);
    expect(await outcomeText(writer.put('prod/app', {}))).toMatch(/^PERMISSION_DENIED/);
    expect(await writer.put('prod/side', { side: 2 })).not.toHaveProperty('merged');
    expect(await outcomeText(writer.put('prod/side', { a: 1, b: 2 }))).toContain(
      'prod/app would no longer match its schema',
    );
  });
});

describe('a layered document', () => {
  it('is written as own values or as a whole, and is rolled back onto the current layers', async () => {
    expect(await outcomeText(config.put('prod/app', {}))).toMatch(/^PART_NEEDED/);
    await config.put('prod/app', { alone: 1 }, { part: 'whole' });
    await config.put('prod/side', { side: 2 });
    expect(await json('prod/app')).toEqual({ alone: 1 });
    await config.rollback('prod/app', 1);
    expect(await json('prod/app')).toEqual({ base: 1, mid: 1, side: 2, own: 1 });
    await config.rollback('prod/side', 1);
    expect(await json('prod/app')).toMatchObject({ side: 1 });
  });

  it('is edited as its own values, and keeps its merged value when its layers are removed', async () => {
    save('editor.sh', 'sed -i s/1/7/ "$1"');
    await quorate('config edit prod/app --comment c', { environment: { EDITOR: 'sh editor.sh' } });
    expect((await quorate('config get prod/app --overrides')).output).toBe('{"own":7}');
    expect((await quorate('config history prod/app')).output).toContain('prod/mid@1, prod/side@1');
    await quorate('config layers prod/app --none');
    await config.delete('prod/side');
    expect(await json('prod/app')).toEqual({ base: 1, mid: 1, side: 1, own: 7 });
  });

  it.each([
    [['prod/none'], 'layer prod/none not found'],
    [['prod'], 'layers[0] "prod" must have the form namespace/key'],
    [['prod/base', 'prod/base'], 'more than once'],
    [['prod/new'], 'prod/new depends on prod/new'],
    [[], 'has no layers'],
  ])('cannot use the layers %j', async (layers, sentence) => {
    expect(await outcomeText(config.put('prod/new', {}, { layers, part: 'own' }))).toContain(sentence);
  });
});

describe('a release', () => {
  it('of a layer includes its dependents and blocks changes to their other layers', async () => {
    const { id } = await config.release('prod/base', { base: 2 });
    expect(await json('prod/app')).toMatchObject({ base: 1 });
    expect(await outcomeText(config.put('prod/side', {}))).toMatch(/^RELEASE_RUNNING/);
    expect(await outcomeText(config.put('prod/new', {}, { layers: ['prod/base'] }))).toMatch(/^RELEASE_RUNNING/);
    api().replica.apply(move(id, 'FINISH'));
    await config.put('prod/side', { side: 2 });
    expect(await json('prod/app')).toEqual({ base: 2, mid: 1, side: 2, own: 1 });
  });

  it('of own values leaves no trace when aborted, and cannot add layers', async () => {
    const { id } = await config.release('prod/mid', { mid: 2 }, { part: 'own' });
    expect(await outcomeText(config.put('prod/base', {}, { replace: true }))).toContain(
      'prod/mid uses this document as a layer',
    );
    api().replica.apply(move(id, 'BACK'));
    await config.put('prod/base', { base: 2 });
    expect(await json('prod/app')).toEqual({ base: 2, mid: 1, side: 1, own: 1 });
    expect(await outcomeText(config.release('prod/side', {}, { layers: ['prod/base'] }))).toContain(
      'cannot give prod/side new layers',
    );
  });
});

describe('in a race', () => {
  const writes = {
    'a layer': () => config.put('prod/base', { base: 2 }),
    'another layer': () => config.put('prod/side', { side: 2 }),
    'the own values': () => config.put('prod/app', { own: 2 }, { part: 'own' }),
    'a new dependent': () => config.put('prod/new', {}, { layers: ['prod/base'] }),
    'a removal of layers': () => config.put('prod/mid', { mid: 2 }, { part: 'whole' }),
  };
  it.each([
    ['a layer', 'another layer', 'app', { base: 2, mid: 1, side: 2, own: 1 }],
    ['a layer', 'the own values', 'app', { base: 2, mid: 1, side: 1, own: 2 }],
    ['the own values', 'a layer', 'app', { base: 2, mid: 1, side: 1, own: 2 }],
    ['a layer', 'a new dependent', 'new', { base: 2 }],
    ['a new dependent', 'a layer', 'new', { base: 2 }],
    ['a layer', 'a removal of layers', 'app', { mid: 2, side: 1, own: 1 }],
  ] as const)('%s is merged again when %s commits first', async (slow, fast, key, result) => {
    overtakenBy(writes[fast]);
    await writes[slow]();
    expect(await json(`prod/${key}`)).toEqual(result);
  });

  it('two writers cannot make a cycle together', async () => {
    overtakenBy(() => config.put('prod/side', {}, { layers: ['prod/mid'] }));
    expect(await outcomeText(config.put('prod/base', {}, { layers: ['prod/side'] }))).toBe(
      'LAYER_CYCLE: layer cycle: prod/base depends on prod/side, which depends on prod/mid, which depends on prod/base; remove one of these layers',
    );
  });
});
