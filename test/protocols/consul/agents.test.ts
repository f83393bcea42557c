import { afterEach, describe, expect, it } from 'vitest';
import { NO_SETTINGS } from '../../../src/core/machine/registry/service-settings.js';
import { grantText, parseGrant } from '../../../src/core/model/grant-text.js';
import { instanceKey } from '../../../src/core/model/registry-keys.js';
import { planHolds } from '../../../src/protocols/consul/agent/host-holds.js';
import { ConsulApi } from './consul-api.js';

const Key = 'k'.repeat(32);
const joining = { Key, Address: '192.0.2.1' };

describe("a member's agent endpoints", () => {
  let consul: ConsulApi;
  afterEach(() => consul.stop());

  it("accept a node name only with that agent's key", async () => {
    consul = await ConsulApi.start();
    await consul.put('internal/agent/join/web-1', joining);
    const register = (node: string, key: string) =>
      consul
        .withHeaders({ 'x-quorate-node': node, 'x-quorate-node-key': key })
        .put('agent/service/register', { Name: 'a' });
    for (const response of [await register('web-1', ''), await register('web-1', 'x'), await register('web-2', Key)])
      expect(response.headers.get('x-quorate-reason')).toBe('UNKNOWN_AGENT');
    expect((await consul.get('catalog/service/a')).json).toEqual([]);
    await register('web-1', Key);
    expect((await consul.get('catalog/service/a')).json).toMatchObject([{ Node: 'web-1', Address: '192.0.2.1' }]);
  });

  it('let only a restarted agent at the same address replace a live one', async () => {
    consul = await ConsulApi.start();
    await consul.put('internal/agent/join/web-1', joining);
    const other = { ...joining, Key: 'o'.repeat(32) };
    expect((await consul.put('internal/agent/join/web-1', other)).status).toBe(409);
    expect((await consul.put('internal/agent/join/web-1', { ...other, Restarted: true })).status).toBe(200);
    expect((await consul.put('internal/agent/heartbeat/web-1', { Key })).status).toBe(500);
  });

  it('make a live agent join again if its node was marked as failed', async () => {
    consul = await ConsulApi.start();
    await consul.put('internal/agent/join/web-1', joining);
    const Check = { CheckID: 'serfHealth', Status: 'critical' };
    await consul.put('catalog/register', { Node: 'web-1', SkipNodeUpdate: true, Check });
    expect((await consul.put('internal/agent/heartbeat/web-1', { Key })).text).toContain('does not hold');
    await consul.put('internal/agent/join/web-1', joining);
    expect((await consul.get('health/node/web-1')).json).toMatchObject([{ CheckID: 'serfHealth', Status: 'passing' }]);
  });

  it('reject invalid joins, and scripts from a host without an agent', async () => {
    consul = await ConsulApi.start();
    expect((await consul.put('internal/agent/join/a%20b', joining)).status).toBe(400);
    for (const body of [{ Key: 'short' }, { Address: '0.0.0.0' }, { Address: '' }, { Services: [1] }])
      expect((await consul.put('internal/agent/join/web-1', { ...joining, ...body })).status).toBe(400);
    const script = { Name: 'a', LocalScript: true, Interval: '1s' };
    expect((await consul.put('agent/check/register', script)).text).toContain('Scripts are disabled');
  });
});

it('parses node grants', () => {
  for (const text of ['node write web-1.example.com', 'node write web-*', 'node write *'])
    expect(grantText(parseGrant(text))).toBe(text);
  for (const text of ['node read a', 'node write a/b', 'node write a*b']) expect(() => parseGrant(text)).toThrow();
});

describe('self-preservation for lost hosts', () => {
  const now = 10_000_000;
  const { windowMs, holdMs } = NO_SETTINGS.guard;
  const recent = { lostAtMs: now - 1_000, heldUntilMs: undefined };
  const old = { lostAtMs: now - windowMs, heldUntilMs: undefined };
  const held = (heldUntilMs: number) => ({ ...old, heldUntilMs });
  const full = now + holdMs;

  it.each([
    ['holds most of a service', 5, [recent, recent, recent], [full, full, full]],
    ['does not hold half', 6, [recent, recent, recent], []],
    ['does not hold fewer than three', 2, [recent, recent], []],
    ['does not add up losses outside the window', 4, [old, recent, recent], []],
    ['does not count old losses as alive', 6, [recent, recent, recent, old, old], [full, full, full]],
    ['holds a later loss at once', 2, [held(now + 1), recent], [full]],
    ['ends a hold, and does not start it again', 3, [held(now), { ...recent, heldUntilMs: 0 }], [0]],
    ['shortens holds once half is alive', 4, [held(full), held(now + 1)], [now + windowMs]],
  ])('%s', (_title, listed, instances, expected) => {
    const state = { listed, local: listed, isCoveredRemotely: false, suspects: 0, ended: 0, settings: NO_SETTINGS };
    const lost = instances.map((each, at) => ({ ...each, key: instanceKey('default', 'web', `i${at}`) }));
    expect([...planHolds({ service: () => state }, lost, now).changes.values()]).toEqual(expected);
  });

  it.each([
    ['does not count remote instances as alive', false, [recent, recent, recent], [full, full, full]],
    ['ends a hold for a healthy remote instance, and starts none', true, [held(full), recent, recent], [0]],
  ])('%s', (_title, isCoveredRemotely, instances, expected) => {
    const state = { listed: 13, local: 3, isCoveredRemotely, suspects: 0, ended: 0, settings: NO_SETTINGS };
    const lost = instances.map((each, at) => ({ ...each, key: instanceKey('default', 'web', `i${at}`) }));
    expect([...planHolds({ service: () => state }, lost, now).changes.values()]).toEqual(expected);
  });
});
