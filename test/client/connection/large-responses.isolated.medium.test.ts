/**
 * Large responses on a thin link, in virtual time. The members do not pace, so a whole window is queued
 * ahead of every small response.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { Connection } from '../../../src/client/connection/connection.js';
import { defaultTuning } from '../../../src/client/options.js';
import { QuorateClient } from '../../../src/client/quorate-client.js';
import { SyncDirectory } from '../../../src/programs/sync/directory.js';
import { Sync } from '../../../src/programs/sync/sync.js';
import { removeDirectory, temporaryDirectory } from '../../../src/testing/cleanup.js';
import { configService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { Link } from '../../chaos/link.js';
import { freezeTime, timeUntil, untilWithin } from '../../support/virtual-time.js';
import { FakeCluster } from '../fake-server.js';
import { transports } from './http2-server.js';

const { hedgeAfterMs, startMs, watchQuietMs } = defaultTuning;
const megabit = 125_000;
const header = { clusterId: 1, memberId: 1, term: 1, revision: 5 };
const documentOf = (key: string, bytes: number) => ({ namespace: 'prod', key, value: Buffer.alloc(bytes, 'x') });
const patient = { timeoutMs: 600_000 };

/** Records how a promise has ended. */
function track(promise: Promise<unknown>) {
  const outcome = { is: 'pending' };
  promise.then(
    () => Object.assign(outcome, { is: 'done' }),
    ({ reason }) => Object.assign(outcome, { is: reason }),
  );
  return outcome;
}
const timeUntilEnd = (outcome: { is: string }, limitMs = 100_000) => timeUntil(() => outcome.is !== 'pending', limitMs);
const pass = (ms: number) => timeUntil(() => false, ms);

/** Call this before connect(), so that the directory is removed after the client has closed. */
function scratchDirectory(): string {
  const directory = temporaryDirectory('quorate-large-');
  onTestFinished(() => removeDirectory(directory));
  return directory;
}

