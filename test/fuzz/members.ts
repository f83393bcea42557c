/** The real members of a round: sandboxed by fence.mjs, and monitored for crashes and errors. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { nacosGrpcOffset } from '../../src/base/settings/nacos-ports.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';
import { abridged, Failure } from './failure.js';
import { writeKeyFile } from './key-file.js';
import { Link } from './link.js';
import type { DnsClient } from './wire/dns.js';
import { hangMs } from './wire/http.js';

/** The only expected error: a temporary change cannot be undone because a later request edited its document. */
const notUndone = /"msg":"proposal \d+ is due, but /;

/** These protocols give up within seconds, before their clients do. A starved member can need longer for a correct read. */
const patientWaits = { nacosWaitMs: 30_000, eurekaWaitMs: 30_000, etcdWaitMs: 30_000, zookeeperWaitMs: 30_000 };

export interface Stall {
  readonly member: string;
  readonly ms: number;
  /** When it ended, by the wall clock. */
  readonly atMs: number;
}

export class Members {
  readonly links: readonly Link[];
  private shouldRun = false;

  private constructor(
    readonly cluster: TestCluster,
    private readonly dns: DnsClient,
    private readonly mockPorts: readonly number[],
  ) {
    this.links = cluster.members.map(
      (member) =>
        new Link(
          member.client,
          { address: member.dns ?? '', client: dns },
          new Link(member.nacos ?? ''),
          new Link(member.xds ?? ''),
        ),
    );
  }

  static async prepare(dns: DnsClient, mockPorts: readonly number[], peers: readonly string[]): Promise<Members> {
    const cluster = await TestCluster.prepare({
      dns: true,
      nacos: true,
      xds: true,
      timers: 'default',
      limits: patientWaits,
      // Whatever a member prints at this level is a failure, Node's own warnings included.
      logLevel: 'error',
      settings: [
        `eureka: ${JSON.stringify({ peers })}`,
        'zookeeper: { discovery: [/services] }',
        'apollo: { enabled: true, publicNamespaces: [infra/db] }',
      ].join('\n'),
    });
    await writeKeyFile(cluster.directory);
    return new Members(cluster, dns, mockPorts);
  }

  async start(): Promise<void> {
    const { cluster } = this;
    const portOf = (address = '') => Number(address.split(':')[1]);
    const shared = [...this.mockPorts, this.dns.port, ...cluster.members.map(({ peer }) => portOf(peer))];
    for (const { name, client, nacos, xds } of cluster.members) {
      // A busy member connects to its own ports, to measure their listen backlog.
      const own = [...[client, nacos, xds].map(portOf), portOf(nacos) + nacosGrpcOffset];
      const stalls = encodeURIComponent(this.stallFile(name));
      cluster.boot(name, {
        preload: new URL(`preload.mjs?ports=${[...shared, ...own]}&stalls=${stalls}`, import.meta.url),
      });
    }
    this.shouldRun = true;
    const isReady = (link: Link) =>
      link.http({ method: 'GET', path: '/readyz' }, undefined).then(
        ({ status }) => status === 200,
        () => false,
      );
    for (const link of this.links)
      await until(`${link.address} is ready`, () => !this.shouldRun || isReady(link), 60_000, 100);
  }

  /** Stops one member gracefully and kills the others, to cover both a clean restart and crash recovery. */
  async restart(): Promise<void> {
    const { cluster } = this;
    this.shouldRun = false;
    for (const link of this.links) link.disconnect();
    const [first = '', ...others] = cluster.members.map(({ name }) => name);
    const timer = setTimeout(() => void cluster.kill(first), hangMs);
    const code = await cluster.signal(first, 'SIGTERM');
    clearTimeout(timer);
    if (code !== 0) throw new Failure(`${first} exited with code ${code} after SIGTERM, expected 0`);
    await Promise.all(others.map((name) => cluster.kill(name)));
    await this.start();
  }

  /** The first sign that a member has exited, logged an error or sent malformed DNS. */
  problem(): string | undefined {
    const { cluster } = this;
    for (const name of cluster.started) {
      const lines = cluster.output(name).split('\n');
      const unexpected = lines.filter((line) => !notUndone.test(line)).slice(0, 3);
      const output = abridged(unexpected.join('\n').replaceAll('\\n', '\n'), 4_000);
      if (this.shouldRun && !cluster.isRunning(name)) return `${name} exited: ${output}`;
      if (output !== '') return `${name} printed: ${output}`;
    }
    return this.dns.malformed[0];
  }

  /** The longest event loop stall of any member so far, across restarts. */
  async longestStall(): Promise<Stall | undefined> {
    const stalls: Stall[] = [];
    for (const { name: member } of this.cluster.members) {
      const text = await readFile(this.stallFile(member), 'utf8').catch(() => '');
      for (const [, ms, atMs] of text.matchAll(/^(\d+) (\d+)$/gm))
        stalls.push({ member, ms: Number(ms), atMs: Number(atMs) });
    }
    return stalls.sort((a, b) => b.ms - a.ms)[0];
  }

  private stallFile(member: string): string {
    return path.join(this.cluster.directory, `${member}.stalls`);
  }

  async stop(): Promise<void> {
    this.shouldRun = false;
    for (const link of this.links) link.disconnect();
    await this.cluster.stop();
  }
}
