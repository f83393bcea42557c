/** The core of `quorate/testing`, with what Quorate's own tests add: TLS, joining members and fault injection. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { present } from '../../src/base/assert.js';
import type { limits } from '../../src/base/limits.js';
import { newClusterVariable } from '../../src/base/system/parent-channel.js';
import { replaceFile } from '../../src/base/system/replace-file.js';
import { CertificateFolder } from '../../src/cli/pki/folder.js';
import { connectWith } from '../../src/client/client.js';
import { connect, type QuorateClient, type TlsOptions } from '../../src/client/index.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import {
  type MemberAddresses,
  membersOnFreePorts,
  optionalListeners,
  settingsFileIn,
  writeSettingsFile,
} from '../../src/testing/layout.js';
import { MemberProcesses } from '../../src/testing/member-processes.js';
import { dist, withImports } from '../../tools/shipped.mjs';
import { freePorts } from './ports.js';
import { measureWaits, sampleMembers, trackMember, withWaits } from './starvation.js';
import { until } from './until.js';

const main = fileURLToPath(new URL('../../dist/bin/quorate.cjs', import.meta.url));
/** The unbundled entry point, which lets a preload script patch a module before the member starts. */
const unbundledMain = fileURLToPath(new URL('../../dist/cli/start.js', import.meta.url));
const detours = new URL('detours.mjs', import.meta.url).href;
const limitOverrides = new URL('limits.mjs', import.meta.url).href;
const wallClock = new URL('wall-clock.mjs', import.meta.url).href;
const injectedFaults = new URL('injected-faults.mjs', import.meta.url).href;
const slowSyncs = new URL('slow-syncs.mjs', import.meta.url).href;

const limitsChunks = new Map<string, string | undefined>();

/** Returns the file that exports the limits for a `quorate` command. The bundle starts in half the CPU time. */
function limitsFile(script: string): string {
  if (script === unbundledMain) return path.join(dist, 'base/limits.js');
  const built = path.join(script, '../..');
  // Unlike a release, this checkout may still have the chunks of earlier builds.
  const chunks = () =>
    script === main ? withImports(['bin/quorate.cjs']) : readdirSync(`${built}/bin`).map((file) => `bin/${file}`);
  const file =
    limitsChunks.get(script) ??
    chunks()
      .map((chunk) => path.join(built, chunk))
      // The minifier breaks long lines anywhere.
      .find((chunk) => /module\.exports=\{[^}]*,limits[,}]/.test(readFileSync(chunk, 'utf8').replaceAll('\n', '')));
  limitsChunks.set(script, file);
  return present(file, 'a chunk of the bundle exports the limits');
}

export type TestMember = MemberAddresses;

const raftSettings = {
  /** A busy host triggers no election. A killed leader is still replaced at once, because its peers see it exit. */
  patient: 'raft: { election: 4s }',
  /** The product's timers, for benchmarks and for tests of failover. */
  default: '',
  /** For a sole member, which cannot lose an election, and for tests that wait for many election timeouts. */
  quick: 'raft: { heartbeat: 100ms, election: 500ms }',
} as const;

export interface TestClusterOptions {
  readonly members?: number;
  /**
   * The address of all members. A non-loopback address belongs in a network namespace and needs `insecure: true` or
   * TLS.
   */
  readonly host?: string;
  /** Replaces `host` in the client addresses, as in `[::1]`. */
  readonly clientHost?: string;
  /** The cluster name. Two clusters with the same name have the same cluster ID. */
  readonly cluster?: string;
  /** Extra lines for the settings file, such as `retention: { log: 1MiB }`. */
  readonly settings?: string;
  readonly logLevel?: string;
  /** Defaults to `patient`, or to `quick` for one member. */
  readonly timers?: keyof typeof raftSettings;
  /** Enables the DNS listener on every member. */
  readonly dns?: boolean;
  /** Opens Nacos' ports on every member. */
  readonly nacos?: boolean;
  /** Opens the xDS port on every member. */
  readonly xds?: boolean;
  /** Overrides for the built-in limits. */
  readonly limits?: Partial<Record<keyof typeof limits, number>>;
  /**
   * Returns the path of the file that redirects a member's peer connections (see detours.mjs). By default members
   * connect directly.
   */
  readonly detours?: (directory: string, name: string) => string;
  /** Enables `setSyncDelay()`, which slows down disk syncs. */
  readonly slowSyncs?: boolean;
  /** Methods, written as `module#Class.method`, that `injectFaults()` can make throw. */
  readonly faults?: readonly string[];
  /** The open file limit of each member. */
  readonly openFiles?: number;
  /** Gives members certificates and requires mutual TLS between them. Clients use TLS too. */
  readonly tls?:
    | boolean
    | { readonly clients?: 'optional' | 'required'; readonly plain?: readonly string[]; readonly xds?: object };
}

