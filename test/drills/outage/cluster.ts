/** Three members with TLS, each on its own simulated host. This process and its programs share a fourth. */
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { present } from '../../../src/base/assert.js';
import { heapPerMember } from '../../../src/base/system/memory.js';
import { replaceFile } from '../../../src/base/system/replace-file.js';
import { CertificateFolder } from '../../../src/cli/pki/folder.js';
import { removeDirectory, temporaryDirectory } from '../../../src/testing/cleanup.js';
import { type MemberAddresses, until } from '../../../src/testing/index.js';
import { settingsFileIn, writeSettingsFile } from '../../../src/testing/layout.js';
import { memberCommandLine } from '../../../src/testing/member-process.js';
import { MemberProcesses } from '../../../src/testing/member-processes.js';
import { Hosts } from '../../support/hosts.js';
import { httpGet } from '../../support/http-get.js';
import { clusterSettings } from '../discovery/consumers.js';

export const names = ['n1', 'n2', 'n3'] as const;
export type Name = (typeof names)[number];

/** These addresses exist only inside the drill's network namespaces. */
const addresses = { n1: '10.76.0.1', n2: '10.76.0.2', n3: '10.76.0.3', programs: '10.76.0.10' } as const;
export const programsAddress = addresses.programs;
const wallClock = new URL('../../support/wall-clock.mjs', import.meta.url).href;

export class OutageCluster {
  readonly directory = temporaryDirectory();
  readonly certificates = new CertificateFolder(path.join(this.directory, 'certs'));
  readonly members: readonly MemberAddresses[] = names.map((name) => {
    const at = (port: number) => `${addresses[name]}:${port}`;
    return { name, client: at(7101), peer: at(7201), dns: at(7301), xds: at(7501), nacos: at(8848) };
  });
  readonly endpoints = this.members.map(({ client }) => client);
  private readonly hosts = Hosts.make(names.map((name) => addresses[name]));
  private readonly processes = new MemberProcesses();

  async start(): Promise<void> {
    this.hosts.enter(addresses.programs);
    await this.certificates.createAuthority('drill');
    await this.issueCertificates();
    // Quorate's own clients use TLS. The other protocols' programs are shared with the discovery drill, which has none.
    const settings = { ...clusterSettings, data: 'data', auth: 'off', tls: { plain: [`${addresses.programs}/32`] } };
    const lines = Object.entries(settings).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
    writeSettingsFile(this.directory, 'drill', this.members, lines.join('\n'));
    for (const name of names) await writeFile(this.clockFile(name), '0');
    await this.boot(...names);
  }

  async issueCertificates(): Promise<void> {
    for (const name of names) await this.certificates.addMember(name, [addresses[name]]);
  }

  /** Starts members, and waits until all are ready. */
  async boot(...stopped: readonly Name[]): Promise<void> {
    this.launch(stopped);
    await this.untilReady();
  }

  /** Starts a member that will reach no quorum, and waits until it listens. */
  async bootAlone(name: Name): Promise<void> {
    this.launch([name]);
    const listens = () => httpGet(`http://${this.member(name).client}/livez`).then(Boolean, () => false);
    await until(`${name} listens`, listens, 120_000, 250);
  }

  private launch(stopped: readonly Name[]): void {
    for (const name of stopped) {
      const line = memberCommandLine(name, settingsFileIn(this.directory), heapPerMember(3), ['--import', wallClock]);
      this.processes.start(name, [...this.hosts.launcherOf(addresses[name]), ...line], {
        env: { QUORATE_CLOCK_AHEAD_MS: this.clockFile(name) },
      });
    }
  }

  async untilReady(): Promise<void> {
    for (const { name, client } of this.members) {
      const isReady = () => {
        if (!this.processes.isRunning(name)) throw new Error(`${name} has exited:\n${this.processes.output(name)}`);
        return httpGet(`http://${client}/readyz`).then(Boolean, () => false);
      };
      await until(`${name} is ready`, isReady, 120_000, 250);
    }
  }

  async stop(signal: NodeJS.Signals, ...running: readonly Name[]): Promise<void> {
    await Promise.all(running.map((name) => this.processes.stop(name, signal)));
  }

  /** Removes the data of one member, or of all. */
  removeData(name?: Name): Promise<void> {
    return rm(path.join(this.directory, 'data', name ?? ''), { recursive: true });
  }

  /** Silently drops all packets between the two sides. */
  cut(side: readonly Name[], others: readonly (Name | 'programs')[]): void {
    for (const one of side)
      for (const other of others) {
        this.hosts.cut(addresses[one], addresses[other]);
        if (other !== 'programs') this.hosts.cut(addresses[other], addresses[one]);
      }
  }

  heal(): void {
    this.hosts.heal();
  }

  setClockAhead(name: Name, milliseconds: number): Promise<void> {
    return replaceFile(this.clockFile(name), String(milliseconds));
  }

  member(name: Name): MemberAddresses {
    return present(this.members[names.indexOf(name)], 'every name has a member');
  }

  async dispose(): Promise<void> {
    await this.processes.killAll();
    await this.hosts.remove();
    await removeDirectory(this.directory);
  }

  private clockFile(name: Name): string {
    return path.join(this.directory, `${name}.clock`);
  }
}
