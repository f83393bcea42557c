/** Random commands for raw keys, leases and znodes. */
import { NO_LEASE } from '../../../../src/base/ids.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import type { TxnCommand } from '../../../../src/core/machine/types.js';
import { DISCOVERY_KEY } from '../../../../src/core/machine/znodes/discovery/paths.js';
import { instanceKey } from '../../../../src/core/model/registry-keys.js';
import { CreateFlag, type ZnodeOperation } from '../../../../src/core/model/znode.js';
import { OPEN_ACL } from '../../../../src/core/model/znode-acl.js';
import { bytes, del, key, leaseId, put, txn } from '../builders.js';
import { instanceJson, instanceOf } from './registry-commands.js';
import type { Generators, Scene } from './scene.js';

const session = leaseId('5e');

function pathOf(s: Scene): string {
  return s.one('/s', '/s', '/t') + s.one('', '/web', '/web/a', '/web/b', '/web/x', '/web/y', '/db/a', '/web/a/k');
}

/** Returns the data of a znode, which usually is a Curator registration. */
function dataOf(s: Scene): string {
  const registration = { name: 'web', id: 'i', address: '127.0.0.1', port: s.one(1, 2), enabled: s.chance(0.8) };
  return s.chance(0.8) ? JSON.stringify(registration) : '';
}

function znodeOperationOf(s: Scene): ZnodeOperation {
  const path = key(pathOf(s));
  const acl = s.chance(0.9) ? OPEN_ACL : [...OPEN_ACL, { permissions: 1, scheme: 'digest', id: 'ann:x' }];
  const mode = s.one({}, {}, { flags: s.one(...Object.values(CreateFlag)) }, { ttlMs: 2_000 });
  const create = { kind: 'create', path, data: bytes(dataOf(s)), acl, flags: 0, ttlMs: 0, ...mode } as const;
  const existing = { path, version: -1 };
  const history = { ctime: 1, mtime: 2, version: 3, aversion: 4, childrenEver: 5 };
  const zxids = s.maybe(0.3, { czxid: 6, mzxid: 7, pzxid: 8, floor: s.one(8, 2 ** 32) });
  if (s.chance(0.05)) return { kind: 'restore', path, data: s.one(null, create.data), acl, history, zxids };
  return s.one(
    create,
    create,
    create,
    { kind: 'delete', ...existing },
    s.one({ kind: 'setData', ...existing, data: create.data }, { kind: 'setAcl', ...existing, acl }),
  );
}

function basePathsTxn(s: Scene): TxnCommand {
  const paths = s
    .one([], ['/s'], ['/s'], ['/s', '/t'], ['/s/web'])
    .map((path) => ({ path, namespace: s.namespace(), format: 'auto' }));
  return { ...txn([], [put(DISCOVERY_KEY, JSON.stringify({ paths }))]), ownsRecords: true };
}

/** Returns a txn like those of the Consul adapter. */
function adapterTxn(s: Scene): TxnCommand {
  const { namespace, service, instance } = instanceOf(s);
  const action = s.one('register', 'update', 'deregister');
  const json = action === 'deregister' ? bytes('') : instanceJson(s);
  const id = leaseId(`c${s.below(1_000)}`);
  const registry = {
    grants: [{ id, ttlMs: 3_000 }],
    renewals: s.some(1, () => s.anyLease()),
    releases: [],
    instances: [{ action, key: instanceKey(namespace, service, instance), json, atMs: s.nowMs }],
    nodeFaults: [],
  };
  const record = put(`/quorate/consul/session/${s.below(2)}`, '{}', { lease: id });
  return { ...txn([], s.chance(0.5) ? [record] : []), ownsRecords: true, registry };
}

export const keyCommands = {
  put: {
    weight: 4,
    draw: (s) => s.one(s.put(), put(pathOf(s), dataOf(s), { lease: s.one(NO_LEASE, s.anyLease()) })),
  },
  deleteRange: { weight: 1, draw: (s) => s.one(s.deleteRange(), del(pathOf(s), s.maybe(0.3, '/u'))) },
  txn: {
    weight: 4,
    draw(s) {
      const { level } = s.machine;
      if (level >= replaySince.zookeeperDiscovery && s.chance(0.4)) return basePathsTxn(s);
      return level >= replaySince.registryTxn && s.chance(0.3) ? adapterTxn(s) : s.txn(s.machine.revision);
    },
  },
  bulk: { weight: 2, draw: (s) => s.bulk() },
  leaseGrant: { weight: 1, draw: (s) => ({ kind: 'leaseGrant', id: s.lease(), ttlMs: s.one(1_000, 6_000) }) },
  leaseRevoke: { weight: 1, draw: (s) => ({ kind: 'leaseRevoke', id: s.anyLease() }) },
  leaseKeepAlive: { weight: 2, draw: (s) => ({ kind: 'leaseKeepAlive', ids: s.some(3, () => s.anyLease()) }) },
} satisfies Partial<Generators>;

export const znodeCommands = {
  znodeSession: {
    weight: 2,
    draw(s) {
      const epoch = s.machine.sessionOf(session)?.epoch ?? 0;
      const owner = s.maybe(0.2, s.among(s.machine.auth.users.all())?.id);
      return { kind: 'znodeSession', id: session, epoch, ttlMs: s.chance(0.1) ? 0 : 25_000, passwordHash: '', owner };
    },
  },
  znodeWrite: {
    weight: 10,
    draw(s) {
      const epoch = s.machine.sessionOf(session)?.epoch ?? 1;
      const transactions = s.some(3, () => s.some(s.one(1, 1, 3), () => znodeOperationOf(s)));
      return { kind: 'znodeWrite', session, epoch, identities: [], transactions };
    },
  },
} satisfies Partial<Generators>;