export interface BootOptions {
  /**
   * Skips the wait for listed members that may have data, as under `quorate/testing`. By default, a member that has
   * never run does.
   */
  readonly isNew?: boolean;
  readonly clockAheadMs?: number;
  readonly flags?: readonly string[];
  readonly preload?: URL;
  /** A command prefix, such as a `Cgroup`'s `launcher`. */
  readonly launcher?: readonly string[];
  /** The executable of another version of Node.js. */
  readonly node?: string;
  readonly nodeFlags?: readonly string[];
  /** The `quorate` command of another version. */
  readonly script?: string | undefined;
}

export class TestCluster {
  private readonly processes = new MemberProcesses();
  private readonly clients: QuorateClient[] = [];
  /** Names of the members that join an existing cluster when they boot. */
  private readonly joining = new Set<string>();

  private constructor(
    readonly directory: string,
    readonly members: TestMember[],
    private readonly detours: TestClusterOptions['detours'],
    private readonly limits: TestClusterOptions['limits'],
    private readonly slowSyncs: boolean,
    private readonly openFiles: number | undefined,
    private readonly certificates: CertificateFolder | undefined,
    private readonly faults: TestClusterOptions['faults'],
  ) {}

  /** Boots all members and waits until they have a leader. */
  static async start(options: TestClusterOptions = {}): Promise<TestCluster> {
    const waits = measureWaits();
    const cluster = await TestCluster.prepare(options);
    try {
      for (const { name } of cluster.members) cluster.boot(name);
      await cluster.leader();
    } catch (error) {
      const message = withWaits(`the cluster did not start:\n${cluster.processes.output()}`, waits());
      await cluster.stop();
      throw new Error(message, { cause: error });
    }
    return cluster;
  }

  /** Writes the settings of a cluster without starting it. */
  static async prepare({
    members: count = 3,
    host = '127.0.0.1',
    clientHost = host,
    cluster: clusterName = 'test',
    settings = '',
    timers = count === 1 ? 'quick' : 'patient',
    dns = false,
    nacos = false,
    xds = false,
    detours,
    limits: changedLimits,
    slowSyncs: canBeSlow = false,
    faults,
    openFiles,
    tls = false,
    logLevel = 'info',
  }: TestClusterOptions = {}): Promise<TestCluster> {
    const directory = temporaryDirectory();
    const listeners = optionalListeners.filter((listener) => ({ dns, nacos, xds })[listener]);
    const members = (await membersOnFreePorts(count, listeners, host)).map((member) => ({
      ...member,
      client: member.client.replace(host, clientHost),
    }));
    const certificates = tls ? new CertificateFolder(path.join(directory, 'certs')) : undefined;
    const cluster = new TestCluster(
      ...([directory, members, detours, changedLimits, canBeSlow, openFiles, certificates, faults] as const),
    );
    await certificates?.createAuthority(clusterName);
    for (const { name } of members) await certificates?.addMember(name);
    await cluster.setSyncDelay(0);
    if (faults) await cluster.injectFaults([]);
    writeSettingsFile(
      directory,
      clusterName,
      members,
      `data: data\nlog: { format: json, level: ${logLevel} }\n${raftSettings[timers]}\n${tls ? `tls: ${JSON.stringify(tls === true ? {} : tls)}\n` : ''}${settings}`,
    );
    return cluster;
  }

