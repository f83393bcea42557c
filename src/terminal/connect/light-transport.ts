/**
 * The CLI uses the members' HTTP/2 implementation instead of grpc-js (see client/connection/transport.ts for why).
 * Like the client library, it ignores proxy environment variables.
 */
import { connect, isIP, type LookupFunction, type Socket } from 'node:net';
import { connect as connectTls, type SecureContext } from 'node:tls';
import { limits } from '../../base/limits.js';
import { ByteCounter } from '../../client/connection/byte-counter.js';
import type { Arrange } from '../../client/connection/name-addresses.js';
import { hostOf, secureContext, type TlsOptions } from '../../client/connection/tls.js';
import type { OpenTransport } from '../../client/connection/transport.js';
import type { Tuning } from '../../client/options.js';
import { Channel } from '../../net/grpc/channel.js';
import { defaultDialTiming } from '../../net/grpc/hedged-dial.js';
import { clusterService } from '../../wire/proto/gen/quorate.js';
import { lookupWithFallback } from './lookup.js';
import { MessageStream } from './message-stream.js';

type Timings = Pick<Tuning, 'reconnectStartMs' | 'reconnectCapMs' | 'pingMs' | 'pingTimeoutMs'>;

/** @param messageBytes the size limit for responses */
export function openChannel(
  address: string,
  tls: TlsOptions | undefined,
  tuning: Timings,
  messageBytes: number,
  arrange?: Arrange,
  bytes = new ByteCounter(),
): Channel {
  // Fail now if the options are invalid.
  secureContext(tls);
  const lookup = lookupWithFallback(arrange);
  return new Channel({
    authority: address,
    isEncrypted: tls !== undefined,
    dial: () => bytes.add(dial(address, secureContext(tls), lookup)),
    messageBytes,
    windowBytes: limits.clientWindowBytes,
    ...defaultDialTiming,
    reconnectStartMs: tuning.reconnectStartMs,
    reconnectCapMs: tuning.reconnectCapMs,
    keepaliveTimeMs: tuning.pingMs,
    keepaliveTimeoutMs: tuning.pingTimeoutMs,
    slowPeerMs: 0,
    onBug: (thrown) =>
      queueMicrotask(() => {
        throw thrown;
      }),
  });
}

export const lightTransport: OpenTransport = (address, tls, tuning, arrange) => {
  const bytes = new ByteCounter();
  const channel = openChannel(address, tls, tuning, limits.clientMessageBytes, arrange, bytes);
  return {
    get connection() {
      return channel.established;
    },
    get bytesRead() {
      return bytes.total;
    },
    unary: (method, request, metadata, deadline, done) =>
      new MessageStream(channel, method, { metadata, timeoutMs: Math.max(1, deadline - Date.now()) })
        .send(request)
        .unaryResponse(done),
    serverStream: (method, request, metadata) => {
      const windowBytes = method.path === clusterService.snapshot.path ? limits.backupWindowBytes : undefined;
      return new MessageStream(channel, method, { metadata, windowBytes }).send(request);
    },
    duplexStream: (method, metadata) => new MessageStream(channel, method, { metadata }),
    disconnect: () => channel.disconnect(),
    close: () => channel.close(),
  };
};

/** Node's default of 250 ms per resolved address is too short for intercontinental links. */
const attemptTimeoutMs = 1_000;

export function dial(address: string, context: SecureContext | undefined, lookup?: LookupFunction): Socket {
  const host = hostOf(address);
  const port = Number(address.split(':').at(-1));
  const target = { host, port, lookup, autoSelectFamilyAttemptTimeout: attemptTimeoutMs };
  if (!context) return connect(target);
  // SNI must not be an IP address (RFC 6066 §3). The certificate is still verified against the address.
  const servername = isIP(host) === 0 ? host : undefined;
  return connectTls({ ...target, secureContext: context, servername, ALPNProtocols: ['h2'] });
}
