/** ZooKeeper's four-letter words, the commands that probes and exporters send instead of a handshake. */

import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import type { Connection } from './connection.js';
import type { Shared } from './context.js';
import { callerOf } from './permissions.js';

/** The ZooKeeper version to report. Clients use it to decide which operations are available. */
const protocolVersion = '3.8.0';
const notServing = 'This ZooKeeper instance is not currently serving requests\n';

export class FourLetterWords {
  private readonly words = new Map<
    string,
    readonly [needs: readonly RequiredPermission[], answer: (socket: Socket) => string]
  >([
    ['ruok', [[], () => 'imok']],
    ['isro', [[], () => (this.isServing() ? 'rw' : 'null')]],
    ['envi', [[], () => `Environment:\nzookeeper.version=${this.version}\n`]],
    ['srvr', [[need.status], () => this.ifServing(this.summary([]))]],
    ['stat', [[need.metrics], () => this.ifServing(this.summary(['Clients:', ...this.clients(), '']))]],
    ['mntr', [[need.metrics], () => this.ifServing(this.metrics())]],
    ['conf', [[need.status], (socket) => this.ifServing(this.settings(socket))]],
  ]);

  constructor(
    private readonly shared: Shared,
    private readonly connections: ReadonlySet<Connection>,
    private readonly isServing: () => boolean,
  ) {}

  respond(word: string, socket: Socket): string {
    const known = this.words.get(word);
    if (!known) return `${word} is not executed because it is not in the whitelist.\n`;
    const [needs, respond] = known;
    if (needs.length === 0) return respond(socket);
    const caller = callerOf(this.shared.calls, socket);
    const denial = caller.denialOf(needs);
    if (!denial) return respond(socket);
    caller.noteDenial(denial);
    const advice = 'grant "metrics" to the anonymous role, or present a client certificate';
    return `${word} is not executed because authentication is enabled: ${advice}.\n`;
  }

  /**
   * The version line of four-letter word replies. Tools expect a build date in it, and Quorate builds have none, so the
   * date is a placeholder.
   */
  private get version(): string {
    return `${protocolVersion}-quorate-${this.shared.calls.version}, built on 01/01/1970 00:00 GMT`;
  }

  private get mode(): string {
    const { replica } = this.shared.calls;
    if (replica.members.length === 1) return 'standalone';
    if (replica.status().role === 'leader') return 'leader';
    return replica.members.some(({ id, learner }) => learner && id === replica.memberId) ? 'observer' : 'follower';
  }

  private ifServing(lines: readonly string[]): string {
    return this.isServing() ? `${lines.join('\n')}\n` : notServing;
  }

  /** Returns the server's statistics under the names that mntr uses. */
  private stats() {
    const { traffic, watches, calls } = this.shared;
    return {
      version: this.version,
      server_state: this.mode,
      min_latency: Math.round(traffic.minLatencyMs),
      avg_latency: traffic.averageLatencyMs.toFixed(4),
      max_latency: Math.round(traffic.maxLatencyMs),
      packets_received: traffic.received,
      packets_sent: traffic.replies + traffic.events,
      num_alive_connections: this.connections.size,
      outstanding_requests: [...this.connections].reduce((sum, { outstanding }) => sum + outstanding, 0),
      znode_count: calls.replica.machine.znodes.children.size + 1,
      watch_count: watches.byPath.size,
      uptime: Math.round(process.uptime() * 1_000),
    };
  }

  private summary(clients: readonly string[]): string[] {
    const stats = this.stats();
    return [
      `Zookeeper version: ${stats.version}`,
      ...clients,
      `Latency min/avg/max: ${stats.min_latency}/${stats.avg_latency}/${stats.max_latency}`,
      `Received: ${stats.packets_received}`,
      `Sent: ${stats.packets_sent}`,
      `Connections: ${stats.num_alive_connections}`,
      `Outstanding: ${stats.outstanding_requests}`,
      `Zxid: 0x${this.shared.calls.replica.machine.revision.toString(16)}`,
      `Mode: ${stats.server_state}`,
      `Node count: ${stats.znode_count}`,
    ];
  }

  private clients(): string[] {
    return [...this.connections].map(
      ({ origin, socket, outstanding, received }) =>
        ` /${origin.address}:${socket.remotePort}[1](queued=${outstanding},recved=${received},sent=${received - outstanding})`,
    );
  }

  private metrics(): string[] {
    const { sessions, ephemerals } = this.shared.calls.replica.machine.countSessions();
    const stats = { ...this.stats(), global_sessions: sessions, ephemerals_count: ephemerals };
    return Object.entries(stats).map(([name, value]) => `zk_${name}\t${value}`);
  }

  private settings({ localPort }: Socket): string[] {
    return [
      `clientPort=${localPort}`,
      'maxClientCnxns=0',
      `minSessionTimeout=${limits.zookeeperMinTimeoutMs}`,
      `maxSessionTimeout=${limits.zookeeperMaxTimeoutMs}`,
      `serverId=${this.shared.calls.replica.memberId}`,
    ];
  }
}