  get settingsPath(): string {
    return settingsFileIn(this.directory);
  }

  /** Makes exactly these methods throw in all members. They must be listed in the `faults` option. */
  injectFaults(methods: readonly string[]): Promise<void> {
    return replaceFile(this.faultsPath, JSON.stringify(methods));
  }

  private get faultsPath(): string {
    return path.join(this.directory, 'faults.json');
  }

  dataDirectory(name: string): string {
    return path.join(this.directory, 'data', name);
  }

  private get syncMsPath(): string {
    return path.join(this.directory, 'sync-ms');
  }

  /** Adds this delay to every subsequent disk sync of every member. */
  async setSyncDelay(milliseconds: number): Promise<void> {
    if (!this.slowSyncs) return;
    await replaceFile(this.syncMsPath, String(milliseconds));
  }

  get endpoints(): string[] {
    return this.members.map(({ client }) => client);
  }

  /** Deletes a member's data directory. */
  removeData(name: string): Promise<void> {
    return rm(this.dataDirectory(name), { recursive: true, force: true });
  }

  /** Starts a member that is not in the settings file and joins it to the cluster. */
  async join(name: string): Promise<void> {
    await this.prepareJoiner(name);
    this.boot(name);
  }

  /** Allocates addresses for a member that will join. */
  async prepareJoiner(name: string): Promise<TestMember> {
    const [client, peer] = await freePorts(2);
    this.rejoin(name, { clientAddress: `127.0.0.1:${client}`, peerAddress: `127.0.0.1:${peer}` });
    await this.certificates?.addMember(name);
    return this.member(name);
  }

  /** TLS options for clients of this cluster. */
  get tls(): TlsOptions | undefined {
    return this.certificates && { ca: this.certificates.trusted };
  }

  /** Makes `boot()` start this member in join mode. */
  rejoin(name: string, prepareJoiner?: { readonly clientAddress: string; readonly peerAddress: string }): void {
    if (prepareJoiner)
      this.members.push({ name, client: prepareJoiner.clientAddress, peer: prepareJoiner.peerAddress });
    this.joining.add(name);
  }

  /** Whether `boot()` starts this member in join mode. */
  joins(name: string): boolean {
    return this.joining.has(name);
  }

  /** Forgets a member that was removed from the cluster. */
  leave(name: string): void {
    this.members.splice(this.members.indexOf(this.member(name)), 1);
  }

  member(name: string): TestMember {
    const found = this.members.find((member) => member.name === name);
    if (!found) throw new Error(`there is no member ${name}`);
    return found;
  }

  /** Starts the process of a member. */
  boot(name: string, options: BootOptions = {}): void {
    const { clockAheadMs, flags = [], preload, script, launcher = [], node, nodeFlags = [] } = options;
    const { client, peer } = this.member(name);
    const joining = this.joins(name) ? ['--join', this.endpoints.join(','), '--client', client, '--peer', peer] : [];
    const command = script ?? (this.faults ? unbundledMain : main);
    const args = [command, 'member', '--name', name, '--settings', this.settingsPath, ...joining];
    const file = this.detours?.(this.directory, name);
    const detour = file === undefined ? {} : { QUORATE_DETOURS: file };
    const imports = file === undefined ? [] : ['--import', detours];
    const clock = clockAheadMs === undefined ? {} : { QUORATE_CLOCK_AHEAD_MS: this.clockPath(name) };
    if (clockAheadMs !== undefined) {
      writeFileSync(this.clockPath(name), String(clockAheadMs));
      imports.push('--import', wallClock);
    }
    if (preload) imports.push('--import', preload.href);
    if (this.limits) imports.push('--import', limitOverrides);
    if (this.slowSyncs) imports.push('--import', slowSyncs);
    if (this.faults) imports.push('--import', injectedFaults);
    const faults = this.faults
      ? { QUORATE_FAULTS: JSON.stringify({ file: this.faultsPath, methods: this.faults }) }
      : {};
    const syncs = this.slowSyncs ? { QUORATE_SYNC_MS: this.syncMsPath } : {};
    const bounds = this.limits
      ? { QUORATE_LIMITS: JSON.stringify({ file: limitsFile(command), values: this.limits }) }
      : {};
    const line = [...launcher, node ?? process.execPath, ...nodeFlags, ...imports, ...args, ...flags];
    const limit = this.openFiles === undefined ? [] : ['sh', '-c', `ulimit -n ${this.openFiles}; exec "$@"`, 'sh'];
    const isNew = (options.isNew ?? !this.started.includes(name)) ? { [newClusterVariable]: '1' } : {};
    const env = { ...isNew, ...detour, ...bounds, ...syncs, ...faults, ...clock };
    const { pid, exited } = this.processes.start(name, [...limit, ...line], { env });
    if (pid !== undefined) trackMember(name, pid, exited);
  }

