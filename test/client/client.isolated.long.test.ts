import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { silentLog } from '../../src/base/log.js';
import { connect } from '../../src/client/index.js';
import { clusterService, configService, registryService } from '../../src/wire/proto/gen/quorate.js';
import { until } from '../support/until.js';
import { FakeCluster } from './fake-server.js';

describe('connect', () => {
  test('accepts a list or a string, and rejects invalid addresses', () => {
    for (const endpoints of [['a:1', 'b.example:65535'], 'a:1, b.example:65535', '[::1]:7101', 'http://a:1/'])
      expect(() => connect({ endpoints })).not.toThrow();
    for (const endpoints of ['', ' , ', [], 'localhost', 'a:0', 'a:65536', 'ftp://a:1', 'a b:1', ':1', 'a:1/x'])
      expect(() => connect({ endpoints }), String(endpoints)).toThrow(
        expect.objectContaining({ reason: 'INVALID_FIELD' }),
      );
  });
});

test("a failed member's clients spread over both other members", async ({ onTestFinished }) => {
  const cluster = await FakeCluster.start(3);
  onTestFinished(() => cluster.stop());
  const served: number[] = [];
  for (const [position, member] of cluster.members.entries())
    member.onUnary(configService.get, (_request, call) => {
      if (position > 0) served.push(position);
      call.reject(position > 0 ? 'CONFIG_NOT_FOUND' : 'MEMBER_STOPPING');
    });
  // All four values select the first member.
  for (const random of [0, 0.1, 0.2, 0.3]) await cluster.client({ random: () => random }).config.get('prod/a');
  expect(served).toEqual([1, 1, 2, 2]);
});

