/** Leases owned by a user: those of ZooKeeper sessions, registrations and Consul. */
import { Metadata } from '@grpc/grpc-js';
import { describe, expect, it } from 'vitest';
import type { LeaseId } from '../../../src/base/ids.js';
import { int64OfLease } from '../../../src/protocols/etcd/int64.js';
import { bulkActions } from '../../../src/wire/proto/bulk-fields.js';
import { kvService, leaseService } from '../../../src/wire/proto/gen/etcd.js';
import { bulkService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { Mode } from '../../protocols/zookeeper/calls.js';
import { startMember } from '../../protocols/zookeeper/fixture.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { collect } from '../api-client.js';

const grants = ['key readwrite *', 'service register default/web', 'session'];
const web = { namespace: 'default', service: 'web', id: 'a', address: '127.0.0.1', port: 1 };

async function start() {
  const replica = new FakeReplica();
  const member = await startMember({}, replica);
  const { client } = member.api;
  const users = member.users.enable();

  function as(token: string) {
    const metadata = Metadata.fromHttp2Headers({ token });
    const put = (id: LeaseId) => ({ key: Buffer.from('k'), lease: int64OfLease(id) });
    return {
      token,
      revoke: (id: LeaseId) => client.call(leaseService.leaseRevoke, { ID: int64OfLease(id) }, {}, metadata),
      timeToLive: (id: LeaseId) => client.call(leaseService.leaseTimeToLive, { ID: int64OfLease(id) }, {}, metadata),
      put: (id: LeaseId) => client.call(kvService.put, put(id), {}, metadata),
      txn: (id: LeaseId) =>
        client.call(
          kvService.txn,
          { success: [{ request_txn: { success: [{ request_put: put(id) }] } }] },
          {},
          metadata,
        ),
      register: (lease?: LeaseId) =>
        client.call(registryService.register, { instance: web, lease, ttlMs: lease ? 0 : 60_000 }, {}, metadata),
      async bulkPut(lease: LeaseId): Promise<void> {
        const stream = client.bidi(bulkService.write, metadata);
        stream.end({ stream: 's', first: 1, operations: [{ action: bulkActions.put, key: Buffer.from('k'), lease }] });
        await collect(stream);
      },
      list: async () => (await client.call(leaseService.leaseLeases, {}, {}, metadata)).leases,
      async keepAlive(id: LeaseId): Promise<void> {
        const stream = client.bidi(leaseService.leaseKeepAlive, metadata);
        stream.end({ ID: int64OfLease(id) });
        const { error } = await collect(stream);
        if (error) throw error;
      },
    };
  }

  async function openSession(token: string) {
    const session = await member.open();
    await session.must('auth', '', { scheme: 'token', data: token });
    await session.must('exists', '/');
    return session;
  }

  const owner = users.with(...grants);
  const onlyLease = () => replica.machine.leaseIds()[0] as LeaseId;
  return {
    ...member,
    openSession,
    onlyLease,
    owner: as(owner.secret),
    ownersToken: as(users.token(owner.name, 'second', grants)),
    other: as(users.with(...grants).secret),
    root: as(users.session('root')),
  };
}

const permissionDenied = { code: 7 };
const uses = ['revoke', 'keepAlive', 'timeToLive', 'put', 'txn', 'register'] as const;

describe('a ZooKeeper session without ephemeral nodes', () => {
  it('is inaccessible to other users', async () => {
    const { openSession, onlyLease, owner, other, replica } = await start();
    await openSession(owner.token);
    const id = onlyLease();
    for (const use of uses) await expect(other[use](id), use).rejects.toMatchObject(permissionDenied);
    await other.bulkPut(id);
    expect(await other.list()).toEqual([]);
    expect(replica.machine.lease(id)?.keys).toEqual([]);
  });

  it('can be revoked by an administrator', async () => {
    const { openSession, onlyLease, owner, root, replica } = await start();
    await openSession(owner.token);
    expect(await root.list()).toHaveLength(1);
    await root.revoke(onlyLease());
    expect(replica.machine.leaseIds()).toEqual([]);
  });
});

describe('a ZooKeeper session', () => {
  it('is accessible to its user, with any of their tokens', async () => {
    const { openSession, onlyLease, owner, ownersToken, replica } = await start();
    await openSession(owner.token);
    await ownersToken.bulkPut(onlyLease());
    expect(replica.machine.lease(onlyLease())?.keys).toEqual(['k']);
    for (const use of uses.toReversed()) await ownersToken[use](onlyLease());
    expect(replica.machine.leaseIds()).toEqual([]);
  });

  it('belongs to a user who logs in later, and is inaccessible to others who may write its nodes', async () => {
    const { users, open, onlyLease, owner, other } = await start();
    users.change({ action: 'addRole', role: 'anonymous', grants: [{ kind: 'session' }] });
    const session = await open();
    const id = onlyLease();
    await session.must('auth', '', { scheme: 'token', data: owner.token });
    await session.must('create', '/node', { mode: Mode.ephemeral });
    await expect(other.revoke(id)).rejects.toMatchObject(permissionDenied);
    await owner.revoke(id);
  });
});

it('the lease of a registration that was taken over stays with its user', async () => {
  const { onlyLease, owner, other, replica } = await start();
  await owner.register();
  const id = onlyLease();
  await other.register();
  expect(replica.machine.lease(id)?.keys).toEqual([]);
  for (const use of uses) await expect(other[use](id), use).rejects.toMatchObject(permissionDenied);
  await owner.keepAlive(id);
  await owner.revoke(id);
});

it("the leases of Consul's sessions and TTL checks cannot be revoked or given keys by other users", async () => {
  const { address, owner, other, replica } = await start();
  const requests = {
    'session/create': { TTL: '60s' },
    'agent/service/register': { Name: 'web', Check: { TTL: '60s', Status: 'passing' } },
  };
  for (const [path, body] of Object.entries(requests)) {
    const init = { method: 'PUT', headers: { 'x-consul-token': owner.token }, body: JSON.stringify(body) };
    expect((await fetch(`http://${address}/v1/${path}`, init)).status).toBe(200);
  }
  const ids = replica.machine.leaseIds();
  expect(ids.length).toBeGreaterThan(1);
  for (const id of ids)
    for (const use of ['revoke', 'put'] as const)
      await expect(other[use](id), use).rejects.toMatchObject(permissionDenied);
});

it("a lease from etcd's API without keys is open to every user, as in etcd", async () => {
  const { api, onlyLease, owner, other, replica } = await start();
  await api.client.call(leaseService.leaseGrant, { TTL: 60 }, {}, Metadata.fromHttp2Headers({ token: owner.token }));
  await other.revoke(onlyLease());
  expect(replica.machine.leaseIds()).toEqual([]);
});
