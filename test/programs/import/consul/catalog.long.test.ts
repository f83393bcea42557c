import { rm } from 'node:fs/promises';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ttlSpan } from '../../../../src/protocols/consul/names.js';
import { runChecks } from '../../../protocols/consul/run-checks.js';
import { overrideLimit } from '../../../support/override-limit.js';
import { until } from '../../../support/until.js';
import { Users } from '../../../support/users.js';
import { alive, type FakeCheck, type FakeConsul, type FakeNode } from './fake-consul.js';
import { ImportFixture } from './fixture.js';

let test: ImportFixture;
let consul: FakeConsul;
beforeEach(async () => {
  test = await ImportFixture.start();
  ({ consul } = test);
});

const equal = { code: 0, text: expect.stringMatching(/(key is|keys are) equal/) };
const ping: FakeCheck = { CheckID: 'service:web', Status: 'passing', Type: 'ttl' };
const critical = (CheckID: string): FakeCheck => ({ CheckID, Status: 'critical' });
const webNode = (Address: string, checks = [ping], nodeChecks = [alive]): FakeNode => ({
  Address,
  checks: nodeChecks,
  services: { web: { Service: 'web', Port: 80, checks } },
});
const passing = async (): Promise<number> => (await test.cluster.get('health/service/web?passing')).json.length;
const nodeNames = async (): Promise<string[]> =>
  (await test.cluster.get('catalog/nodes')).json.map(({ Node }: { Node: string }) => Node);
const register = async (fields: object = {}): Promise<void> => {
  const body = { Name: 'web', Port: 80, Check: { TTL: '1h', Status: 'passing' }, ...fields };
  expect((await test.cluster.put('agent/service/register', body)).status).toBe(200);
};

describe('a copy that nothing monitors', () => {
  const hour = 3_600_000;
  const advance = (hours: number) => test.cluster.api.replica.advance(hours * hour);
  const timers = () =>
    test.cluster.api.replica.machine.keysAt({
      ...ttlSpan,
      revision: test.cluster.api.replica.machine.revision,
      limit: 9,
    }).keys;
  beforeEach(() => {
    const checks = runChecks(test.cluster.api.replica);
    onTestFinished(() => checks.stop());
  });

  it('turns critical a day after the last import, unless Consul did not monitor it either', async () => {
    consul.setNode('checked', webNode('127.0.0.2', [ping], []));
    consul.setNode('agent', webNode('127.0.0.3', []));
    consul.setNode('external', webNode('127.0.0.4', [{ CheckID: 'static', Status: 'passing' }], []));
    const { text } = await test.run();
    advance(23);
    const { revision } = test.cluster.api.replica.machine;
    expect(await test.run()).toEqual(equal);
    expect(test.cluster.api.replica.machine.revision).toBe(revision);
    advance(23);
    expect([await passing(), timers().length]).toEqual([3, 2]);
    advance(1);
    await until('the copies expire', async () => (await passing()) === 1);
    expect(text).toMatch(/turn critical within 24 hours.*\(2\)/);
    consul.setNode('agent', undefined);
    expect(await test.run()).toEqual(equal);
    expect([await passing(), await test.instances('web')]).toEqual([2, ['checked/web', 'external/web']]);
  });

  it('is renewed by --follow', async () => {
    overrideLimit('importedCopyMs', 24);
    consul.setNode('a', webNode('127.0.0.2'));
    const stop = await test.follow();
    advance(1);
    // Any change starts a pass, as does the end of a blocking query.
    consul.setNode('b', webNode('127.0.0.3', [], []));
    await until('the copy has a new timer', async () => (await passing()) === 2 && timers().length === 1);
    expect(await stop()).toEqual(equal);
  });

  it('no longer expires once its program has registered', async () => {
    consul.setNode('a', webNode('127.0.0.2'));
    await test.run();
    test.callFrom('127.0.0.2');
    await register({ Check: undefined });
    expect([await test.instances('web'), timers()]).toEqual([['ip-127-0-0-2/web'], []]);
  });
});