describe('a client', () => {
  let cluster: FakeCluster;

  beforeEach(async () => {
    cluster = await FakeCluster.start(2);
  });
  afterEach(() => cluster.stop());

  test('starts with a random member', async () => {
    const asked: number[] = [];
    for (const [position, member] of cluster.members.entries())
      member.onUnary(configService.get, (_request, call) => {
        asked.push(position);
        call.reject('CONFIG_NOT_FOUND');
      });
    for (const random of [0, 0.49, 0.5, 0.99]) await cluster.client({ random: () => random }).config.get('prod/a');
    expect(asked).toEqual([0, 0, 1, 1]);
  });

  test('leaves no sockets or timers that keep the process alive', async () => {
    for (const member of cluster.members) {
      member.onStream(configService.watch, (request, stream) => {
        if (request.afterRevision === undefined) stream.send({ header: { revision: 5 }, snapshot: { documents: [] } });
      });
      member.onUnary(registryService.register, (_request, call) => call.respond({ lease: 'aa', ttlMs: 30 }));
      member.onUnary(registryService.deregister, (_request, call) => call.respond({}));
      member.onKeepAlive(({ lease }, stream) => stream.write({ lease, ttlMs: 30 }));
      member.onUnary(configService.put, () => {});
      member.onUnary(configService.delete, (_request, call) => call.reject('MEMBER_STARTING'));
    }
    const count = (kind: RegExp) => process.getActiveResourcesInfo().filter((name) => kind.test(name)).length;
    await until('the sockets of former tests are gone', () => count(/TCPSocket/) === 0);
    let moves = 0;
    const log = { ...silentLog, info: () => moves++ };
    const client = cluster.client({ log, timeoutMs: 120_000 }, { backoffStartMs: 60_000, backoffCapMs: 60_000 });
    const view = client.config.view({ namespace: 'prod' });
    await view.ready();
    await client.registry.register({ namespace: 'prod', service: 's', id: 'i', address: 'a', port: 1 });
    const put = client.config.put('prod/a', 'x').catch(() => 'ended');
    const pausing = client.config.delete('prod/a').catch(() => 'ended');
    const next = client.config.watch({ namespace: 'prod', afterRevision: 5 }).next();
    await until('the call pauses between attempts', () => moves >= 2);
    expect(count(/TCPSocket/)).toBeGreaterThan(0);
    expect(count(/Timeout/)).toBeGreaterThan(0);
    await client.close();
    await client.close();
    expect(await put).toBe('ended');
    expect(await pausing).toBe('ended');
    expect(await next).toEqual({ done: true, value: undefined });
    await until('sockets and timers are gone', () => count(/TCPSocket/) === 0 && count(/Timeout/) === 0);
  });

  test('requests the status of a specific member without retrying', async () => {
    cluster.member(1).onUnary(clusterService.status, (_request, call) =>
      call.respond({
        header: { clusterId: 7, memberId: 8, term: 9, revision: 10 },
        name: 'n2',
        role: 'LEADER',
        keys: 3,
      }),
    );
    const client = cluster.client();
    expect(await client.cluster.status({ endpoint: cluster.member(1).address })).toMatchObject({
      name: 'n2',
      role: 'LEADER',
      keys: 3,
      clusterId: 7,
      memberId: 8,
      term: 9,
      revision: 10,
      xdsAddress: '',
      cpu: null,
    });
    cluster.member(1).kill();
    await expect(client.cluster.status({ endpoint: cluster.member(1).address })).rejects.toMatchObject({
      reason: 'UNREACHABLE',
    });
    await expect(client.cluster.status({ endpoint: 'other:1' })).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
    await expect(client.cluster.status({ endpoint: cluster.member(0).address })).rejects.toMatchObject({
      reason: 'UNIMPLEMENTED',
    });
  });

  test('lists members, transfers leadership and compacts', async () => {
    const member = cluster.member(0);
    const n1 = { id: 1, name: 'n1', clientAddress: 'a:1', peerAddress: 'a:2' };
    member.onUnary(clusterService.listMembers, (_request, call) => call.respond({ members: [n1], leaderId: 1 }));
    member.onUnary(clusterService.transferLeadership, (request, call) =>
      call.respond({ leaderId: 2, leaderName: request.to }),
    );
    member.onUnary(clusterService.compact, (request, call) => {
      expect(request.requestId).not.toBe('');
      call.respond({ compactedRevision: request.revision });
    });
    const quorate = cluster.client();
    expect(await quorate.cluster.members()).toEqual({ members: [{ ...n1, learner: false }], leaderId: 1 });
    expect(await quorate.cluster.transferLeadership('n2')).toEqual({ leaderId: 2, leaderName: 'n2' });
    expect(await quorate.cluster.compact(8)).toEqual({ compactedRevision: 8 });
  });

  test('identifies an unstarted member by ID and does not use it as an endpoint', async () => {
    const member = cluster.member(0);
    const unstarted = { id: 0xabc, name: '', clientAddress: '', peerAddress: 'a:2', learner: true };
    const { address } = member;
    const members = [{ id: 1, name: 'n1', clientAddress: address, peerAddress: 'a:1' }, unstarted];
    member.onUnary(clusterService.listMembers, (_request, call) =>
      call.respond({ header: { membersHash: 5 }, members }),
    );
    const removed: number[] = [];
    member.onUnary(clusterService.removeMember, ({ id }, call) => {
      removed.push(id);
      call.respond({ header: { membersHash: 5 } });
    });
    const quorate = cluster.client();
    await quorate.cluster.removeMember('abc');
    await expect(quorate.cluster.removeMember('')).rejects.toMatchObject({ reason: 'MEMBER_NOT_FOUND' });
    await expect(quorate.cluster.removeMember('1')).rejects.toMatchObject({ reason: 'MEMBER_NOT_FOUND' });
    expect(removed).toEqual([0xabc]);
    expect((await quorate.cluster.members()).members[1]).toEqual(unstarted);
    await expect(quorate.cluster.status({ endpoint: '' })).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
  });

  test('streams a backup with its hash, and fails on a truncated stream', async () => {
    const member = cluster.member(0);
    member.onStream(clusterService.snapshot, (_request, stream) => {
      stream.send({ chunk: Buffer.from('ab') });
      stream.send({ chunk: Buffer.from('c'), sha256: 'hash' });
      stream.end();
    });
    const backup = cluster.client().cluster.snapshot();
    expect(await backup.next()).toMatchObject({ done: false, value: Buffer.from('ab') });
    expect(await backup.next()).toMatchObject({ done: false, value: Buffer.from('c') });
    expect(await backup.next()).toEqual({ done: true, value: 'hash' });

    member.onStream(clusterService.snapshot, (_request, stream) => {
      stream.send({ chunk: Buffer.from('ab') });
      stream.end();
    });
    const early = cluster.client().cluster.snapshot();
    await early.next();
    await expect(early.next()).rejects.toMatchObject({ reason: 'UNREACHABLE' });
    for (const each of cluster.members)
      each.onStream(clusterService.snapshot, (_request, stream) => stream.reject('MEMBER_STARTING'));
    await expect(cluster.client().cluster.snapshot().next()).rejects.toMatchObject({ reason: 'MEMBER_STARTING' });
  });

  test('takes a backup from the next member if one is not up to date, but never mixes two', async () => {
    const collected = async (stale = false) => {
      const chunks = [];
      for await (const chunk of cluster.client().cluster.snapshot({ stale })) chunks.push(chunk);
      return Buffer.concat(chunks).toString();
    };
    const respond = (at: number, staleMs: number, sha256 = 'hash') =>
      cluster.member(at).onStream(clusterService.snapshot, ({ confirmWithinMs }, stream) => {
        if (staleMs > 0 && confirmWithinMs > 0) return stream.reject('NO_QUORUM');
        stream.send({ header: { staleMs }, chunk: Buffer.from(`from ${at}`), sha256 });
        stream.end();
      });
    respond(0, 5_000);
    respond(1, 0);
    expect([await collected(), await collected(true)]).toEqual(['from 1', 'from 0']);
    cluster.member(1).onStream(clusterService.snapshot, (_request, stream) => stream.reject('NO_QUORUM'));
    await expect(collected()).rejects.toMatchObject({ reason: 'NO_QUORUM' });
    respond(0, 0, '');
    respond(1, 0);
    await expect(collected()).rejects.toMatchObject({ reason: 'UNREACHABLE' });
  });

  test('lists services and instances', async () => {
    const member = cluster.member(0);
    const summary = { name: 'compute', instances: 3, up: 2 };
    member.onUnary(registryService.listServices, (request, call) => {
      expect(request.namespace).toBe('prod');
      call.respond({ services: [summary] });
    });
    member.onUnary(registryService.listInstances, (request, call) => {
      expect(request).toMatchObject({
        namespace: 'prod',
        service: 'compute',
        selector: { statuses: [1, 2], zones: ['z1'], metadata: { a: 'b' } },
      });
      call.respond({ instances: [{ id: 'c1', status: 2, metadata: { a: 'b' }, lease: 'ff' }] });
    });
    const { registry } = cluster.client();
    expect(await registry.listServices('prod')).toEqual([summary]);
    const selector = { statuses: ['UP', 'DRAINING'], zones: ['z1'], metadata: { a: 'b' } } as const;
    expect(await registry.listInstances('prod', 'compute', selector)).toMatchObject([
      { id: 'c1', status: 'DRAINING', metadata: { a: 'b' }, lease: 'ff' },
    ]);
  });
});
