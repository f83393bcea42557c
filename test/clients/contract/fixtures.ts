/** The clusters that all scenarios share. Each starts at its first use, and no scenario disturbs one. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { packageFile } from '../../../src/base/package.js';
import { connect, type QuorateClient } from '../../../src/client/index.js';
import { Network } from '../../chaos/network.js';
import { runOrThrow } from '../../compat/processes.js';
import { TestCluster, type TestClusterOptions } from '../../support/cluster.js';
import { freePort, releasePort } from '../../support/ports.js';
import { saveBackup } from '../../support/restore.js';
import { expectSoon } from './expectations.js';

export interface Site {
  readonly cluster: TestCluster;
  /** The address of the first member. */
  readonly endpoint: string;
  readonly admin: QuorateClient;
}

export const longLease = { ttlMs: 3_600_000 };
/** Is "newer" in the original of the `restored` fixture, and "older" in its copy. */
export const revertedDocument = 'restored/app';
/** Source addresses from which the `secure` fixture accepts plain text, and does not. */
export const sources = { plain: '127.0.0.2', tlsOnly: '127.0.0.3' };
const timeoutMs = 60_000;

function lazily<T>(create: () => Promise<T>): () => Promise<T> {
  let created: Promise<T> | undefined;
  return () => {
    created ??= create();
    return created;
  };
}

export class Fixtures {
  private readonly cleanups: (() => unknown)[] = [];
  private readonly ports: number[] = [];

  /** @param script the `quorate` command that runs the members */
  constructor(private readonly script = packageFile('dist/cli/main.js')) {}

  readonly main = lazily(() => this.start({}));

  /** Gives `main` a master key, so that it can store secrets. */
  readonly masterKey = lazily(async () => {
    const { cluster, endpoint } = await this.main();
    const secrets = (...words: string[]) =>
      runOrThrow([process.execPath, this.script, 'secrets', ...words], { cwd: cluster.directory });
    await secrets('keygen', 'k1');
    await secrets('use', 'k1', '--endpoints', endpoint);
  });

  /** Has the same name as `main`, as two clusters with the default name do. */
  readonly other = lazily(() => this.start({}));

  /** A cluster, and a copy that was restored from its backup at another address. */
  readonly restored = lazily(async () => {
    const original = await this.other();
    await original.admin.config.put(revertedDocument, 'older');
    const copy = await this.start({}, async ({ directory }) => {
      const backup = path.join(directory, 'backup');
      await saveBackup(original.cluster, backup);
      await runOrThrow([process.execPath, this.script, 'backup', 'restore', backup], { cwd: directory });
    });
    await original.admin.config.put(revertedDocument, 'newer');
    return { original, copy };
  });

  /** Requires TLS, and authentication with a token or a client certificate. */
  readonly secure = lazily(async (): Promise<Site> => {
    const site = await this.start({ tls: { clients: 'optional', plain: ['127.0.0.1', sources.plain] } });
    const root = { user: 'root', password: 'only an example' };
    await site.admin.auth.enable(root.user, root.password);
    return { ...site, admin: this.adminOf(site.cluster, root) };
  });

  /**
   * Five members, two of which were cut off one after the other. The only instance of `service` is "oldest" for the
   * first of those, "old" for the second, and "current" for the majority.
   */
  readonly partitioned = lazily(async () => {
    const network = new Network();
    this.cleanups.push(() => network.close());
    const site = await this.start({ members: 5, detours: network.detours }, async ({ members, directory }) => {
      for (const member of members) await network.add(member, directory);
    });
    const { cluster } = site;
    const leader = await cluster.leader();
    const [first = '', second = ''] = cluster.others(leader);
    const { registry } = cluster.pinned(leader);
    const instance = { namespace: 'partitioned', service: 'db', address: '127.0.0.1', port: await this.freePort() };
    const cutOff = async (name: string, id: string) => {
      await registry.grant({ ...instance, id }, { ...longLease, timeoutMs });
      const member = cluster.pinned(name);
      await member.registry.listInstances('partitioned', 'db', { timeoutMs });
      for (const other of cluster.others(name)) {
        network.block(name, other);
        network.block(other, name);
      }
      await registry.deregister({ ...instance, id }, { timeoutMs });
      await expectSoon(async () => assert.equal((await member.cluster.status()).leaderName, ''));
      // It forgets its leader up to an election timeout before it serves stale lists. Until then, it holds a poll for
      // longer than a library waits.
      const { client } = cluster.member(name);
      await expectSoon(async () => {
        const response = await fetch(`http://${client}/api/v1/services/partitioned/db?stale=fallback`);
        assert.equal(response.status, 200, await response.text());
      });
      return client;
    };
    const [oldest, old] = [await cutOff(first, 'oldest'), await cutOff(second, 'old')];
    await registry.grant({ ...instance, id: 'current' }, { ...longLease, timeoutMs });
    return { ...site, service: 'partitioned/db', oldest, old, current: cluster.member(leader).client };
  });

  /** A port that drops connection attempts, as a dead host does: its accept queue is full, and its thread is blocked. */
  readonly deadPort = lazily(async () => {
    const port = await this.freePort();
    const worker = new Worker(
      `require('node:net').createServer().listen({ host: '127.0.0.1', port: ${port}, backlog: 1 }, () => {
        require('node:worker_threads').parentPort.postMessage('listening');
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      })`,
      { eval: true, execArgv: [] },
    );
    await once(worker, 'message');
    const sockets = Array.from({ length: 4 }, () => connectTcp(port, '127.0.0.1').on('error', () => {}));
    this.cleanups.push(() => worker.terminate(), ...sockets.map((socket) => () => socket.destroy()));
    await Promise.any(sockets.map((socket) => once(socket, 'connect')));
    return port;
  });

  /**
   * Reserves a port until the clusters have stopped, because an instance may still be registered at it. A process that
   * runs the contract against every release would run out of ports if it kept them.
   */
  async freePort(): Promise<number> {
    const port = await freePort();
    this.ports.push(port);
    return port;
  }

  async close(): Promise<void> {
    for (const cleanup of this.cleanups.splice(0).reverse()) await cleanup();
    for (const port of this.ports.splice(0)) releasePort(port);
  }

  private async start(options: TestClusterOptions, prepare?: (cluster: TestCluster) => Promise<void>): Promise<Site> {
    const cluster = await TestCluster.prepare({ members: 1, ...options });
    this.cleanups.push(() => cluster.stop());
    await prepare?.(cluster);
    for (const { name } of cluster.members) cluster.boot(name, { script: this.script });
    await cluster.leader();
    return { cluster, endpoint: cluster.member('n1').client, admin: this.adminOf(cluster, { anonymous: true }) };
  }

  private adminOf({ endpoints, tls }: TestCluster, login: object): QuorateClient {
    const admin = connect({ endpoints, tls, timeoutMs, consumer: false, ...login });
    this.cleanups.push(() => admin.close());
    return admin;
  }
}
