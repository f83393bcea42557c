/**
 * Asks the clients of a member that is cut off to reconnect. A load balancer sends new connections to ready members, but
 * closes no old ones, and a stale response is a success. So a client with one address would otherwise stay here.
 */
import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import type { RetirableServer } from '../../net/connections/retirable.js';
import type { Replica } from '../../replica/types.js';
import type { Freshness } from './freshness.js';

const reason = 'this member is cut off from the cluster';
/** A longer gap between two checks means that this process was paused or starved. */
const maxCheckGapMs = 2_000;

export interface RetiringCall {
  /** Called repeatedly while the clients of these connections are asked to reconnect. */
  onRetiring?(sockets: ReadonlySet<Socket>): void;
}

interface Member {
  readonly replica: Pick<Replica, 'alarms' | 'memberId'>;
  readonly freshness: Pick<Freshness, 'isCutOff' | 'isQuorumLost'>;
  readonly open: { all(): readonly RetiringCall[] };
  readonly log: Log;
}

export class Retirement {
  /** Nacos, xDS and ZooKeeper move their clients in their own ways, so their ports are not listed. */
  readonly servers = new Set<RetirableServer>();
  /** Since when a new connection might have reached a better member. */
  private since: number | undefined;
  private checkedAt = 0;
  private isLogged = false;

  constructor(private readonly member: Member) {}

  /** Call this a few times per second. */
  check(now: number): void {
    // The silence of the other members proves nothing while this one is not running.
    if (!this.mayHelp || now - this.checkedAt > maxCheckGapMs) this.since = undefined;
    else this.since ??= now;
    this.checkedAt = now;
    this.isLogged &&= this.member.freshness.isCutOff;
    if (this.since !== undefined && now - this.since >= limits.retireAfterMs) this.retire(now - limits.retireAfterMs);
  }

  private get mayHelp(): boolean {
    const { freshness, replica } = this.member;
    if (!freshness.isCutOff || freshness.isQuorumLost) return false;
    // Reconnecting clients would add to the connections that this member already cannot keep up with.
    return !replica.alarms.some(({ kind, member }) => kind === 'overload' && member === replica.memberId);
  }

  /** Younger connections are spared, or a client that can reach only this member would reconnect for every request. */
  private retire(acceptedBy: number): void {
    const sockets = new Set<Socket>();
    for (const server of this.servers)
      for (const connection of server.retirableConnections()) {
        if (connection.acceptedAt > acceptedBy) continue;
        connection.retire(reason);
        sockets.add(connection.socket);
      }
    if (sockets.size === 0) return;
    if (!this.isLogged)
      this.member.log.warn({}, `${reason}; asking clients to reconnect, so that they can reach another member`);
    this.isLogged = true;
    for (const call of this.member.open.all()) call.onRetiring?.(sockets);
  }
}
