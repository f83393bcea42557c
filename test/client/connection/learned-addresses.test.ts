/** A client whose cluster advertises an address that may lead to another cluster. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { Connection } from '../../../src/client/connection/connection.js';
import { clusterOf, KnownCluster } from '../../../src/client/connection/known-cluster.js';
import type { ConnectOptions } from '../../../src/client/options.js';
import { QuorateClient } from '../../../src/client/quorate-client.js';
import { withLearned } from '../../../src/terminal/connect/member-views.js';
import { authService, clusterService, configService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { freePort } from '../../support/ports.js';
import { until, untilSucceeds } from '../../support/until.js';
import { FakeCluster, type FakeMember, type FakeStream, fastTuning } from '../fake-server.js';
import { transports } from './http2-server.js';

const era = (lineage: number, fork = 1) => lineage * 2 ** 24 + fork;
const staging = { clusterId: 9, timelineId: era(1) };
const restored = { clusterId: 9, timelineId: era(1, 2) };
const laptop = { clusterId: 9, timelineId: era(2) };

/** A fake member that records its requests, as `method` or `method with credentials`. */
class Recorded {
  readonly requests: string[] = [];
  readonly watches: FakeStream<object>[] = [];
  advertised: string[] = [];
  ids: { clusterId: number; timelineId?: number; staleMs?: number } = staging;

  constructor(
    readonly member: FakeMember,
    private readonly memberId: number,
  ) {
    const methods = { ...authService, ...clusterService, ...registryService, put: configService.put };
    for (const name of ['logout', 'listMembers', 'status', 'put', 'listServices'] as const)
      member.onUnary<object, object>(methods[name], (_, call) => {
        this.requests.push(call.authorization ? `${name} with credentials` : name);
        call.respond({ header: this.header, members: this.advertised.map((clientAddress) => ({ clientAddress })) });
      });
    member.onStream(registryService.watch, ({ afterRevision }, stream) => {
      this.requests.push('watch');
      this.watches.push(stream);
      stream.send({ header: this.header, ...(afterRevision === undefined ? { snapshot: {} } : { progress: {} }) });
    });
  }

  get header() {
    return { ...this.ids, memberId: this.memberId, revision: 5, membersHash: 7 + this.advertised.length };
  }

  /** Sends the progress message of a member that has been cut off for a minute. */
  reportStale(): void {
    this.ids = { ...this.ids, staleMs: 60_000 };
    this.watches.at(-1)?.send({ header: this.header, progress: { leaderContactAgeMs: 60_000 } });
  }
}

let cluster: FakeCluster;
let tunnel: Recorded;
let learned: Recorded;
let third: Recorded;
let warnings: string[];

beforeEach(async () => {
  cluster = await FakeCluster.start(3);
  const recorded = (at: number) => new Recorded(cluster.member(at), at + 1);
  [tunnel, learned, third, warnings] = [recorded(0), recorded(1), recorded(2), []];
  tunnel.advertised = learned.advertised = [learned.member.address];
});
afterEach(() => cluster.stop());

/** Relays each new connection to the member that `target` returns, or closes it. */
async function balancer(target: () => Recorded | undefined) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => {}));
    const port = target()?.member.address.split(':')[1];
    if (port === undefined) return void socket.destroy();
    const upstream = connect(Number(port), '127.0.0.1').on('error', () => socket.destroy());
    socket
      .on('close', () => upstream.destroy())
      .pipe(upstream)
      .pipe(socket);
    // If the member closes first, the pipe pauses the socket, which would then never see the client's end.
    upstream.on('close', () => socket.resume());
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { address: `127.0.0.1:${port}`, sockets };
}

