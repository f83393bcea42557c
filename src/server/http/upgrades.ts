import { IncomingMessage } from 'node:http';

/**
 * Returns a request class for a server that accepts only some upgrades. Once a server has an 'upgrade' listener, Node
 * 20 routes every upgrade request to it, including `Upgrade: h2c`, which Java's HTTP client sends with ordinary
 * requests. Node decides by the `upgrade` property.
 */
export function upgradingIf(isAccepted: (request: IncomingMessage) => boolean): typeof IncomingMessage {
  return class extends IncomingMessage {
    private asksForUpgrade = false;

    get upgrade(): boolean {
      // Node closes the connection of a CONNECT request itself.
      return this.asksForUpgrade && (this.method === 'CONNECT' || isAccepted(this));
    }

    set upgrade(asks: boolean) {
      this.asksForUpgrade = asks;
    }
  };
}