describe.each(transports)('%s', (_name, openTransport) => {
  /** A get's key is the size of its response, and "hang" gets none from the first member. */
  async function connect(bytesPerSecond: number, cacheDir?: string) {
    const cluster = await FakeCluster.start(2);
    const links = cluster.members.map(({ address }) => new Link(Number(address.split(':')[1])));
    const endpoints = await Promise.all(links.map(async (link) => `127.0.0.1:${await link.open()}`));
    /** The requests that the second member has received, and everything that the client has logged. */
    const atSecond: string[] = [];
    const logged: string[] = [];
    for (const [position, member] of cluster.members.entries()) {
      member.onUnary(configService.get, ({ key }, call) => {
        if (position === 1) atSecond.push(key);
        if (key !== 'hang' || position === 1) call.respond({ header, document: documentOf(key, Number(key) || 1) });
      });
    }
    const note = (_fields: object, message: string) => logged.push(message);
    const log = { debug() {}, info: note, warn: note, error: note };
    freezeTime();
    const connection = new Connection({ endpoints, cacheDir, log, random: () => 0 }, openTransport);
    const client = new QuorateClient(connection);
    onTestFinished(() => {
      void client.close();
      for (const link of links) link.close();
      return cluster.stop();
    });
    await client.config.get('prod/1');
    for (const link of links) link.throttle(bytesPerSecond);
    const get = (key: string | number, options?: typeof patient) => track(client.config.get(`prod/${key}`, options));
    /** Serves each watch a snapshot in parts of 512 KiB, and returns the members that were asked. */
    const serveSnapshot = (parts: number, onAsked?: () => void) => {
      const asked: number[] = [];
      for (const [position, member] of cluster.members.entries())
        member.onStream(configService.watch, (_request, stream) => {
          asked.push(position);
          onAsked?.();
          for (let part = 1; part <= parts; part++)
            stream.send({ header, snapshot: { documents: [documentOf(`app/${part}`, 2 ** 19)], more: part < parts } });
        });
      return asked;
    };
    return { cluster, links, connection, client, get, serveSnapshot, atSecond, logged };
  }

  describe.each([
    ['256 kbit/s', megabit / 4],
    ['1 Mbit/s', megabit],
  ])('at %s', (_rate, bytesPerSecond) => {
    it('stays with a member whose response is arriving, and sends a call behind it on a second connection', async () => {
      const { get, links, atSecond, logged } = await connect(bytesPerSecond);
      const large = get(1_000_000, patient);
      await pass(100);
      const small = get(1, patient);
      expect(await timeUntilEnd(small)).toBeLessThanOrEqual(2_000);
      expect(await timeUntilEnd(get(2))).toBeLessThanOrEqual(500);
      await timeUntilEnd(large);
      expect([large.is, small.is, atSecond, logged, links[0]?.accepted]).toEqual(['done', 'done', [], [], 2]);
    });

    it('completes a small call within its timeout if a second connection is refused', async () => {
      const { get, links, atSecond, logged } = await connect(bytesPerSecond);
      links[0]?.stopListening();
      get(1_000_000, patient);
      await pass(100);
      const small = get(1);
      await timeUntilEnd(small);
      expect([small.is, atSecond, logged]).toEqual(['done', ['1'], []]);
    });

    it.each([
      ['waits with bulk writes behind a large response', patient.timeoutMs, 0],
      ['sends bulk writes to another member before they time out', 6_000, 1],
    ])('%s, if a second connection is refused', async (_what, timeoutMs, expected) => {
      const { cluster, client, links, get } = await connect(bytesPerSecond);
      links[0]?.stopListening();
      const asked: number[] = [];
      for (const [position, member] of cluster.members.entries())
        member.onBulk((_request, stream) => {
          asked.push(position);
          stream.respond({ header, upTo: 1 });
        });
      get(1_000_000, patient);
      await pass(100);
      const bulk = client.bulk({ timeoutMs });
      const written = track(bulk.put('a', 'x').then(() => bulk.flush()));
      await timeUntilEnd(written);
      expect([written.is, asked]).toEqual(['done', [expected]]);
    });

    it.each([3_000, 10_000, 30_000])('keeps a lease of %i ms, without a failover', async (ttlMs) => {
      const { cluster, client, get, logged } = await connect(bytesPerSecond);
      const renewedAt: number[] = [];
      cluster.member(0).onUnary(registryService.register, (_request, call) => {
        renewedAt.push(performance.now());
        call.respond({ header, lease: 'a', ttlMs });
      });
      for (const member of cluster.members)
        member.onKeepAlive(({ lease }, stream) => {
          renewedAt.push(performance.now());
          stream.write({ header, lease, ttlMs });
        });
      const instance = { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 80 };
      await timeUntilEnd(track(client.registry.register(instance, { ttlMs })));
      const large = get(1_000_000, patient);
      await timeUntilEnd(large);
      const gaps = [...renewedAt.slice(1), performance.now()].map((at, n) => at - (renewedAt[n] ?? 0));
      expect(Math.max(...gaps)).toBeLessThan(ttlMs);
      expect([large.is, logged]).toEqual(['done', []]);
    });

    it('receives a snapshot from one member, without a warning', async () => {
      const { client, serveSnapshot, logged } = await connect(bytesPerSecond);
      // This outlasts the first ping of grpc-js itself.
      const asked = serveSnapshot(4);
      const ready = track(client.config.view({ namespace: 'prod' }).ready(patient));
      await timeUntilEnd(ready);
      expect([ready.is, asked, logged]).toEqual(['done', [0], []]);
    });
  });

  it('renews at once a lease whose grant was queued behind a large response', async () => {
    const { cluster, client, get } = await connect(megabit);
    const renewedAt: number[] = [];
    cluster.member(0).onUnary(registryService.register, (_request, call) => {
      renewedAt.push(performance.now());
      call.respond({ header, lease: 'a', ttlMs: 9_000 });
    });
    cluster.member(0).onKeepAlive(() => renewedAt.push(performance.now()));
    get(850_000, patient);
    await pass(100);
    const instance = { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 80 };
    track(client.registry.register(instance, { ttlMs: 9_000 }));
    await timeUntil(() => renewedAt.length === 2, 20_000);
    expect(renewedAt).toHaveLength(2);
    expect(Math.max(...renewedAt) - Math.min(...renewedAt)).toBeLessThan(9_000);
  });

  describe('a binding with a cache file', () => {
    async function bind(bytesPerSecond: number, parts: number) {
      const file = path.join(scratchDirectory(), 'cache.json');
      const stage = await connect(0);
      writeFileSync(file, JSON.stringify({ format: 'quorate-binding-1', of: 'prod/app/', documents: [] }));
      const asked = stage.serveSnapshot(parts, () => {
        for (const link of stage.links) link.throttle(bytesPerSecond);
      });
      const binding = stage.client.config.bind('prod', 'app', z.object({}), { file });
      onTestFinished(async () => {
        const closing = track(stage.client.close());
        await untilWithin(10_000, 'the client has closed', () => closing.is !== 'pending');
      });
      // Reading the file takes real time.
      await untilWithin(0, 'the binding watches', () => asked.length > 0);
      return { ...stage, asked, binding, ready: track(binding.ready(patient)) };
    }

    it('starts from a healthy cluster, even if a registration gives up waiting', async () => {
      const { client, asked, binding, ready } = await bind(megabit, 4);
      track(client.registry.register({ namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 80 }));
      await timeUntilEnd(ready);
      expect([binding.origin, asked]).toEqual(['store', [0]]);
    });

    it.each([
      ['an endless snapshot', megabit / 4, 10 * startMs],
      ['a trickle', 500, startMs],
    ])('starts from the file despite %s', async (_what, bytesPerSecond, waitMs) => {
      const { asked, binding, ready } = await bind(bytesPerSecond, 8);
      expect(await timeUntilEnd(ready)).toBeLessThanOrEqual(waitMs + 100);
      expect(binding.origin).toBe('file');
      if (waitMs > startMs) expect(asked).toEqual([0]);
    });
  });

  it('starts a view of a service from a slow snapshot, not from its cache', async () => {
    const file = path.join(scratchDirectory(), 'prod%2Fweb.instances.json');
    const { cluster, client } = await connect(megabit, path.dirname(file));
    const startView = async (ids: string[], bytes: number) => {
      const web = { namespace: 'prod', service: 'web', port: 80, weight: 100, status: 1, health: 1 } as const;
      const instances = ids.map((id) => ({ ...web, id, address: id, metadata: { padding: 'x'.repeat(bytes) } }));
      cluster
        .member(0)
        .onStream(registryService.watch, (_request, stream) => stream.send({ header, snapshot: { instances } }));
      const view = client.registry.view('prod', 'web');
      await timeUntilEnd(track(view.ready(patient)));
      const found = [...view.current.keys()];
      view.close();
      const isCached = () => existsSync(file) && readFileSync(file, 'utf8').includes(`"id":"${found[0]}"`);
      await untilWithin(0, 'the list is cached', isCached);
      return found;
    };
    await startView(['cached'], 0);
    expect(await startView(['a', 'b'], 2 ** 19)).toEqual(['a', 'b']);
  });

  it('syncs a directory from a slow snapshot without reporting an outage', async () => {
    const parent = scratchDirectory();
    const { connection, serveSnapshot } = await connect(megabit);
    const asked = serveSnapshot(4);
    const scope = { namespace: 'prod', prefix: 'app/' };
    const directory = await SyncDirectory.open(path.join(parent, 'app'), scope, () => {});
    const events: string[] = [];
    const report = (event: string) => void events.push(event);
    const sync = new Sync(connection, { scope, directory, reload: async () => {}, connectMs: startMs, report });
    onTestFinished(async () => {
      await sync.close();
      await directory.unlock();
    });
    await sync.start();
    await pass(20_000);
    // Writing the files takes real time.
    await untilWithin(0, 'the sync has reported', () => events.length > 0);
    expect([events, asked]).toEqual([['synced'], [0]]);
  });

  it('leaves a member that freezes during a response as quickly as a silent one', async () => {
    const { get, links, atSecond } = await connect(megabit);
    get(1_000_000, patient);
    await pass(4_000);
    links[0]?.block('listener');
    expect(await timeUntil(() => atSecond.length > 0, 20_000)).toBeLessThanOrEqual(hedgeAfterMs + 100);
  });

  it('leaves a member that freezes during a snapshot as quickly as a silent one', async () => {
    const { client, links, serveSnapshot } = await connect(megabit / 4);
    const asked = serveSnapshot(2);
    client.config.view({ namespace: 'prod' });
    await pass(8_000);
    expect(asked).toEqual([0]);
    links[0]?.block('listener');
    expect(await timeUntil(() => asked.length > 1, 20_000)).toBeLessThanOrEqual(1.25 * watchQuietMs);
  });

  it('fails a call at its deadline although its response is arriving', async () => {
    const { get } = await connect(megabit / 4);
    const large = get(1_000_000);
    expect([await timeUntilEnd(large), large.is]).toEqual([10_000, 'DEADLINE_EXCEEDED']);
  });

  it.each([
    ['small messages', 2_000, megabit],
    ['large messages that arrive at once', 100_000, 1e12],
  ])('does not take %s on another stream for progress', async (_what, bytes, bytesPerSecond) => {
    const { cluster, client, get, atSecond } = await connect(bytesPerSecond);
    cluster.member(0).onStream(configService.watch, (_request, stream) => {
      let revision = header.revision;
      stream.send({ header, snapshot: { documents: [] } });
      setInterval(() => {
        stream.send({ header: { ...header, revision: ++revision }, changes: { documents: [documentOf('a', bytes)] } });
      }, 50);
    });
    client.config.view({ namespace: 'prod' });
    await pass(500);
    get('hang');
    expect(await timeUntil(() => atSecond.length > 0, 20_000)).toBeLessThanOrEqual(hedgeAfterMs + 200);
  });
});
