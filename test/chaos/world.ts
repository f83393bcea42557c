/** The cluster under test: its processes, the links between them, and checks for unexpected exits. */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Random } from '../../src/base/random.js';
import type { MemberStatus, QuorateClient } from '../../src/client/index.js';
import { TestCluster, type TestMember } from '../support/cluster.js';
import { until } from '../support/until.js';
import { Network } from './network.js';
import type { VersionMix } from './versions.js';

/** The time limit for the cluster to recover after a fault. */
const recoveryTimeoutMs = 60_000;
/** The time limits for a status request, without and with the state hash. */
const statusWithinMs = 2_000;
const hashWithinMs = 20_000;
/** The time limit for a process to exit after a signal or a fatal error. */
export const endWithinMs = 30_000;

export class World {
  /** The problems found so far. The run ends at the first. */
  readonly problems: string[] = [];
  private readonly broken = new AbortController();
  private readonly expectedEnds = new Set<string>();
  private readonly probes = new Map<string, QuorateClient>();
  private made: number;
  /** Members that are never removed. */
  readonly stays = new Set<string>();
  /** A client that knows all members, for membership changes. */
  readonly operator: QuorateClient;
  /** Notified when members join and leave. */
  listener: { onJoined(name: string): void; onRemoved(name: string): void } = { onJoined() {}, onRemoved() {} };

  private constructor(
    readonly cluster: TestCluster,
    readonly network: Network,
    readonly random: Random,
    private readonly versions: VersionMix | undefined,
  ) {
    this.made = cluster.members.length;
    this.operator = cluster.client();
    for (const name of this.names) this.probes.set(name, cluster.pinned(name));
  }

  /** Prepares a cluster; nothing runs yet. */
  static async prepare(random: Random, members: number, tls = false, versions?: VersionMix): Promise<World> {
    const network = new Network();
    const settings = 'retention: { log: 4MiB }';
    const { detours } = network;
    const cluster = await TestCluster.prepare({ members, settings, timers: 'default', detours, tls });
    for (const member of cluster.members) await network.add(member, cluster.directory);
    return new World(cluster, network, random, versions);
  }

  /** Aborted at the first problem. */
  get signal(): AbortSignal {
    return this.broken.signal;
  }

  get names(): string[] {
    return this.cluster.members.map(({ name }) => name);
  }

  problem(message: string): void {
    this.problems.push(message);
    this.broken.abort();
  }

  async boot(name: string): Promise<void> {
    await this.network.memberStarts(name);
    this.expectedEnds.delete(name);
    this.start(name);
  }

  /** Starts a member that is allowed to exit on its own. */
  async bootToEnd(name: string): Promise<void> {
    await this.network.memberStarts(name);
    this.expectEnd(name);
    this.start(name);
  }

  private start(name: string): void {
    const printed = this.cluster.output(name).length;
    this.cluster.boot(name, { script: this.versions?.scriptFor(name, this.names) });
    const pid = this.cluster.pid(name);
    void this.cluster.exitCode(name).then((code) => {
      this.network.memberGone(name);
      if (!this.expectedEnds.has(name))
        this.problem(
          `${name} (pid ${pid}) exited unexpectedly with code ${code}: ${lastLine(this.cluster.output(name).slice(printed))}`,
        );
    });
  }

  /** Allocates a name and addresses for a new member, without starting it. */
  async newcomer(): Promise<TestMember> {
    const member = await this.cluster.prepareJoiner(`n${++this.made}`);
    await this.network.add(member, this.cluster.directory);
    return member;
  }

  /** Records that a new member has joined. */
  joined(name: string): void {
    this.probes.set(name, this.cluster.pinned(name));
    this.listener.onJoined(name);
  }

  /** Checks that a removed member logs its removal and exits with 0, then forgets the member. */
  async removed(name: string): Promise<void> {
    this.expectEnd(name);
    const code = await Promise.race([this.cluster.exitCode(name), delay(endWithinMs, 'none' as const)]);
    const said = this.cluster.output(name).includes(`${name} was removed from the cluster and is stopping`);
    if (code !== 0 || !said)
      this.problem(
        `the removed member ${name} ${code === 'none' ? 'kept running' : `exited with code ${code}`}: ${lastLine(this.cluster.output(name))}`,
      );
    await this.cluster.kill(name);
    this.listener.onRemoved(name);
    this.probes.delete(name);
    this.cluster.leave(name);
    this.network.remove(name);
  }

