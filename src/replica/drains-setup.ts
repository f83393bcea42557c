/** Connects a replica's drains to the member list, and makes them wait for subscribers that return after an outage. */
import type { Consensus } from './consensus.js';
import { Drains } from './drains.js';
import type { Peers } from './membership/peers.js';
import type { ReplicaOptions } from './options.js';
import { ReconnectWindow } from './reconnect-window.js';
import type { Subscribers } from './watch/subscribers.js';

export function createDrains(
  options: ReplicaOptions,
  subscribers: Subscribers,
  peers: Pick<Peers, 'list'>,
  consensus: Pick<Consensus, 'status'>,
): Drains {
  const now = (): number => options.scheduler.now();
  const isRestart = !options.stored.fresh;
  const reconnectWindow = new ReconnectWindow(now, isRestart, options.reconnect);
  const host = {
    memberId: options.identity.memberId,
    subscribers,
    get members() {
      return peers.list;
    },
    updateReconnecting() {
      const { leader, role } = consensus.status;
      if (leader !== undefined) reconnectWindow.onLeader(role === 'leader');
      subscribers.reconnecting = reconnectWindow.isOpen;
    },
  };
  return new Drains(host, options.transport, now, isRestart);
}
