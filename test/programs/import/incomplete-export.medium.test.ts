import { expect, it } from 'vitest';
import { save } from '../../cli/workplace.js';
import { configMember } from '../../server/config/config-member.js';
import { zipOf } from './zip-of.js';

const { quorate, api } = configMember();
const apollo = 'import --from-apollo export.zip';
const items = '[{"namespaceId":0,"lineNum":1,"key":"a","value":"1"}]';

/** The layout of Apollo 2's export of all apps. */
const complete = {
  'ann/shop/app.metadata': '{}',
  'bob/infra/app.metadata': '{}',
  'shop+application.appnamespace.metadata': '{"name":"application","appId":"shop","isPublic":false}',
  'infra+T.db.appnamespace.metadata': '{"name":"T.db","appId":"infra","isPublic":true}',
  'ann/shop/DEV/default.cluster.metadata': '{}',
  'ann/shop/DEV/shop+default+application.properties': items,
  'ann/shop/PRO/default.cluster.metadata': '{}',
  'ann/shop/PRO/shop+default+application.properties': items,
  'ann/shop/PRO/shop+default+T.db.properties': '[]',
  'ann/shop/PRO/eu.1.cluster.metadata': '{}',
  'ann/shop/PRO/shop+eu.1+application.properties': '[]',
  'bob/infra/DEV/default.cluster.metadata': '{}',
  'bob/infra/DEV/infra+default+T.db.properties': items,
  'bob/infra/PRO/default.cluster.metadata': '{}',
  'bob/infra/PRO/infra+default+T.db.properties': items,
};
const without = (paths: RegExp) => Object.fromEntries(Object.entries(complete).filter(([path]) => !paths.test(path)));

it('imports a complete export, in which a cluster may have only empty namespaces', async () => {
  save('export.zip', zipOf(complete));
  expect(await quorate(apollo)).toMatchObject({ code: 0, errors: expect.not.stringContaining('missing') });
});

it.each([
  ['a cluster', apollo, without(/\+eu/), 'pro/shop/eu.1/*: all namespaces of the cluster eu.1'],
  ['the default cluster', apollo, without(/PRO.shop\+default/), 'pro/shop/*: all namespaces of the cluster default'],
  ['an app in one environment', apollo, without(/shop.DEV/), 'dev/shop/*: all clusters of the app'],
  ['the owner of a public namespace', apollo, without(/^bob/), 'pro/infra/T.db.properties: a public namespace'],
  ['metadata (one app)', apollo, { 'shop/PRO/shop+default+application.properties': items }, 'public namespaces'],
  ['metadata (Apollo 1)', apollo, without(/metadata$/), 'public namespaces'],
  [
    'a Nacos document',
    'import --from-nacos export.zip --namespace pro',
    { '.metadata.yml': 'metadata:\n- {group: G, dataId: a}\n- {group: G, dataId: lost}\n', 'G/a': '1' },
    'pro/G/lost: listed in the metadata',
  ],
])('imports an export that lacks %s only with --accept-incomplete', async (_name, line, files, missing) => {
  save('export.zip', zipOf(files));
  const { machine } = api().replica;
  const before = machine.revision;
  for (const flags of ['', ' --yes --force', ' --dry-run']) {
    const { code, errors } = await quorate(line + flags);
    expect([code, errors]).toEqual([4, expect.stringContaining(missing)]);
    expect(errors).toContain('--accept-incomplete');
  }
  expect(machine.revision).toBe(before);
  expect(await quorate(`${line} --accept-incomplete`)).toMatchObject({
    code: 0,
    errors: expect.stringContaining(missing),
    output: expect.stringMatching(/[1-9] documents? published/),
  });
});

it('imports an app that exists in only one environment with the --skip that it names', async () => {
  save('export.zip', zipOf(without(/shop.DEV/)));
  expect((await quorate(apollo)).errors).toContain('--skip it');
  expect(await quorate(`${apollo} --skip 'dev/shop/*'`)).toMatchObject({ code: 0 });
});

it('does not miss a part that --skip excludes entirely', async () => {
  save('export.zip', zipOf(without(/\+eu/)));
  const line = `${apollo} --rename '^pro/=prod/'`;
  expect((await quorate(`${line} --skip '*/application.properties'`)).code).toBe(4);
  for (const pattern of ['prod/*', 'prod/shop/eu.1/*'])
    expect(await quorate(`${line} --skip '${pattern}'`)).toMatchObject({
      code: 0,
      errors: expect.not.stringContaining('warning'),
    });
});
