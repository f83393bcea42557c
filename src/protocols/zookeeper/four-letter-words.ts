/** ZooKeeper's four-letter words, the commands that probes and exporters send instead of a handshake. */

import type { Socket } from 'node:net';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import type { Connection } from './connection.js';
import type { Shared } from './context.js';
import { Listings } from './listings.js';
import { callerOf } from './permissions.js';
import { ServerStats } from './server-stats.js';

/** Lines without their line feeds, with one character per byte. */
type Lines = Iterable<string>;
type Word = readonly [needs: RequiredPermission, respond: (socket: Socket) => Lines | Promise<Lines>];

const notServing = 'This ZooKeeper instance is not currently serving requests\n';
const noTraceMask = 'Quorate has no trace mask; set log.level in cluster.yml instead';
const unsupported = new Map([
  ['gtmk', noTraceMask],
  ['stmk', noTraceMask],
  ['hash', 'Quorate keeps no digest of the tree; compare the members with "quorate status --hash" instead'],
]);

export class FourLetterWords {
  /** The words that need no permission, and that a member without a leader answers too. */
  private readonly probes: ReadonlyMap<string, () => string>;
  private readonly words: ReadonlyMap<string, Word>;

  /** @param perAddress the member's `limits.connectionsPerAddress` */
  constructor(
    private readonly shared: Shared,
    connections: ReadonlySet<Connection>,
    private readonly isServing: () => boolean,
    perAddress: number,
  ) {
    const stats = new ServerStats(shared, connections);
    const listings = new Listings(shared, connections);
    const resetServer = (): Lines => {
      shared.traffic.reset();
      return ['Server stats reset.'];
    };
    const resetConnections = (): Lines => {
      for (const { traffic } of connections) traffic.reset();
      return ['Connection stats reset.'];
    };
    this.probes = new Map([
      ['ruok', () => 'imok'],
      ['isro', () => (isServing() ? 'rw' : 'null')],
      ['envi', () => `Environment:\nzookeeper.version=${stats.version}\n`],
    ]);
    // Exporters send no credentials, so `metrics` is often granted to everyone. Paths and session IDs need more.
    this.words = new Map<string, Word>([
      ['srvr', [need.status, () => stats.summary([])]],
      ['conf', [need.status, (socket) => stats.settings(socket, perAddress)]],
      ['stat', [need.metrics, () => stats.summary(['Clients:', ...listings.clients(), ''])]],
      ['mntr', [need.metrics, () => stats.metrics()]],
      ['dirs', [need.metrics, () => stats.directories()]],
      ['wchs', [need.metrics, () => stats.watchSummary()]],
      ['cons', [need.admin, () => listings.clientsWithSessions()]],
      ['dump', [need.admin, (socket) => listings.sessions(socket)]],
      ['wchc', [need.admin, (socket) => listings.watchesBySession(socket)]],
      ['wchp', [need.admin, (socket) => listings.watchesByPath(socket)]],
      ['srst', [need.admin, resetServer]],
      ['crst', [need.admin, resetConnections]],
    ]);
  }

  async respond(word: string, socket: Socket): Promise<Buffer> {
    return Buffer.from(this.probes.get(word)?.() ?? (await this.execute(word, socket)), 'latin1');
  }

  private async execute(word: string, socket: Socket): Promise<string> {
    const known = this.words.get(word);
    if (!known) return `${word} is not executed because ${unsupported.get(word) ?? this.unknownWord}.\n`;
    const [needs, respond] = known;
    const caller = callerOf(this.shared.calls, socket);
    const denial = caller.denialOf([needs]);
    if (!denial) return this.isServing() ? this.join(await respond(socket)) : notServing;
    caller.noteDenial(denial);
    const advice =
      needs === need.admin
        ? "present an administrator's client certificate"
        : 'grant "metrics" to the anonymous role, or present a client certificate';
    return `${word} is not executed because authentication is enabled: ${advice}.\n`;
  }

  private get unknownWord(): string {
    return `there is no such command; use ${[...this.probes.keys(), ...this.words.keys()].sort().join(', ')}`;
  }

  private join(lines: Lines): string {
    const maxBytes = this.shared.calls.limits.zookeeperReplyBytes;
    let text = '';
    for (const line of lines) {
      if (text.length + line.length > maxBytes)
        return `${text}Truncated at ${maxBytes} bytes (limits.zookeeperReply).\n`;
      text += `${line}\n`;
    }
    return text;
  }
}
