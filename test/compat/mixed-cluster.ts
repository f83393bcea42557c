/** Runs members as separate processes that can be restarted with either version on the same data. */

import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type MemberAddresses, settingsFileIn } from '../../src/testing/layout.js';
import { MemberProcesses } from '../../src/testing/member-processes.js';
import { untilSucceeds } from '../support/until.js';
import { wordsOf } from '../support/words.js';
import { expectEqual } from './checks.js';
import { type Ran, run, stop, track } from './processes.js';
import { Raw } from './raw.js';
import type { Version, Versions } from './versions.js';

export { membersOnFreePorts } from '../../src/testing/layout.js';

export type MemberSettings = MemberAddresses;

/** Recorded data contains the members' addresses, in which the peer port is the client port plus 50. */
export function memberAt(name: string, port: number): MemberSettings {
  return { name, client: `127.0.0.1:${port}`, peer: `127.0.0.1:${port + 50}` };
}

/** Returns members n1, n2, … on consecutive ports. */
export function membersAt(port: number, count = 3): MemberSettings[] {
  return Array.from({ length: count }, (_, i) => memberAt(`n${i + 1}`, port + i));
}

interface Status {
  /** Missing in 0.1.0. */
  readonly level?: number;
  readonly leader_name: string;
  readonly applied_index: string;
  readonly first_index: string;
  readonly state_hash: string;
  readonly state_hash_index: string;
}

export class MixedCluster {
  /** If set, the cluster's own clients and CLI runs send it. */
  token: string | undefined;
  private readonly processes = new MemberProcesses();
  private readonly raws = new Map<string, Raw>();

  /** Writes a settings file unless the directory already has one. */
  constructor(
    readonly versions: Versions,
    readonly directory: string,
    readonly members: readonly MemberSettings[],
    settings: object = {},
  ) {
    mkdirSync(directory, { recursive: true });
    const all = {
      cluster: path.basename(directory),
      members,
      retention: { compaction: 'off' },
      log: { level: 'info', format: 'json' },
    };
    if (!existsSync(this.settingsFile)) writeFileSync(this.settingsFile, JSON.stringify({ ...all, ...settings }));
  }

  private get settingsFile(): string {
    return settingsFileIn(this.directory);
  }

  get names(): string[] {
    return this.members.map(({ name }) => name);
  }

  get endpoints(): string {
    return this.members.map(({ client }) => client).join(',');
  }

  address(name: string): string {
    const member = this.members.find((each) => each.name === name);
    if (!member) throw new Error(`there is no member ${name}`);
    return member.client;
  }

  /** Returns a client for one member. It is closed with the cluster. */
  raw(name: string): Raw {
    const known = this.raws.get(name) ?? new Raw(this.versions.methods, this.address(name));
    this.raws.set(name, known);
    if (this.token !== undefined) known.useToken(this.token);
    return known;
  }

  /** One client per member. */
  get everyRaw(): Raw[] {
    return this.members.map(({ name }) => this.raw(name));
  }

  /** @param options the flags to use instead of the settings file, for a member that joined */
  start(name: string, version: Version, options: readonly string[] = ['--settings', this.settingsFile]): ChildProcess {
    const logFile = path.join(this.directory, `${name}.log`);
    const command = [...this.versions[version].command, 'member', '--name', name, ...options];
    return track(this.processes.start(name, command, { cwd: this.directory, logFile }).child);
  }

  async up(version: Version): Promise<void> {
    for (const { name } of this.members) this.start(name, version);
    for (const { name } of this.members) await this.ready(name);
  }

  /** Waits until a member is ready. Throws with its last log lines if it exits instead. */
  async ready(name: string): Promise<void> {
    const member = this.processes.get(name);
    await untilSucceeds(
      `${name} is ready`,
      async () => !member.alive || (await fetch(`http://${this.address(name)}/readyz`)).ok,
    );
    if (!member.alive) throw new Error(`${name} exited with code ${member.child.exitCode}: ${this.lastLogLines(name)}`);
  }