  /** Makes the wall clock of a running member jump within 50 ms. It must have been booted with `clockAheadMs`. */
  setClockAhead(name: string, milliseconds: number): Promise<void> {
    return replaceFile(this.clockPath(name), String(milliseconds));
  }

  private clockPath(name: string): string {
    return path.join(this.directory, `${name}.clock`);
  }

  /** Whether the member's process is running. */
  isRunning(name: string): boolean {
    return this.processes.isRunning(name);
  }

  /** Names of all members that were ever started. */
  get started(): string[] {
    return this.processes.names;
  }

  /** A member's output, across restarts. */
  output(name: string): string {
    return this.processes.output(name);
  }

  pid(name: string): number {
    return this.processes.pid(name);
  }

  /**
   * Sends a signal and returns the exit code. Waits for the process to exit unless the signal only pauses or resumes
   * it.
   */
  async signal(name: string, signal: NodeJS.Signals): Promise<number | null> {
    sampleMembers();
    if (!this.isRunning(name) || (signal !== 'SIGSTOP' && signal !== 'SIGCONT'))
      return this.processes.stop(name, signal);
    this.processes.get(name).signal(signal);
    return null;
  }

  kill(name: string): Promise<number | null> {
    return this.signal(name, 'SIGKILL');
  }

  async exitCode(name: string): Promise<number | null> {
    return (await this.processes.get(name).exited).code ?? null;
  }

  /** Returns a client for the named members (default: all). It is closed when the cluster stops. */
  client(...names: string[]): QuorateClient {
    const endpoints = this.members.filter(({ name }) => names.length === 0 || names.includes(name));
    const client = connect({ endpoints: endpoints.map(({ client: address }) => address), tls: this.tls });
    this.clients.push(client);
    return client;
  }

  /** Returns a client that uses only this member and ignores member discovery. It is closed when the cluster stops. */
  pinned(name: string): QuorateClient {
    const client = connectWith(
      { endpoints: [this.member(name).client], tls: this.tls },
      { membersMs: Number.POSITIVE_INFINITY },
    );
    this.clients.push(client);
    return client;
  }

  /** Waits until all running members agree on a leader, and returns its name. */
  async leader(): Promise<string> {
    const running = this.members.filter(({ name }) => this.isRunning(name));
    const clients = running.map(({ client }) => connect({ endpoints: [client], tls: this.tls, timeoutMs: 1_000 }));
    try {
      return await until(
        'all running members agree on a leader',
        async () => {
          if (!running.some(({ name }) => this.isRunning(name))) throw new Error('no member is running');
          const states = await Promise.all(clients.map((client) => client.cluster.status().catch(() => undefined)));
          const leaders = new Set(states.map((state) => state?.leaderName ?? ''));
          const [leader] = leaders;
          return leaders.size === 1 && running.some(({ name }) => name === leader) ? leader : undefined;
        },
        60_000,
      );
    } finally {
      await Promise.all(clients.map((client) => client.close()));
    }
  }

  others(name: string): string[] {
    return this.members.map((member) => member.name).filter((other) => other !== name);
  }

  /** Kills every process and removes the data. */
  async stop(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()));
    sampleMembers();
    await this.processes.killAll();
    await removeDirectory(this.directory);
  }
}
