/** Control over the sockets of one grpc-js client, which has no connect timeout, and closes no socket that is still connecting. */
import { setMaxListeners } from 'node:events';
import type { Socket } from 'node:net';
import { ChannelCredentials, type experimental } from '@grpc/grpc-js';

type ConnectorArguments = Parameters<ChannelCredentials['_createSecureConnector']>;

export class DialGuard {
  /** By IP address. */
  private readonly controllers = new Map<string, AbortController>();
  /** The IP addresses of the sockets that have completed their handshake since the last release. */
  private readonly securedHosts = new Set<string>();

  /** @param onConnected called for each TCP connection, before any handshake */
  constructor(private readonly onConnected?: (socket: Socket) => void) {}

  /** Makes `abort()` apply to the sockets for this address. grpc-js passes an address to `net.connect` as its options. */
  guardAddress(address: experimental.SubchannelAddress): experimental.SubchannelAddress {
    const host = 'host' in address ? address.host : '';
    const get = (): AbortSignal => {
      const controller = this.controllers.get(host) ?? newController();
      this.controllers.set(host, controller);
      return controller.signal;
    };
    return Object.defineProperty({ ...address }, 'signal', { enumerable: true, get });
  }

  /** @param onSecured called after any handshake, with the socket that carries HTTP/2 */
  guardCredentials(credentials: ChannelCredentials, onSecured?: (socket: Socket) => void): ChannelCredentials {
    return new GuardedCredentials(credentials, this.onConnected, (socket) => {
      this.securedHosts.add(socket.remoteAddress ?? '');
      onSecured?.(socket);
    });
  }

  /**
   * Exempts the connected sockets from `abort()`, so that their calls can finish. Attempts at a name's other addresses may
   * still hang. If an address is spelled in another way than its socket's, all are exempt.
   */
  release(): void {
    const { controllers, securedHosts } = this;
    const canMatch = securedHosts.size > 0 && [...securedHosts].every((host) => controllers.has(host));
    if (canMatch) for (const host of securedHosts) controllers.delete(host);
    else controllers.clear();
    securedHosts.clear();
  }

  /** Destroys the sockets that have not been released. */
  abort(): void {
    for (const controller of this.controllers.values()) controller.abort();
  }
}

function newController(): AbortController {
  const controller = new AbortController();
  try {
    // Each attempt adds a listener.
    setMaxListeners(0, controller.signal);
  } catch {
    // Test environments such as jsdom have a class of their own, which Node rejects here and which has no limit.
  }
  return controller;
}

/**
 * Credentials that keep a closed grpc-js client from dialing. Closing one during its backoff leaves the timer running, so
 * it would dial once more, and never close that connection. The credentials are the only hook before a dial.
 */
class GuardedCredentials extends ChannelCredentials {
  constructor(
    private readonly inner: ChannelCredentials,
    private readonly onConnected: ((socket: Socket) => void) | undefined,
    private readonly onSecured: ((socket: Socket) => void) | undefined,
  ) {
    super();
  }

  override _isSecure(): boolean {
    return this.inner._isSecure();
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(...parameters: ConnectorArguments): experimental.SecureConnector {
    const connector = this.inner._createSecureConnector(...parameters);
    let isClosed = false;
    return {
      waitForReady: () => (isClosed ? Promise.reject(new Error('the client is closed')) : connector.waitForReady()),
      connect: async (socket) => {
        // An abort is an error, for which grpc-js does not listen in every phase.
        socket.on('error', () => {});
        this.onConnected?.(socket);
        const secured = await connector.connect(socket);
        this.onSecured?.(secured.socket);
        return secured;
      },
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => {
        isClosed = true;
        connector.destroy();
      },
    };
  }
}
