/** Three members whose peer links can be cut, and the document and the service that all programs follow. */
import { setTimeout as pause } from 'node:timers/promises';
import type { QuorateClient } from '../../../src/client/index.js';
import { Network } from '../../chaos/network.js';
import { TestCluster } from '../../support/cluster.js';
import { freePort } from '../../support/ports.js';
import { untilSucceeds } from '../../support/until.js';

/** The names that the plain gRPC examples use. */
export const subject = { namespace: 'demo', service: 'greeter', key: 'greeting' };
export const dnsName = 'members.test';
const probeEveryMs = 500;

export interface SiteOptions {
  /** The host of the members' client addresses. */
  readonly host: string;
  /** The `quorate` command that runs the members. */
  readonly script: string | undefined;
}

/** What a current program has: the document's value, and the port of the test's instance. */
export interface Version {
  readonly value: string;
  readonly port: number;
}

export class Site {
  /** The members that pass `/readyz`. */
  readonly ready = new Set<string>();
  readonly versions: Version[] = [];
  /** The member that the programs start on. */
  first = '';
  /** Until this is true, the programs can reach only that member. */
  isOpen = false;
  /** Called when a member has stopped or is about to start, and when `isOpen` changes. */
  readonly listeners = new Set<() => Promise<unknown>>();
  private readonly clients = new Map<string, QuorateClient>();
  private readonly stopping = new AbortController();

  private constructor(
    readonly cluster: TestCluster,
    private readonly network: Network,
    private readonly script: string | undefined,
  ) {}

  static async start({ host, script }: SiteOptions): Promise<Site> {
    const network = new Network();
    const settings = `http: { hosts: [${dnsName}] }\nconsul: { namespace: ${subject.namespace} }`;
    const cluster = await TestCluster.prepare({
      clientHost: host,
      timers: 'default',
      detours: network.detours,
      settings,
    });
    const site = new Site(cluster, network, script);
    try {
      for (const member of cluster.members) await network.add(member, cluster.directory);
      for (const name of site.names) cluster.boot(name, { script });
      for (const name of site.names) void site.probe(name);
      await site.untilReady();
      return site;
    } catch (error) {
      await site.stop();
      throw error;
    }
  }

  get names(): string[] {
    return this.cluster.members.map(({ name }) => name);
  }

  addressOf(name: string): string {
    return this.cluster.member(name).client;
  }

  /** A client of a member that the event spares. */
  get admin(): QuorateClient {
    const [name = ''] = this.cluster.others(this.first);
    if (!this.clients.has(name)) this.clients.set(name, this.cluster.pinned(name));
    return this.clients.get(name) as QuorateClient;
  }

  /** Changes the document, and replaces the test's instance. */
  async publish(): Promise<Version> {
    const { config, registry } = this.admin;
    const { namespace, service, key } = subject;
    const [old, next] = [this.versions.at(-1), { value: `v${this.versions.length + 1}`, port: await freePort() }];
    const timeoutMs = 60_000;
    await this.add(service, next.port);
    if (old) await registry.deregister({ namespace, service, id: String(old.port) }, { timeoutMs });
    await config.put(`${namespace}/${key}`, next.value, { timeoutMs });
    this.versions.push(next);
    return next;
  }

  /** Registers an instance whose ID is its port. */
  async add(service: string, port: number): Promise<void> {
    const instance = { namespace: subject.namespace, service, id: String(port), address: '127.0.0.1', port };
    await this.admin.registry.grant(instance, { ttlMs: 3_600_000, timeoutMs: 60_000 });
  }

  async setOpen(isOpen: boolean): Promise<void> {
    this.isOpen = isOpen;
    await this.notify();
  }

  /** Drops the packets between a member and its peers. */
  cutOff(name: string): void {
    for (const other of this.cluster.others(name)) {
      this.network.block(name, other);
      this.network.block(other, name);
    }
  }

  async stopMember(name: string, signal: NodeJS.Signals): Promise<void> {
    await this.cluster.signal(name, signal);
    this.network.memberGone(name);
    await this.notify();
  }

  /** Ends all faults. */
  async heal(): Promise<void> {
    this.network.heal(Math.random);
    for (const name of this.names.filter((each) => !this.cluster.isRunning(each))) {
      await this.network.memberStarts(name);
      this.cluster.boot(name, { script: this.script });
    }
    await this.notify();
    await this.untilReady();
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    await this.cluster.stop();
    this.network.close();
  }

  private async notify(): Promise<void> {
    await Promise.all([...this.listeners].map((listener) => listener()));
  }

  private async untilReady(): Promise<void> {
    await this.cluster.leader();
    await untilSucceeds('all members are ready', () => this.ready.size === this.names.length);
  }

  /** Probes a member as a load balancer does. */
  private async probe(name: string): Promise<void> {
    for (; !this.stopping.signal.aborted; await pause(probeEveryMs)) {
      const isReady = await fetch(`http://${this.addressOf(name)}/readyz`, { signal: AbortSignal.timeout(2_000) })
        .then(async (response) => (await response.text()) === 'ok\n')
        .catch(() => false);
      if (isReady) this.ready.add(name);
      else this.ready.delete(name);
    }
  }
}
