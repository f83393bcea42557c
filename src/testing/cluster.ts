/** The cluster of `quorate/testing` and `quorate up --temp`. */
import path from 'node:path';
import { heapPerMember } from '../base/system/memory.js';
import { newClusterVariable, temporaryKeyVariable } from '../base/system/parent-channel.js';
import { platform } from '../base/system/platform.js';
import { removeDirectory, temporaryDirectory } from './cleanup.js';
import {
  type Listener,
  type MemberAddresses,
  membersOnFreePorts,
  optionalListeners,
  releasePortsOf,
  settingsFileIn,
  temporaryKeyName,
  writeKeyFile,
  writeSettingsFile,
} from './layout.js';
import { type MemberProcess, memberCommandLine } from './member-process.js';
import { MemberProcesses } from './member-processes.js';
import { until } from './until.js';

const maxMembers = 7;

export interface ClusterOptions {
  /** The number of members, from 1 to 7. Defaults to 1. A failover needs at least 3. */
  readonly members?: number | undefined;
  /** Opens these additional ports on every member. */
  readonly listeners?: readonly Listener[] | undefined;
  /** Any settings of cluster.yml except `members` and `data`, such as `{ quota: '64MiB' }`. */
  readonly settings?: Readonly<Record<string, unknown>> | undefined;
}

/**
 * Starts real members on free loopback ports, with their data in a temporary directory. Resolves when every member
 * serves requests. The processes and the directory never outlive this process.
 */
export function startCluster(options: ClusterOptions = {}): Promise<TemporaryCluster> {
  return TemporaryCluster.start(options);
}

export class TemporaryCluster {
  private readonly processes = new MemberProcesses();
  private readonly paused = new WeakSet<MemberProcess>();
  private disposal: Promise<void> | undefined;

  private constructor(
    readonly members: readonly MemberAddresses[],
    /** Holds cluster.yml, a master key, the data, and a log file for each member. */
    readonly directory: string,
  ) {}

  static async start({ members = 1, listeners = [], settings = {} }: ClusterOptions): Promise<TemporaryCluster> {
    validate({ members, listeners, settings });
    const { cluster: name = 'test', ...others } = settings;
    const lines = Object.entries(others)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
    const cluster = new TemporaryCluster(await membersOnFreePorts(members, listeners), temporaryDirectory());
    try {
      writeSettingsFile(cluster.directory, JSON.stringify(name), cluster.members, lines.join('\n'));
      writeKeyFile(cluster.directory);
      await cluster.boot(cluster.members.map((member) => member.name));
      return cluster;
    } catch (error) {
      await cluster.dispose();
      throw error;
    }
  }

  /** The client addresses of all members, for `connect()`. */
  get endpoints(): string[] {
    return this.members.map(({ client }) => client);
  }

  /** The ID of a member's latest process. */
  pid(name: string): number {
    return this.processes.pid(name);
  }

  /** The last 64 KiB of a member's log. Without a name, returns that of every member. */
  output(name?: string): string {
    return this.processes.output(name);
  }

  /**
   * Waits until all running members agree on a leader, and returns its name. Rejects if no majority is running. Paused
   * members do not count as running.
   */
  leader(): Promise<string> {
    return this.agreedLeader([]);
  }

  /** Kills a member with SIGKILL, even if it is paused, and waits for it to exit. Its data is kept. */
  async kill(name: string): Promise<void> {
    const member = this.processes.get(name);
    member.signal('SIGKILL');
    await member.exited;
  }

  /** Kills the leader and returns its name, without waiting for the election. */
  async killLeader(): Promise<string> {
    const leader = await this.leader();
    await this.kill(leader);
    return leader;
  }

  /**
   * Freezes a member with SIGSTOP. Its connections stay open, but it responds to nothing, like a host that hangs.
   * Rejects on Windows.
   */
  async pause(name: string): Promise<void> {
    const member = this.pausable(name, 'pause');
    member.signal('SIGSTOP');
    this.paused.add(member);
  }

  /** Pauses the leader and returns its name, without waiting for the election. */
  async pauseLeader(): Promise<string> {
    const leader = await this.leader();
    await this.pause(leader);
    return leader;
  }

