/** Members with TLS and authentication, and a wall clock that the drill sets. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { mock } from 'node:test';
import { KiB } from '../../../src/base/limits/units.js';
import type { Finding } from '../../../src/cli/doctor/findings.js';
import { CertificateFolder } from '../../../src/cli/pki/folder.js';
import { connect, type QuorateClient } from '../../../src/client/index.js';
import { withNewKey } from '../../../src/server/secrets/key-file.js';
import { run, runOrThrow } from '../../compat/processes.js';
import { TestCluster, type TestClusterOptions } from '../../support/cluster.js';
import { until } from '../../support/until.js';
import { WebhookReceiver } from '../../support/webhook-receiver.js';
import { rootLogin } from '../site.js';

export const dayMs = 86_400_000;
export const probe = new URL('probe.mjs', import.meta.url);
/** Nothing that ends by itself is kept for longer than this. */
export const retentionMs = 20_000;

const periods = [
  'requestRetentionMs',
  'endedWatchMs',
  'shortLivedMs',
  'exitHistoryMs',
  'formerReaderMs',
  'eurekaDeltaMs',
  'consulPollerTtlMs',
];
/** A timeline and caches of the usual size would take dozens of rounds to fill, and look like a leak until then. */
export const shortRetentions = {
  ...Object.fromEntries(periods.map((name) => [name, retentionMs])),
  changeLogEntries: 2_000,
  usablePoints: 500,
  webhookOutages: 200,
  recentChangesBytes: 256 * KiB,
  apolloCacheBytes: 256 * KiB,
  valueCacheBytes: 256 * KiB,
  // The Raft log's tail in memory is at least twice the bytes in flight.
  inflightBytes: 128 * KiB,
  logTailBytes: 256 * KiB,
};
const settings = {
  retention: { log: '1MiB' },
  audit: { size: '256KiB', files: 4 },
  apollo: { enabled: true },
  zookeeper: { discovery: ['/services'] },
};
const authorityDays = 3_650;

export class AgingCluster {
  readonly admin: QuorateClient;
  readonly certificates: CertificateFolder;
  private aheadMs = 0;
  /** A token of an administrator that outlasts the drill. */
  token = '';

  /** @param script the `quorate` command of the version under test */
  private constructor(
    readonly members: TestCluster,
    readonly script: string,
    readonly webhook: WebhookReceiver,
  ) {
    this.certificates = new CertificateFolder(this.path('certs'));
    const tls = { caFile: this.path('certs/ca.crt') };
    this.admin = connect({ endpoints: members.endpoints, tls, ...rootLogin, timeoutMs: 60_000 });
  }

  static async prepare(script: string, options: TestClusterOptions): Promise<AgingCluster> {
    const members = await TestCluster.prepare({
      ...{ dns: true, nacos: true, xds: true, tls: { clients: 'optional' } },
      ...options,
      settings: Object.entries(settings)
        .map(([key, value]) => `${key}: ${JSON.stringify(value)}`)
        .join('\n'),
    });
    process.env.QUORATE_PROBE_DIR = members.directory;
    return new AgingCluster(members, script, await WebhookReceiver.start());
  }

  /** @param authorityMs the time that the CA has left */
  async start(authorityMs = authorityDays * dayMs): Promise<void> {
    const createdAtMs = Date.now() + authorityMs - authorityDays * dayMs;
    mock.method(Date, 'now', () => createdAtMs);
    await this.certificates.createAuthority('test').finally(() => mock.restoreAll());
    for (const name of this.names) await this.certificates.addMember(name);
    writeFileSync(this.path('secrets.keys'), withNewKey('', 'k1'), { mode: 0o600 });
    for (const name of this.names) this.boot(name);
    for (const name of this.names) await this.untilReady(name);
    await this.members.client().auth.enable(rootLogin.user, rootLogin.password);
    const { auth, secrets, webhooks } = this.admin;
    this.token = (await auth.createToken('drill', { grants: ['admin'], ttlMs: 1_000 * dayMs })).secret;
    await secrets.use('k1');
    await webhooks.create('all', this.webhook.url());
  }

  get names(): string[] {
    return this.members.members.map(({ name }) => name);
  }

  path(file: string): string {
    return path.join(this.members.directory, file);
  }

  /** Runs the CLI as an administrator, and fails if it does. */
  quorate(line: string): Promise<string> {
    return runOrThrow(...this.commandOf(line));
  }

  /** Returns the warnings and failures of `quorate doctor`, one on each line. */
  async doctor(): Promise<string> {
    const { findings = [] }: { findings?: Finding[] } = JSON.parse(
      (await run(...this.commandOf('doctor --json'))).output,
    );
    return findings.flatMap(({ state, found }) => (state === 'ok' ? [] : found)).join('\n');
  }

  /** Loopback needs no TLS, so this works with expired certificates too. */
  async metrics(name: string): Promise<string> {
    const headers = { authorization: `Bearer ${this.token}` };
    const response = await fetch(`http://${this.members.member(name).client}/metrics`, { headers });
    if (!response.ok) throw new Error(`/metrics of ${name} has status ${response.status}`);
    return response.text();
  }

  /** Returns the live heap and buffers of a process that has loaded the probe. */
  async liveBytes(pid: number): Promise<number> {
    const file = this.path(String(pid));
    rmSync(file, { force: true });
    process.kill(pid, 'SIGUSR2');
    await until(`process ${pid} reports its heap`, () => existsSync(file), 120_000, 50);
    return Number(readFileSync(file, 'utf8'));
  }

  /** Makes a process that has loaded the probe write a heap snapshot. */
  async writeHeapSnapshot(pid: number, file: string): Promise<void> {
    const request = this.path(`${pid}.request`);
    writeFileSync(request, file);
    await this.liveBytes(pid).finally(() => rmSync(request));
  }

  /** Moves the wall clocks of all members. The monotonic clocks, and so the leases, are not affected. */
  async setDay(day: number): Promise<void> {
    this.aheadMs = day * dayMs;
    await Promise.all(this.names.map((name) => this.members.setClockAhead(name, this.aheadMs)));
  }

  async restart(...names: string[]): Promise<void> {
    for (const name of names) {
      await this.members.signal(name, 'SIGTERM');
      this.boot(name);
      await this.untilReady(name);
    }
  }

  async stop(): Promise<void> {
    await Promise.all([this.admin.close(), this.webhook.close()]);
    await this.members.stop();
  }

  private boot(name: string): void {
    this.members.boot(name, { clockAheadMs: this.aheadMs, preload: probe, script: this.script });
  }

  private async untilReady(name: string): Promise<void> {
    const isReady = async () => {
      if (!this.members.isRunning(name)) throw new Error(`${name} has exited:\n${this.members.output(name)}`);
      return (await fetch(`http://${this.members.member(name).client}/readyz`).catch(() => undefined))?.ok;
    };
    await until(`${name} is ready`, isReady, 120_000, 100);
  }

  private commandOf(line: string) {
    const { directory, endpoints } = this.members;
    const env = {
      HOME: directory,
      QUORATE_ENDPOINTS: endpoints.join(),
      QUORATE_CACERT: this.path('certs/ca.crt'),
      QUORATE_TOKEN: this.token,
    };
    return [[process.execPath, this.script, ...line.split(' ')], { cwd: directory, env }] as const;
  }
}
