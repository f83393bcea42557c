import { IncomingMessage } from 'node:http';

/**
 * A class of requests for a server that takes only some upgrades. Once it listens for any, Node 20 hands it all that ask for one, also `Upgrade: h2c`,
 * which Java's client sends with ordinary requests. Node goes by this property.
 */
export function upgradingIf(isTaken: (request: IncomingMessage) => boolean): typeof IncomingMessage {
  return class extends IncomingMessage {
    private asksForUpgrade = false;

    get upgrade(): boolean {
      // Node itself ends the connection of a CONNECT.
      return this.asksForUpgrade && (this.method === 'CONNECT' || isTaken(this));
    }

    set upgrade(asks: boolean) {
      this.asksForUpgrade = asks;
    }
  };
}