  /** Lets a paused member continue, without waiting for it to catch up. Has no effect on one that is not paused. */
  async resume(name: string): Promise<void> {
    const member = this.pausable(name, 'resume');
    member.signal('SIGCONT');
    this.paused.delete(member);
  }

  /**
   * Starts a member again with its data and addresses, after killing it if necessary. Resolves when it serves requests
   * or, if no majority is running, when its ports are open.
   */
  async restart(name: string): Promise<void> {
    await this.kill(name);
    await this.boot([name]);
  }

  /** Resolves when the members that are running or paused now have all exited. */
  async exited(): Promise<void> {
    await Promise.all(this.alive.map((name) => this.processes.get(name).exited));
  }

  /** Kills all members and removes the directory. It is safe to call this more than once. */
  dispose(): Promise<void> {
    this.disposal ??= this.processes.killAll().then(() => {
      for (const member of this.members) releasePortsOf(member);
      return removeDirectory(this.directory);
    });
    return this.disposal;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.dispose();
  }

  private get alive(): string[] {
    return this.processes.names.filter((name) => this.processes.isRunning(name));
  }

  private get running(): string[] {
    return this.alive.filter((name) => !this.paused.has(this.processes.get(name)));
  }

  private get hasMajority(): boolean {
    return this.running.length > this.members.length / 2;
  }

  private pausable(name: string, verb: 'pause' | 'resume'): MemberProcess {
    const member = this.processes.get(name);
    if (!platform.hasSignals)
      throw new Error(`cannot ${verb} ${name}, because Windows has no SIGSTOP; use kill(), or run the test in WSL 2`);
    if (!member.alive) throw new Error(`cannot ${verb} ${name}, because it is not running; call restart() first`);
    return member;
  }

  private async boot(names: readonly string[]): Promise<void> {
    if (this.disposal !== undefined) throw new Error('the cluster has been disposed; start a new one');
    for (const name of names) {
      const command = memberCommandLine(name, settingsFileIn(this.directory), heapPerMember(this.members.length));
      const isNew = !this.processes.names.includes(name);
      const env = { [temporaryKeyVariable]: temporaryKeyName, ...(isNew && { [newClusterVariable]: '1' }) };
      this.processes.start(name, command, { supervised: true, env, logFile: path.join(this.directory, `${name}.log`) });
    }
    if (this.hasMajority) await this.agreedLeader(names);
    else
      await until(`${names.join(', ')} has started`, async () => {
        await this.assertRunning(names);
        return names.every((name) => this.processes.get(name).poll());
      });
  }

  private agreedLeader(starting: readonly string[]): Promise<string> {
    for (const name of this.running) this.processes.get(name).discardResponse();
    return until('all running members agree on a leader', async () => {
      await this.assertRunning(starting);
      const { running } = this;
      if (!this.hasMajority) {
        const paused = this.alive.filter((name) => !running.includes(name)).join(', ');
        const count = `${running.length} of ${this.members.length} members are running`;
        throw new Error(`there is no leader, because ${count}${paused && ` (paused: ${paused})`}`);
      }
      const leaders = new Set(running.map((name) => this.processes.get(name).poll()?.leader));
      return leaders.size === 1 && running.find((name) => leaders.has(name));
    });
  }

  private async assertRunning(names: readonly string[]): Promise<void> {
    const failed = names.find((name) => !this.processes.isRunning(name));
    if (failed === undefined) return;
    const { how, errorMessage } = await this.processes.get(failed).exited;
    throw new Error(`${failed} failed to start (${how}): ${errorMessage ?? this.output(failed)}`);
  }
}

function validate({ members, listeners, settings }: Required<ClusterOptions>): void {
  if (!Number.isInteger(members) || members < 1 || members > maxMembers)
    throw new RangeError(`the number of members must be an integer from 1 to ${maxMembers}, not ${members}`);
  for (const listener of listeners)
    if (!optionalListeners.includes(listener))
      throw new RangeError(`unknown listener "${listener}"; choose from ${optionalListeners.join(', ')}`);
  if (typeof settings !== 'object') throw new TypeError('"settings" must be an object');
  for (const key of ['members', 'data'])
    if (key in settings) throw new RangeError(`a temporary cluster sets "${key}" itself; remove it from the settings`);
}
