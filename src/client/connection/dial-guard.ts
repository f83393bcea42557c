import { ChannelCredentials, type experimental } from '@grpc/grpc-js';

type ConnectorArguments = Parameters<ChannelCredentials['_createSecureConnector']>;

/**
 * Credentials that keep a closed grpc-js client from dialing. Closing one during its backoff leaves the timer running, so
 * it would dial once more, and never close that connection. The credentials are the only hook before a dial.
 */
export class DialGuard extends ChannelCredentials {
  constructor(private readonly inner: ChannelCredentials) {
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
      connect: (socket) => connector.connect(socket),
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => {
        isClosed = true;
        connector.destroy();
      },
    };
  }
}
