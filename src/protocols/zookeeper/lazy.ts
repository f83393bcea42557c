import type { Socket } from 'node:net';
import type { Log } from '../../base/log.js';
import type { Slot } from '../../net/connections/connections.js';
import type { Calls } from '../../server/call/calls.js';
import type { ZooKeeper } from './zookeeper.js';

/** Loads the ZooKeeper protocol on its first connection. */
export function lazyZooKeeper(
  calls: Calls,
  log: Log,
  isReady: () => boolean,
  perAddress: number,
): Pick<ZooKeeper, 'accept'> {
  let loaded: Promise<ZooKeeper | undefined> | undefined;
  return {
    accept(socket: Socket, slot: Slot, isClientPort: boolean): void {
      loaded ??= import('./zookeeper.js').then(
        ({ ZooKeeper }) => new ZooKeeper(calls, log, isReady, perAddress),
        (error: unknown) => {
          const message =
            'rejecting ZooKeeper clients because this member cannot load its own files, ' +
            'which can happen after a package update: restart the member';
          log.warn({ cause: String(error) }, message);
          return undefined;
        },
      );
      void loaded.then((zookeeper) => (zookeeper ? zookeeper.accept(socket, slot, isClientPort) : socket.destroy()));
    },
  };
}