describe.each(transports)('with %s', (_name, transport) => {
  async function connected(options: Partial<ConnectOptions> = {}) {
    const log = { debug() {}, info() {}, error() {}, warn: (_: object, text: string) => warnings.push(text) };
    const all = { endpoints: tunnel.member.address, token: 'secret', consumer: false as const, log, ...options };
    const connection = new Connection(all, transport, { ...fastTuning, membersMs: 1, deniedMs: 20 });
    const client = new QuorateClient(connection);
    onTestFinished(() => client.close());
    await client.registry.listServices('prod');
    await until('the client has learned the address', () => connection.endpoints.find(learned.member.address));
    return {
      client,
      connection,
      put: (timeoutMs = 60_000) => client.config.put('prod/a', '1', { timeoutMs }),
    };
  }
  const otherClusterWarnings = () => warnings.filter((text) => text.includes('another cluster'));

  it.each([
    ['another lineage', staging, laptop],
    ['a restored copy', staging, restored],
    ['another cluster ID, if there is no lineage', { clusterId: 9 }, { clusterId: 8 }],
  ])('sends only anonymous probes to %s, warns once, and returns to the tunnel', async (_, own, other) => {
    [tunnel.ids, learned.ids] = [own, other];
    const { client, put } = await connected();
    await client.registry.view('prod', 'db').ready();
    tunnel.member.kill();
    const written = put();
    await until('the address has been probed again', () => learned.requests.length >= 3);
    await tunnel.member.listen();
    await written;
    await until('the watch is back', () => tunnel.watches.length === 2);
    expect(new Set(learned.requests)).toEqual(new Set(['logout']));
    expect(otherClusterWarnings()).toHaveLength(1);
  });

  it.each([
    ['the same era', staging, staging],
    ['the same cluster ID, if there is no lineage', { clusterId: 9 }, { clusterId: 9 }],
    ['a cluster that has got its lineage since', { clusterId: 9 }, staging],
  ])('fails over to %s after one probe', async (_, own, other) => {
    [tunnel.ids, learned.ids] = [own, other];
    const { put } = await connected();
    expect(learned.requests).toEqual([]);
    tunnel.member.kill();
    await Promise.all([put(), put()]);
    await put();
    expect(learned.requests).toEqual(['logout', ...Array(3).fill('put with credentials')]);
    expect(warnings).toEqual([]);
  });

  it('follows the replacement of all members', async () => {
    const { put, connection } = await connected();
    tunnel.member.kill();
    learned.advertised = third.advertised = [learned.member.address, third.member.address];
    await until(
      'the client has learned the third',
      async () => (await put()) && connection.endpoints.find(third.member.address),
    );
    learned.member.kill();
    await put();
    expect(third.requests).toEqual(['logout', 'put with credentials']);
  });

  it('gives a member without a lineage only a request for its status', async () => {
    learned.ids = { clusterId: 9 };
    const { client, put } = await connected();
    await client.cluster.status({ endpoint: learned.member.address });
    tunnel.member.kill();
    const written = put();
    await until('the address has been probed again', () => learned.requests.length >= 4);
    expect(learned.requests.filter((name) => name !== 'logout')).toEqual(['status with credentials']);
    learned.ids = staging;
    await written;
    expect(warnings).toEqual([]);
  });

  it('uses the address once it leads to the right cluster', async () => {
    learned.ids = laptop;
    const { put } = await connected();
    tunnel.member.kill();
    const written = put();
    await until('the client has warned', () => otherClusterWarnings().length > 0);
    learned.ids = staging;
    await written;
  });

  it('probes each new connection, because another cluster may have taken the address', async () => {
    const { put, connection } = await connected();
    tunnel.member.kill();
    await put();
    learned.member.kill();
    await until('the connection is closed', () => connection.selector.current.main.result === undefined);
    learned.ids = laptop;
    learned.requests.length = 0;
    await learned.member.listen();
    const written = put();
    await until('the client has warned', () => otherClusterWarnings().length > 0);
    await tunnel.member.listen();
    await written;
    expect(new Set(learned.requests)).toEqual(new Set(['logout']));
  });

  it.each([
    ['rebuilt', laptop],
    ['restored', restored],
  ])('follows a configured endpoint to a %s cluster, and then trusts its members', async (_, ids) => {
    const { client, put } = await connected();
    tunnel.ids = learned.ids = ids;
    await put();
    tunnel.member.kill();
    await put();
    await client.registry.view('prod', 'db').ready();
    expect(learned.requests).toEqual(['logout', 'put with credentials', 'watch']);
  });

  it('trusts a restored member that started before the configured one, once that has', async () => {
    const { put } = await connected();
    tunnel.member.kill();
    tunnel.ids = learned.ids = restored;
    const written = put();
    await until('the client has warned', () => otherClusterWarnings().length > 0);
    await tunnel.member.listen();
    await written;
    tunnel.member.kill();
    await put();
    expect(learned.requests.at(-1)).toBe('put with credentials');
  });

  it('moves its watches from a learned member when a configured endpoint shows a rebuilt cluster', async () => {
    const { client } = await connected();
    tunnel.member.kill();
    await client.registry.view('prod', 'db').ready();
    tunnel.ids = laptop;
    await tunnel.member.listen();
    await untilSucceeds('the endpoint responds', () => client.cluster.status({ endpoint: tunnel.member.address }));
    await until('the watch has moved', () => tunnel.watches.length > 0);
  });

  it('ends a call at its deadline while the probe is pending', async () => {
    const { client } = await connected();
    learned.member.onUnary(authService.logout, () => {});
    const status = client.cluster.status({ endpoint: learned.member.address, timeoutMs: 30 });
    await expect(status).rejects.toMatchObject({ reason: 'DEADLINE_EXCEEDED' });
  });

  it('reopens a stale watch on a new connection to its only usable address, once that has a quorum', async () => {
    learned.ids = laptop;
    third.advertised = tunnel.advertised;
    let ready: Recorded | undefined = tunnel;
    const { address, sockets } = await balancer(() => ready);
    const { client } = await connected({ endpoints: address });
    await client.registry.view('prod', 'db').ready();
    const staleUntil = (what: string, condition: () => boolean) =>
      until(what, () => {
        tunnel.reportStale();
        return condition();
      });
    await staleUntil('new connections have reached the same member', () => sockets.length >= 3);
    ready = undefined;
    await staleUntil('new connections have failed', () => sockets.length >= 6);
    // The first connection still serves stale data.
    expect(sockets[0]?.destroyed).toBe(false);
    expect(tunnel.watches.at(-1)?.cancelled).toBe(false);
    ready = third;
    await staleUntil('the watch has moved', () => third.watches.length > 0);
    await until('the first connection is closed', () => sockets[0]?.destroyed);
  });
});

