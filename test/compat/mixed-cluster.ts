/** Runs members as separate processes that can be restarted with either version on the same data. */

import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type MemberAddresses, settingsFileIn } from '../../src/testing/layout.js';
import { MemberProcesses } from '../../src/testing/member-processes.js';
import { untilSucceeds } from '../support/until.js';
import { expectEqual } from './checks.js';
import { stop, track } from './processes.js';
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
  readonly leader_name: string;
  readonly applied_index: string;
  readonly first_index: string;
  readonly state_hash: string;
  readonly state_hash_index: string;
}

export class MixedCluster {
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

  lastLogLines(name: string): string {
    return this.processes.output(name).trim().split('\n').slice(-2).join(' ').slice(-300);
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

  statuses(withStateHash = false): Promise<Status[]> {
    const request = { with_state_hash: withStateHash };
    return Promise.all(this.everyRaw.map((raw) => raw.call<Status>('quorate.v1.ClusterService/Status', request)));
  }

  /**
   * Writes until these members have dropped the log entry after `index`, so that they can only send a Raft snapshot.
   * @param index by default, the last one that they have applied
   */
  async overflowLog(names: readonly string[], index?: number): Promise<void> {
    const statusOf = (name: string) => this.raw(name).callWithRetry<Status>('quorate.v1.ClusterService/Status');
    const put = { key: Buffer.from('big'), value: Buffer.alloc(700_000, 65) };
    for (const name of names) {
      const missed = (index ?? Number((await statusOf(name)).applied_index)) + 1;
      await untilSucceeds(`${name} has trimmed its log`, async () => {
        await this.raw(name).callWithRetry('etcdserverpb.KV/Put', put);
        return Number((await statusOf(name)).first_index) > missed;
      });
    }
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
