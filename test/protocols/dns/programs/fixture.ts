/** Fixture with a member that serves DNS, instances that serve HTTP, and the external program under test. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import path from 'node:path';
import type { InstanceStatus, QuorateClient } from '../../../../src/client/index.js';
import { TestCluster } from '../../../support/cluster.js';
import { Programs } from '../../../support/programs.js';

export interface InstanceSpec {
  readonly namespace: string;
  readonly service: string;
  /** A loopback address, which is also the instance ID. */
  readonly address: string;
  readonly port: number;
  readonly ports?: Readonly<Record<string, number>>;
}

export class DnsFixture {
  private readonly servers: Server[] = [];
  readonly programs = new Programs();

  private constructor(
    private readonly cluster: TestCluster,
    private readonly registry: QuorateClient['registry'],
    /** The member's DNS address. */
    readonly dns: { readonly host: string; readonly port: number },
  ) {}

  static async start(): Promise<DnsFixture> {
    const cluster = await TestCluster.start({ members: 1, dns: true, settings: 'dns: { namespace: prod, ttl: 0s }' });
    const [host = '', port] = cluster.member('n1').dns?.split(':') ?? [];
    return new DnsFixture(cluster, cluster.client().registry, { host, port: Number(port) });
  }

  /** Registers an instance and starts an HTTP server that responds with "SERVICE.NAMESPACE at ADDRESS". */
  async serve(place: InstanceSpec): Promise<void> {
    const { namespace, service, address, port, ports = {} } = place;
    for (const each of new Set([port, ...Object.values(ports)])) {
      if (each === 0) continue;
      const server = createServer((_request, response) => response.end(`${service}.${namespace} at ${address}`));
      this.servers.push(server);
      server.listen(each, address);
      await once(server, 'listening');
    }
    await this.register(place);
  }

  /** Registers an instance without starting a server. */
  async register({ namespace, service, address, port, ports = {} }: InstanceSpec): Promise<void> {
    const instance = { namespace, service, id: address, address, port, ports };
    await this.registry.grant(instance, { ttlMs: 600_000, timeoutMs: 60_000 });
  }

  async setStatus({ namespace, service, address }: InstanceSpec, status: InstanceStatus): Promise<void> {
    await this.registry.setStatus({ namespace, service, id: address }, status);
  }

  /** Writes a configuration file into the cluster directory and returns its path. */
  async write(name: string, text: string): Promise<string> {
    const file = path.join(this.cluster.directory, name);
    await writeFile(file, text);
    return file;
  }

  get directory(): string {
    return this.cluster.directory;
  }

  async clear(): Promise<void> {
    await this.programs.endAll();
    for (const server of this.servers) {
      server.closeAllConnections();
      server.close();
    }
    await this.cluster.stop();
  }
}

/** Sends several requests and returns the distinct response bodies, sorted. Returns undefined if a request fails. */
export async function answers(url: string, requests = 12): Promise<string | undefined> {
  const found = new Set<string>();
  for (let i = 0; i < requests; i++) {
    const response = await fetch(url, { signal: AbortSignal.timeout(5_000) }).catch(() => undefined);
    if (!response?.ok) return undefined;
    found.add(await response.text());
  }
  return [...found].sort().join(', ');
}
