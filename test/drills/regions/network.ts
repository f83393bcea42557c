/** Two clusters with their own CAs, on simulated hosts, and the link between them. */
import { getPriority, setPriority } from 'node:os';
import path from 'node:path';
import { heapPerMember } from '../../../src/base/system/memory.js';
import { CertificateFolder } from '../../../src/cli/pki/folder.js';
import { removeDirectory, temporaryDirectory } from '../../../src/testing/cleanup.js';
import { type MemberAddresses, until } from '../../../src/testing/index.js';
import { settingsFileIn, writeSettingsFile } from '../../../src/testing/layout.js';
import { memberCommandLine } from '../../../src/testing/member-process.js';
import { MemberProcesses } from '../../../src/testing/member-processes.js';
import { Hosts } from '../../support/hosts.js';
import { httpGet } from '../../support/http-get.js';
import { clusterSettings } from '../discovery/consumers.js';
import type { Placement } from '../discovery/fleet.js';

export type RegionName = 'eu' | 'us';

/**
 * The host of this process and of the consumers, which is never cut off. Each consumer knows only its own region's
 * members. Like all addresses here, it exists only inside the drill's network namespaces.
 */
const ownAddress = '10.77.0.100';

/** The programs on that host run at a lower priority than the others, which would have CPUs of their own. */
const niceness = 6;

export class RegionCluster {
  readonly directory = temporaryDirectory();
  readonly certificates = new CertificateFolder(path.join(this.directory, 'certs'));
  readonly members: readonly MemberAddresses[];
  readonly endpoints: string[];
  readonly providerHost: Placement;
  readonly syncHosts: readonly Placement[];
  readonly addresses: string[] = [];
  private readonly memberHosts = new Map<string, Placement>();
  private readonly processes = new MemberProcesses();

  constructor(
    readonly name: RegionName,
    hosts: Hosts,
  ) {
    const addHost = (): Placement => {
      const address = `10.77.0.${(name === 'eu' ? 11 : 21) + this.addresses.length}`;
      this.addresses.push(address);
      hosts.add(address);
      return { address, launcher: ['nice', '-n', `-${niceness}`, ...hosts.launcherOf(address)] };
    };
    this.members = [1, 2, 3].map((n) => {
      const host = addHost();
      const at = (port: number) => `${host.address}:${port}`;
      this.memberHosts.set(`${name}-${n}`, host);
      return { name: `${name}-${n}`, client: at(7101), peer: at(7201), dns: at(7301), xds: at(7501), nacos: at(8848) };
    });
    this.endpoints = this.members.map(({ client }) => client);
    this.providerHost = addHost();
    this.syncHosts = [addHost(), addHost()];
  }

  async start(): Promise<void> {
    await this.certificates.createAuthority(this.name);
    for (const [name, { address }] of this.memberHosts) await this.certificates.addMember(name, [address]);
    // The syncs and the CLI use TLS. Providers and consumers are shared with the discovery drill, which has none.
    const plain = [ownAddress, this.providerHost.address].map((address) => `${address}/32`);
    const settings = { ...clusterSettings, data: 'data', auth: 'off', tls: { plain } };
    const lines = Object.entries(settings).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
    writeSettingsFile(this.directory, this.name, this.members, lines.join('\n'));
    await this.boot();
    // A member's first Nacos request loads code, which can outlast the SDK's timeout on a busy host.
    for (const { nacos } of this.members) await httpGet(`http://${nacos}/nacos/v1/ns/instance/list?serviceName=none`);
  }

  /** Starts the members that are not running, and waits until all are ready. */
  async boot(): Promise<void> {
    const { processes } = this;
    for (const [name, { launcher }] of this.memberHosts)
      if (!processes.isRunning(name))
        processes.start(name, [
          ...launcher,
          ...memberCommandLine(name, settingsFileIn(this.directory), heapPerMember(6)),
        ]);
    for (const { name, client } of this.members) {
      const isReady = () => {
        if (!processes.isRunning(name)) throw new Error(`${name} has exited:\n${processes.output(name)}`);
        return httpGet(`http://${client}/readyz`).then(Boolean, () => false);
      };
      await until(`${name} is ready`, isReady, 120_000, 250);
    }
  }

  async kill(member: string): Promise<void> {
    await this.processes.stop(member, 'SIGKILL');
  }

  async dispose(): Promise<void> {
    await this.processes.killAll();
    await removeDirectory(this.directory);
  }
}

export class Network {
  private readonly hosts = Hosts.make([]);
  readonly eu = new RegionCluster('eu', this.hosts);
  readonly us = new RegionCluster('us', this.hosts);

  async start(): Promise<void> {
    this.hosts.enter(ownAddress);
    setPriority(getPriority() + niceness);
    await Promise.all([this.eu.start(), this.us.start()]);
  }

  /** Silently drops all packets between the regions' members, providers and syncs. */
  cut(): void {
    for (const one of this.eu.addresses)
      for (const other of this.us.addresses) {
        this.hosts.cut(one, other);
        this.hosts.cut(other, one);
      }
  }

  heal(): void {
    this.hosts.heal();
  }

  async dispose(): Promise<void> {
    await Promise.all([this.eu.dispose(), this.us.dispose()]);
    await this.hosts.remove();
  }
}
