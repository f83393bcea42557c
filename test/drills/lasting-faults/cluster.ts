/** Three members with TLS and host names, two hosts for readers, and their firewalls. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { packageFile } from '../../../src/base/package.js';
import { heapPerMember } from '../../../src/base/system/memory.js';
import { CertificateFolder } from '../../../src/cli/pki/folder.js';
import { removeDirectory, temporaryDirectory } from '../../../src/testing/cleanup.js';
import { until } from '../../../src/testing/index.js';
import { settingsFileIn, writeSettingsFile } from '../../../src/testing/layout.js';
import { memberCommandLine } from '../../../src/testing/member-process.js';
import { MemberProcesses } from '../../../src/testing/member-processes.js';
import { Hosts } from '../../support/hosts.js';
import { httpGet } from '../../support/http-get.js';
import type { Installed } from './install.js';

export const names = ['n1', 'n2', 'n3'] as const;
export type Name = (typeof names)[number];
/** Readers on the host `free` can reach every member, and those on `pinned` only n3. */
export type Place = 'free' | 'pinned';

export const ports = { client: 7101, peer: 7201, dns: 7301 } as const;
export const maxStaleMs = 5_000;

/** The document and the service that the readers follow. examples/plain-grpc has these names built in. */
export const subject = { namespace: 'demo', key: 'greeting', service: 'greeter' } as const;

/** All addresses exist only inside the drill's network namespaces. */
export const addressOf = (host: number) => `10.78.0.${host}`;
const ownAddress = addressOf(10);

export const hostNameOf = (name: Name) => `${name}.drill.test`;
export const endpointOf = (name: Name) => `${hostNameOf(name)}:${ports.client}`;

export class FaultCluster {
  readonly directory = temporaryDirectory();
  readonly certificates = new CertificateFolder(path.join(this.directory, 'certs'));
  readonly members = names.map((name) => ({
    name,
    client: endpointOf(name),
    peer: `${hostNameOf(name)}:${ports.peer}`,
    dns: `${hostNameOf(name)}:${ports.dns}`,
  }));
  readonly endpoints = names.map(endpointOf);
  /** A member's address changes when it moves. */
  readonly addresses: Record<Name | Place, string> = {
    n1: addressOf(11),
    n2: addressOf(12),
    n3: addressOf(13),
    free: addressOf(21),
    pinned: addressOf(22),
  };
  private readonly hosts = Hosts.make(Object.values(this.addresses));
  private readonly processes = new MemberProcesses();
  private nextHost = 31;

  constructor(private readonly installed: Installed) {}

  async start(): Promise<void> {
    this.hosts.enter(ownAddress);
    this.publishNames();
    await this.certificates.createAuthority('drill');
    for (const name of names) await this.certificates.addMember(name, [hostNameOf(name)]);
    const settings = {
      data: 'data',
      // The drill enables authentication itself.
      auth: 'off',
      consul: { namespace: subject.namespace },
      dns: { maxStale: `${maxStaleMs}ms` },
      // The libraries and the agents use TLS. This process and the plain gRPC example have none.
      tls: { plain: [ownAddress, this.addresses.free].map((address) => `${address}/32`) },
    };
    const lines = Object.entries(settings).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
    writeSettingsFile(this.directory, 'drill', this.members, lines.join('\n'));
    this.filter('pinned', 'output', `${this.toOthersThanN3} drop`);
    await this.boot();
  }

  /** Starts the members that are not running, and waits until all are ready. */
  async boot(): Promise<void> {
    const { processes } = this;
    for (const name of names.filter((each) => !processes.isRunning(each))) {
      const line = memberCommandLine(name, settingsFileIn(this.directory), heapPerMember(3));
      const command = line.with(line.indexOf(packageFile('dist/cli/main.js')), this.installed.script);
      processes.start(name, [...this.launcherOf(name), ...command]);
    }
    for (const name of names) {
      const isReady = () => {
        if (!processes.isRunning(name)) throw new Error(`${name} has exited:\n${processes.output(name)}`);
        return httpGet(`http://${this.addresses[name]}:${ports.client}/readyz`).then(Boolean, () => false);
      };
      await until(`${name} is ready`, isReady, 120_000, 250);
    }
  }

  /** Lets the readers connect only to n3 during `work`, whichever member they try first. */
  async attachToN3(work: () => Promise<unknown>): Promise<void> {
    this.filter('free', 'output', `${this.toOthersThanN3} meta l4proto tcp reject with tcp reset`);
    await work().finally(() => this.unfilter('free'));
  }

  /** Adds an nftables rule to a host. Rules have no state, so they also apply to open connections. */
  filter(host: Name | Place, hook: 'input' | 'output', rule: string): void {
    this.nft(host, `table ip drill { chain ${hook} { type filter hook ${hook} priority 0; ${rule}; }; }`);
  }

  /** Drops every packet to and from a host. */
  isolate(host: Name): void {
    for (const hook of ['input', 'output'] as const) this.filter(host, hook, 'drop');
  }

  unfilter(host: Name | Place): void {
    this.nft(host, 'flush ruleset');
  }

  /** See Hosts.throttle. */
  throttle(name: Name, megabits?: number): void {
    this.hosts.throttle(this.addresses[name], megabits);
  }

  /** The member stops running, but its kernel still accepts connections and acknowledges data. */
  freeze(name: Name): void {
    this.processes.get(name).signal('SIGSTOP');
  }

  async kill(name: Name): Promise<void> {
    await this.processes.stop(name, 'SIGKILL');
  }

  reset(name: Name): Promise<void> {
    return this.hosts.reset(this.addresses[name], () => this.kill(name));
  }

  /** Gives a stopped member a new host, and points its name there. The old host keeps its filters. */
  move(name: Name): void {
    this.addresses[name] = addressOf(this.nextHost++);
    this.hosts.add(this.addresses[name]);
    this.publishNames();
  }

  launcherOf(host: Name | Place): string[] {
    return this.hosts.launcherOf(this.addresses[host]);
  }

  async dispose(): Promise<void> {
    await this.processes.killAll();
    await this.hosts.remove();
    await removeDirectory(this.directory);
  }

  private get toOthersThanN3(): string {
    return `ip daddr { ${this.addresses.n1}, ${this.addresses.n2} }`;
  }

  /** Overwrites the file in place with text of the same length, so that no lookup finds it empty. */
  private publishNames(): void {
    const lines = ['127.0.0.1 localhost', ...names.map((name) => `${this.addresses[name]} ${hostNameOf(name)}`)];
    writeFileSync(this.installed.hostsFile, `${lines.join('\n')}\n`, { flag: 'r+' });
  }

  private nft(host: Name | Place, commands: string): void {
    const [program = '', ...args] = [...this.launcherOf(host), 'nft', commands];
    execFileSync(program, args, { stdio: 'pipe' });
  }
}