describe.each(['a second run', '--follow'])('%s', (mode) => {
  const maintenance = critical('_service_maintenance:web');
  const renamed = { ...webNode('10.0.0.1'), services: { web: { Service: 'shop', checks: [ping] } } };
  const cases: [string, FakeNode, FakeNode | undefined, () => Promise<boolean>][] = [
    [
      'ends service maintenance',
      webNode('10.0.0.1', [ping, maintenance]),
      webNode('10.0.0.1'),
      async () => (await passing()) === 1,
    ],
    [
      'ends node maintenance',
      webNode('10.0.0.1', [ping], [alive, critical('_node_maintenance')]),
      webNode('10.0.0.1'),
      async () => (await passing()) === 1,
    ],
    [
      'removes the last check',
      webNode('10.0.0.1', [critical('disk')], []),
      webNode('10.0.0.1', [], []),
      async () => (await passing()) === 1,
    ],
    [
      'renames a service',
      webNode('10.0.0.1'),
      renamed,
      async () => (await passing()) === 0 && (await test.instances('shop')).length === 1,
    ],
    [
      'removes a service',
      webNode('10.0.0.1'),
      { Address: '10.0.0.1' },
      async () => (await test.instances('web')).length === 0,
    ],
    ['removes a node', webNode('10.0.0.1'), undefined, async () => !(await nodeNames()).includes('host-a')],
    [
      "changes a node's address",
      webNode('10.0.0.1'),
      webNode('10.0.0.2'),
      async () => (await test.cluster.get('catalog/service/web')).json[0].Address === '10.0.0.2',
    ],
  ];

  it.each(cases)('%s', async (_name, before, after, hasChanged) => {
    consul.setNode('host-a', before);
    const stop = mode === '--follow' ? await test.follow() : void (await test.run());
    expect(await hasChanged()).toBe(false);
    consul.setNode('host-a', after);
    if (stop) await until('the change is copied', hasChanged);
    expect(await (stop ? stop() : test.run())).toEqual(equal);
    expect(await hasChanged()).toBe(true);
  });
});

it('writes nothing in a second run if nothing has changed', async () => {
  consul.setNode('host-a', {
    Address: '10.0.0.1',
    services: { web: { Service: 'web', Address: '10.0.0.7', Port: 80 } },
  });
  await test.run();
  const { revision } = test.cluster.api.replica.machine;
  expect(await test.run()).toEqual({ code: 0, text: expect.stringContaining('copied: 0 keys, 0 services') });
  expect(test.cluster.api.replica.machine.revision).toBe(revision);
});

it.each([
  ['the state file was lost', () => rm(test.stateFile)],
  [
    'it was changed in the cluster',
    () =>
      test.cluster.put('catalog/register', {
        Node: 'host-a',
        SkipNodeUpdate: true,
        Check: { ...critical('mine'), ServiceID: 'web' },
      }),
  ],
])('keeps and reports a service that Consul has removed if %s', async (_name, change) => {
  consul.setNode('host-a', webNode('10.0.0.1'));
  await test.run();
  await change();
  consul.setNode('host-a', undefined);
  expect(await test.run()).toEqual({ code: 1, text: expect.stringMatching(/different: services .*"host-a\/web"/) });
  expect(await test.instances('web')).toEqual(['host-a/web']);
});