  /** Allows this member to exit from now on. */
  expectEnd(name: string): void {
    this.expectedEnds.add(name);
  }

  async kill(name: string): Promise<void> {
    this.expectEnd(name);
    await this.cluster.kill(name);
  }

  /** Stops a member with SIGTERM and checks that it exits cleanly. */
  async stop(name: string): Promise<void> {
    this.expectEnd(name);
    const code = await Promise.race([this.cluster.signal(name, 'SIGTERM'), delay(endWithinMs, 'late' as const)]);
    if (code === 'late') {
      this.problem(`${name} did not stop within ${endWithinMs} ms of SIGTERM`);
      await this.cluster.kill(name);
    } else if (code !== 0)
      this.problem(`${name} stopped with exit code ${code}: ${lastLine(this.cluster.output(name))}`);
  }

  /** Returns each member's status, or undefined for a member that does not respond. */
  statuses(withStateHash = false): Promise<(MemberStatus | undefined)[]> {
    const timeoutMs = withStateHash ? hashWithinMs : statusWithinMs;
    return Promise.all(
      this.names.map((name) =>
        this.probes
          .get(name)
          ?.cluster.status({ timeoutMs, withStateHash })
          .catch(() => undefined),
      ),
    );
  }

  /** Returns all statuses if every member follows the same leader and none is recovering. */
  private async asOne(): Promise<MemberStatus[] | undefined> {
    const states = (await this.statuses()).filter((state) => state !== undefined);
    const leaders = new Set(states.map(({ leaderId, term }) => `${leaderId} ${term}`));
    const agree = states.length === this.names.length && leaders.size === 1;
    return agree && states.every(({ leaderId, recovering }) => leaderId !== 0 && !recovering) ? states : undefined;
  }

  /**
   * Returns a function to poll. It checks that the members agree on a leader and have applied everything that was
   * committed when they first agreed.
   */
  recoveryCheck(): () => Promise<boolean> {
    let goal: number | undefined;
    return async () => {
      const states = await this.asOne();
      if (!states) return false;
      goal ??= Math.max(...states.map(({ commitIndex }) => commitIndex));
      const reached = goal;
      return states.every(({ appliedIndex }) => appliedIndex >= reached);
    };
  }

  async awaitRecovery(): Promise<void> {
    try {
      await until('the cluster has recovered', this.recoveryCheck(), recoveryTimeoutMs);
    } catch {
      const states = await this.statuses();
      const told = this.names.map((name, i) => {
        const state = states[i];
        return state
          ? `${name} ${state.role} term ${state.term} leader ${state.leaderName} applied ${state.appliedIndex}${state.recovering ? ' recovering' : ''}`
          : `${name} unreachable`;
      });
      this.problem(`the cluster has not recovered ${recoveryTimeoutMs} ms after the fault ended: ${told.join('; ')}`);
    }
  }

  async leader(): Promise<string | undefined> {
    const states = (await this.statuses()).filter((state) => state !== undefined);
    this.versions?.observe(states);
    return states.find(({ role }) => role === 'LEADER')?.name;
  }

  /** Describes each member's disk usage. */
  async diskUse(): Promise<string> {
    const told: string[] = [];
    for (const name of this.names) {
      const directory = this.cluster.dataDirectory(name);
      let bytes = 0;
      for (const file of await readdir(directory)) {
        const found = await stat(path.join(directory, file)).catch(() => undefined);
        bytes += found?.size ?? 0;
      }
      told.push(`${name} ${(bytes / 2 ** 20).toFixed(1)} MiB`);
    }
    return told.join(', ');
  }

  /** Stops everything and removes the members' files. */
  async close(): Promise<void> {
    for (const name of this.names) this.expectEnd(name);
    await this.cluster.stop();
    this.network.close();
  }
}

/** Returns the last error line of a member's output, or else its last line. */
export function lastLine(output: string): string {
  const lines = output.trimEnd().split('\n');
  return lines.findLast((line) => line.includes('"level":"error"')) ?? lines.at(-1) ?? '';
}