it('logs in at a configured endpoint before it asks a learned member without a lineage for its status', async () => {
  learned.ids = { clusterId: 9 };
  tunnel.member.onUnary(authService.login, (_, call) => call.respond({ session: 's' }));
  const servers = { endpoints: [tunnel.member.address], tls: undefined, user: 'ann', password: 'secret' };
  const known = new KnownCluster();
  known.note(tunnel.member.address, clusterOf(staging));
  const endpoint = learned.member.address;
  await withLearned(servers, { cluster: known, addresses: [endpoint] }, (client) =>
    client.cluster.status({ endpoint }),
  );
  expect(learned.requests).toEqual(['logout', 'status with credentials']);
});

it('keeps a lineage until a configured endpoint with data and a quorum reports another', () => {
  const known = new KnownCluster();
  const verdicts = () => ['9-1', '9-2', '9', '8-1'].map((each) => known.verdictOn(each));
  known.note('a', '9-1');
  known.note('a', '9');
  expect(verdicts()).toEqual(['same', 'other', 'unknown', 'other']);
  known.note('a', '9-2', true);
  expect(verdicts()).toEqual(['same', 'same', 'unknown', 'other']);
  known.note('a', '9-2');
  expect(verdicts()).toEqual(['other', 'same', 'unknown', 'other']);
});

it('tells the eras of one lineage apart', () => {
  const known = new KnownCluster();
  const verdicts = () => ['9-1-a', '9-1-b', '9-2-a', '9'].map((each) => known.verdictOn(each));
  known.note('a', '9');
  expect(verdicts()).toEqual(['same', 'same', 'same', 'same']);
  known.note('a', '9-1-a', true);
  known.note('a', '9');
  expect(verdicts()).toEqual(['same', 'other', 'other', 'unknown']);
});
