/** Random commands for service instances. */
import { NO_LEASE } from '../../../../src/base/ids.js';
import { instanceKey } from '../../../../src/core/model/registry-keys.js';
import { bytes } from '../builders.js';
import type { Generators, Scene } from './scene.js';

function serviceOf(s: Scene) {
  return { namespace: s.namespace(), service: s.one('web', 'web', 'web', 'db') };
}

export function instanceOf(s: Scene) {
  return { ...serviceOf(s), instance: s.one('a', 'b', 'c', 'd', 'e') };
}

export function instanceJson(s: Scene): Uint8Array {
  const kind = s.one({}, {}, {}, { shared: true }, { status: 'DOWN' }, { origin: { kind: 'region', name: 'eu' } });
  return bytes(JSON.stringify({ address: s.one('127.0.0.1', '[::1]'), port: 1, version: s.one('1', '2'), ...kind }));
}

/** Draws an instance together with its lease. */
function ownedOf(s: Scene) {
  const name = instanceOf(s);
  return { ...name, lease: s.machine.leaseOf(instanceKey(name.namespace, name.service, name.instance)) ?? NO_LEASE };
}

export const registryCommands = {
  register: {
    weight: 12,
    draw: (s) => ({
      kind: 'register',
      ...instanceOf(s),
      json: instanceJson(s),
      lease: s.one(NO_LEASE, NO_LEASE, s.anyLease()),
      ttlMs: s.one(1_000, 3_000, 30_000),
    }),
  },
  deregister: { weight: 2, draw: (s) => ({ kind: 'deregister', ...ownedOf(s), ...s.maybe(0.5, { lease: NO_LEASE }) }) },
  setStatus: {
    weight: 2,
    draw(s) {
      const { lease, ...name } = ownedOf(s);
      const by = s.one({ lease }, { operatorName: 'ann' }, { operatorName: 'ann', force: true });
      const status = s.one('UP', 'DRAINING', 'DOWN');
      return { kind: 'setStatus', ...name, status, reason: '', atMs: s.nowMs, ...by };
    },
  },
  setHealth: {
    weight: 2,
    draw: (s) => ({ kind: 'setHealth', ...ownedOf(s), health: s.one('PASSING', 'FAILING'), reason: '', atMs: s.nowMs }),
  },
  setWeight: {
    weight: 1,
    draw: (s) => ({ kind: 'setWeight', ...instanceOf(s), weight: s.maybe(0.7, 5), operatorName: '', atMs: s.nowMs }),
  },
  putService: {
    weight: 2,
    draw(s) {
      const guard = { off: s.chance(0.1), percent: 40, atLeast: s.one(1, 2), windowMs: '2000', holdMs: '20000' };
      const json = bytes(JSON.stringify({ guard, checks: s.maybe(0.5, [{ tcp: {} }]) }));
      return { kind: 'putService', ...serviceOf(s), json, ifVersion: s.maybe(0.1, 1) };
    },
  },
  setEvacuation: {
    weight: 2,
    draw(s) {
      const pattern = s.one('prod/*', 'prod/web');
      const known = s.machine.evacuations.get(pattern);
      const step = known ? s.one('request', 'start', 'start', 'start', 'cancel', 'end') : 'request';
      const target = { patterns: [pattern], excluded: [], region: 'eu', revision: known?.revision ?? 0 };
      return { kind: 'setEvacuation', step, ...target, operatorName: '', reason: '' };
    },
  },
} satisfies Partial<Generators>;