it('copies the other services, lists one that the cluster rejects, and fails', async () => {
  const services = { bad: { Service: 'bad', Port: 70_000 }, web: { Service: 'web' } };
  consul.setNode('host-a', { Address: '10.0.0.1', services });
  expect(await test.run()).toEqual({
    code: 1,
    text: expect.stringMatching(/rejected with "Invalid port.*host-a\/bad/),
  });
  expect(await test.instances('web')).toEqual(['host-a/web']);
});

describe.each(['host-a', 'ip-10-0-0-5'])('a program on the node %s that registers in the cluster', (node) => {
  beforeEach(() => {
    test.callFrom('10.0.0.5');
    consul.setNode(node, webNode('10.0.0.5'));
    consul.setNode('other', webNode('10.0.0.6'));
  });

  it.each([
    ['the same ID', { ID: 'web' }],
    ['the same ID and another port', { ID: 'web', Port: 81 }],
    ['a new ID', { ID: 'web-2f9c' }],
  ])('with %s permanently replaces its imported copy', async (_name, fields) => {
    await test.run();
    await register(fields);
    const live = [`ip-10-0-0-5/${fields.ID}`, 'other/web'];
    expect(await test.instances('web')).toEqual(live);

    consul.setNode(node, webNode('10.0.0.5', [critical('service:web')], [critical('serfHealth')]));
    expect(await test.run()).toEqual(equal);
    expect([await test.instances('web'), await passing()]).toEqual([live, 2]);

    await test.cluster.put(`agent/service/deregister/${fields.ID}`);
    await rm(test.stateFile);
    expect(await test.run()).toEqual(equal);
    expect(await test.instances('web')).toEqual(['other/web']);
  });

  it('is not deleted by --follow when Consul forgets it', async () => {
    const stop = await test.follow();
    await register();
    for (const name of [node, 'other']) consul.setNode(name, undefined);
    await until('the removal is copied', async () => !(await nodeNames()).includes('other'));
    expect(await stop()).toEqual(equal);
    expect([await test.instances('web'), await passing()]).toEqual([['ip-10-0-0-5/web'], 1]);
    expect((await test.cluster.get('internal/import')).json).toEqual({ Nodes: [], Services: [] });
  });

  it('before the first import is not copied', async () => {
    await register();
    expect(await test.run()).toEqual(equal);
    expect(await test.instances('web')).toEqual(['ip-10-0-0-5/web', 'other/web']);
    expect((await test.cluster.put('agent/check/pass/service:web')).status).toBe(200);
  });

  it('as a second instance leaves the copy alone', async () => {
    await test.run();
    await register({ ID: 'web-2', Port: 81 });
    expect(await test.run()).toEqual(equal);
    expect(await test.instances('web')).toHaveLength(3);
  });

  it('through the catalog is not overwritten', async () => {
    await test.run();
    await test.cluster.put('catalog/register', {
      Node: node,
      Address: '10.0.0.5',
      Service: { Service: 'web', Port: 81 },
    });
    await test.run();
    expect((await test.cluster.get(`catalog/node/${node}`)).json.Services.web.Port).toBe(81);
  });

  it('needs the permission to register that service, and no other', async () => {
    await test.run();
    const users = new Users(test.cluster.api.replica).enable();
    const as = (grant: string) => test.cluster.withHeaders({ 'x-consul-token': users.with(grant).secret });
    const reader = as('service read default/*');
    const listed = async () => (await reader.get('health/service/web')).text;
    const before = await listed();
    const stranger = as('service register default/shop');
    expect((await stranger.put('agent/service/register', { Name: 'web', Port: 80 })).status).toBe(403);
    expect((await stranger.put('internal/import', { Verb: 'move', Node: node, Service: { ID: 'web' } })).status).toBe(
      403,
    );
    expect(await listed()).toBe(before);
    expect(
      (await as('service register default/web').put('agent/service/register', { Name: 'web', Port: 80 })).status,
    ).toBe(200);
    expect(JSON.parse(await listed())).toMatchObject([{ Node: { Node: 'ip-10-0-0-5' } }, { Node: { Node: 'other' } }]);
  });
});

it('does not confuse hosts whose services all listen on loopback', async () => {
  test.callFrom('10.0.0.5');
  consul.setNode('other', {
    Address: '10.0.0.6',
    services: { web: { Service: 'web', Address: '127.0.0.1', Port: 80 } },
  });
  await test.run();
  await register({ Address: '127.0.0.1' });
  expect(await test.run()).toEqual(equal);
  expect(await test.instances('web')).toEqual(['ip-10-0-0-5/web', 'other/web']);
});

describe('a host whose imported node has the name that the cluster derives from its address', () => {
  const node = 'ip-10-0-0-5';
  beforeEach(() => test.callFrom('10.0.0.5'));

  it.each([[[alive]], [[critical('serfHealth')]], [[]]])(
    'keeps its lock regardless of its node checks in Consul (%j)',
    async (checks) => {
      consul.setNode(node, webNode('10.0.0.5', [ping], checks));
      await test.run();
      const session = await test.cluster.session();
      expect((await test.cluster.put(`kv/vault/lock?acquire=${session}`, 'me')).json).toBe(true);
      for (const later of [webNode('10.0.0.5', [ping], [critical('serfHealth')]), undefined]) {
        consul.setNode(node, later);
        expect(await test.run()).toEqual(equal);
        expect((await test.cluster.get('kv/vault/lock')).json[0].Session).toBe(session);
      }
    },
  );

  it('can create a session if its node was registered through the catalog', async () => {
    await test.cluster.put('catalog/register', { Node: node, Address: '10.0.0.5' });
    expect((await test.cluster.put('session/create')).status).toBe(200);
  });

  it('does not see imported copies in the agent API, so its programs register again', async () => {
    consul.setNode(node, webNode('10.0.0.5', [ping], [alive, critical('disk')]));
    await test.run();
    const { cluster } = test;
    expect([(await cluster.get('agent/services')).json, (await cluster.get('agent/checks')).json]).toEqual([{}, {}]);
    expect((await cluster.get('agent/service/web')).status).toBe(404);
    for (const path of ['check/pass/service:web', 'check/pass/disk', 'service/deregister/web'])
      expect((await cluster.put(`agent/${path}`)).status, path).toBe(404);
    await register();
    expect(Object.keys((await cluster.get('agent/checks')).json)).toEqual(['service:web']);
    expect(await passing()).toBe(1);
  });

  it("reports a copy that no longer gets its node's maintenance", async () => {
    consul.setNode(node, webNode('10.0.0.5', [ping], [alive, critical('_node_maintenance')]));
    await test.run();
    await test.cluster.session();
    expect(await test.run()).toEqual({ code: 1, text: expect.stringContaining('fails a check in Consul') });
  });
});

it('needs no administrator', async () => {
  consul.setKey('a', '1');
  consul.setNode('host-a', webNode('10.0.0.1'));
  const users = new Users(test.cluster.api.replica).enable();
  test.environment.QUORATE_TOKEN = users.token(users.with('key readwrite *', 'service manage *').name, 'import');
  expect(await test.run()).toEqual(equal);
  consul.setNode('host-a', undefined);
  expect(await test.run()).toEqual({ code: 0, text: expect.stringContaining('(0 services, 0 nodes)') });
});

it('adopts the copies of an earlier import that did not label them', async () => {
  const maintenance = { ...critical('_service_maintenance:web'), ServiceID: 'web' };
  const Service = { Service: 'web', Port: 80 };
  await test.cluster.put('catalog/register', { Node: 'host-a', Address: '10.0.0.1', Service, Check: maintenance });
  consul.setNode('host-a', webNode('10.0.0.1'));
  expect(await test.run()).toEqual(equal);
  expect(await passing()).toBe(1);
});

it('copies named ports, and notices when one changes', async () => {
  for (const Port of [9090, 9091]) {
    const Ports = [
      { Name: 'http', Port: 80, Default: true },
      { Name: 'metrics', Port, Default: false },
    ];
    const services = { web: { Service: 'web', Port: 80, Ports, checks: [] } };
    consul.setNode('n1', { ...webNode('127.0.0.1'), services });
    expect(await test.run()).toEqual(equal);
    expect((await test.cluster.get('health/service/web')).json).toMatchObject([{ Service: { Port: 80, Ports } }]);
  }
});