  /** Runs a version's CLI in the cluster's directory. */
  cli(version: Version, line: string, endpoints = this.endpoints): Promise<Ran> {
    const command = [...this.versions[version].command, ...wordsOf(line)];
    return run(command, {
      cwd: this.directory,
      env: { QUORATE_ENDPOINTS: endpoints, QUORATE_TOKEN: this.token ?? '' },
    });
  }

  /** Like cli(), but returns standard output and throws unless the exit code is 0. */
  async cliOrThrow(version: Version, line: string, endpoints?: string): Promise<string> {
    const { code, output, errors } = await this.cli(version, line, endpoints);
    expectEqual(code, 0, `quorate ${line}: ${(errors || output).slice(-300)}: exit code`);
    return output;
  }

  /** Waits until these members agree that one of them leads, and returns its name. */
  leader(names: readonly string[] = this.names): Promise<string> {
    return untilSucceeds('the members agree on a leader', async () => {
      const leaders = new Set(await Promise.all(names.map(async (name) => (await this.status(name)).leader_name)));
      return leaders.size === 1 && names.find((name) => leaders.has(name));
    });
  }

  async untilLevel(level: number): Promise<void> {
    await untilSucceeds(`all members are at feature level ${level}`, async () =>
      (await this.statuses()).every((status) => (status.level || 1) === level),
    );
  }

  async transferLeadership(to: string): Promise<void> {
    await untilSucceeds(`${to} leads`, async () => {
      const transfer = 'quorate.v1.ClusterService/TransferLeadership';
      return (await this.raw('n1').call<{ leader_name: string }>(transfer, { to })).leader_name === to;
    });
  }

  signal(name: string, signal: NodeJS.Signals): void {
    this.processes.get(name).signal(signal);
  }

  /** Sends SIGKILL to all members at once. */
  kill(): Promise<void> {
    return this.processes.killAll();
  }

  isRunning(name: string): boolean {
    return this.processes.isRunning(name);
  }

  /** Returns the end of a member's log, across restarts. */
  log(name: string): string {
    return this.processes.output(name);
  }

  lastLogLines(name: string): string {
    return this.log(name).trim().split('\n').slice(-2).join(' ').slice(-300);
  }

  async stop(name: string): Promise<number | null> {
    if (!this.processes.names.includes(name)) return null;
    const { child, exited } = this.processes.get(name);
    await stop(child);
    return (await exited).code ?? null;
  }

  async down(): Promise<void> {
    for (const raw of this.raws.values()) raw.close();
    this.raws.clear();
    await Promise.all(this.processes.names.map((name) => this.stop(name)));
  }

  status(name: string): Promise<Status> {
    return this.raw(name).callWithRetry<Status>('quorate.v1.ClusterService/Status');
  }

  statuses(withStateHash = false): Promise<Status[]> {
    const request = { with_state_hash: withStateHash };
    return Promise.all(this.everyRaw.map((raw) => raw.call<Status>('quorate.v1.ClusterService/Status', request)));
  }

  /** Writes until a member has dropped the log entry after the last applied one, so that it can only send a Raft snapshot. */
  async overflowLog(name: string): Promise<void> {
    const put = { key: Buffer.from('big'), value: Buffer.alloc(700_000, 65) };
    const missed = Number((await this.status(name)).applied_index) + 1;
    await untilSucceeds(`${name} has trimmed its log`, async () => {
      await this.raw(name).callWithRetry('etcdserverpb.KV/Put', put);
      return Number((await this.status(name)).first_index) > missed;
    });
  }

  /** Waits until every member has reached the highest applied index at the time of the call. */
  async caughtUp(): Promise<void> {
    const applied = async () => (await this.statuses()).map((each) => Number(each.applied_index));
    const goal = await untilSucceeds('all members respond', async () => Math.max(...(await applied())));
    await untilSucceeds(`all members have applied index ${goal}`, async () =>
      (await applied()).every((index) => index >= goal),
    );
  }

  /** Compares the members' state hashes. Requires an idle cluster, so that all members are at the same index. */
  async expectSameState(): Promise<void> {
    const states = await untilSucceeds('all members are at the same index', async () => {
      const found = await this.statuses(true);
      return new Set(found.map((each) => each.state_hash_index)).size === 1 && found;
    });
    expectEqual(new Set(states.map((each) => each.state_hash)).size, 1, 'number of different states at one index');
  }
}
