import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import {
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  type ClientOptions,
  credentials,
  Metadata,
} from '@grpc/grpc-js';
import { limits } from '../../base/limits.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import { pacedUserAgent } from '../../net/grpc/send-pacer.js';
import type { Tuning } from '../options.js';
import { ByteCounter } from './byte-counter.js';
import { DeferredStream } from './deferred-stream.js';
import type { DialGuard } from './dial-guard.js';
import { type Target, targetOf } from './grpc-js-resolver.js';
import { opaque } from './opaque.js';
import { type ChannelCallOptions, connectionDropped, ProbedChannel } from './probed-channel.js';
import { hostOf, type LoadedTls, loadTls, pem, type TlsOptions } from './tls.js';
import type { Cancellable, OpenTransport, ResponseStream } from './transport.js';

const identity = (bytes: Buffer): Buffer => bytes;

/** A ping timeout that allows the largest message to cross the slowest supported link. */
const slowLinkPingTimeoutMs = (1_000 * limits.clientMessageBytes) / limits.minLinkBytesPerSecond;
/**
 * Requests whose connection was dropped after a long wait. A connection is dropped when a probe or ping is answered late,
 * even while data is flowing, and on a slow link either queues behind a large value. These requests are retried on a
 * connection with a longer ping timeout.
 */
const dropped = new WeakSet<Buffer>();

/** Only the keepalive of grpc-js can destroy a socket, so it remains as a rare backstop. */
const backstopPingMs = 60_000;
/** It knows nothing of progress, and its response may be queued behind a whole window. */
const windowDrainMs = (1_000 * limits.clientWindowBytes) / limits.minLinkBytesPerSecond;

function openChannel(
  address: string,
  target: Target,
  tls: TlsOptions | undefined,
  tuning: Tuning,
  bytes: ByteCounter,
): ProbedChannel {
  let security = secureChannel(address, tls);
  const haveCredentialsChanged = () => loadTls(tls) !== security.loaded;
  const options: ChannelOptions = {
    'grpc.enable_channelz': 0,
    'grpc.enable_http_proxy': 0,
    // The client does its own retries, which can fail over to other members.
    'grpc.enable_retries': 0,
    'grpc.service_config_disable_resolution': 1,
    // With a shared pool, one client's closed or backing-off connection would delay other clients.
    'grpc.use_local_subchannel_pool': 1,
    'grpc.keepalive_time_ms': backstopPingMs,
    'grpc.keepalive_timeout_ms': tuning.pingTimeoutMs + windowDrainMs,
    // By default, a whole connection receives only 64 KiB per round trip. The member uses less on a thin link.
    'grpc-node.flow_control_window': limits.clientWindowBytes,
    'grpc.primary_user_agent': pacedUserAgent,
  };
  const open = (more: ClientOptions, guard: DialGuard) => {
    // Every redial opens a client, which need not parse the same certificates again.
    if (haveCredentialsChanged()) security = secureChannel(address, tls);
    const guarded = guard.guardCredentials(security.credentials, (socket) => bytes.add(socket));
    return new Client(target.uri, guarded, {
      ...target.optionsFor(guard),
      ...options,
      ...security.options,
      ...more,
    });
  };
  return new ProbedChannel(open, tuning, bytes, tls && haveCredentialsChanged);
}

export const grpcJsTransport: OpenTransport = (address, tls, tuning, arrange) => {
  const target = targetOf(address, arrange);
  const bytes = new ByteCounter();
  const channel = openChannel(address, target, tls, tuning, bytes);
  let slowLinkChannel: ProbedChannel | undefined;
  let isClosed = false;
  const channelFor = (request: Buffer): ProbedChannel => {
    if (!dropped.has(request)) return channel;
    slowLinkChannel ??= openChannel(address, target, tls, { ...tuning, pingTimeoutMs: slowLinkPingTimeoutMs }, bytes);
    return slowLinkChannel;
  };
  const stream = <Req, Res, Opened extends ResponseStream<Res>>(open: (client: Client) => Opened) => {
    if (channel.connection !== undefined) return opaque(open(channel.client));
    const deferred = new DeferredStream<Req, Res>();
    const hasLost = channel.lossDetector();
    const start = (): true => {
      deferred.start(open(channel.client), (failure) => hasLost(failure) && start());
      return true;
    };
    start();
    return deferred;
  };
  return {
    get connection() {
      return channel.connection;
    },
    get bytesRead() {
      return bytes.total;
    },
    unary: ({ path, response }, request, sent, deadline, done, isPinned) => {
      const lateAt = performance.now() + tuning.pingTimeoutMs;
      const options: ChannelCallOptions = { deadline, isPinned };
      let isCancelled = false;
      const used = channelFor(request);
      const hasLost = used.lossDetector();
      // A member sends the headers together with the response.
      const onHeaders = (): void => {
        handle.isArriving = true;
      };
      const send = (): Cancellable =>
        used.client
          .makeUnaryRequest(path, identity, response.decode, request, metadataOf(sent), options, onEnd)
          .on('metadata', onHeaders);
      const onEnd: typeof done = (failure, reply) => {
        if (failure?.details === connectionDropped && performance.now() >= lateAt) dropped.add(request);
        // A pinned call also outlasts an attempt that has timed out.
        const isResent = failure && (isPinned ? failure.isAbandoned && !isClosed : hasLost(failure));
        if (isResent && !isCancelled) call = send();
        else done(failure, reply);
      };
      let call = send();
      const handle = {
        isArriving: false,
        cancel: () => {
          isCancelled = true;
          call.cancel();
        },
      };
      return handle;
    },
    serverStream: ({ path, request, response }, message, sent, isPinned) => {
      const options: ChannelCallOptions = { isPinned };
      return stream((client) =>
        client.makeServerStreamRequest(path, request.encode, response.decode, message, metadataOf(sent), options),
      );
    },
    duplexStream: ({ path, request, response }, sent) =>
      stream((client) => client.makeBidiStreamRequest(path, request.encode, response.decode, metadataOf(sent))),
    disconnect: () => {
      channel.disconnect();
      slowLinkChannel?.disconnect();
    },
    close: () => {
      isClosed = true;
      channel.close();
      slowLinkChannel?.close();
    },
  };
};

/** Caches Metadata objects. Calls can share one because grpc-js copies the metadata for each call. */
const metadataCache = new WeakMap<SentMetadata, Metadata>();

function metadataOf(sent: SentMetadata): Metadata {
  let metadata = metadataCache.get(sent);
  if (!metadata) {
    metadata = opaque(new Metadata());
    for (const [name, value] of Object.entries(sent)) metadata.set(name, value);
    metadataCache.set(sent, metadata);
  }
  return metadata;
}

/** The credentials and options for a channel to one address. */
export interface ChannelSecurity {
  readonly credentials: ChannelCredentials;
  readonly options: ChannelOptions;
  /** The certificates and key in the credentials. Absent for a plaintext connection. */
  readonly loaded?: LoadedTls;
}

/**
 * @param address "host:port"
 * @param tls Undefined for a plaintext connection.
 * @throws QuorateError INVALID_FIELD for an invalid certificate or key
 */
export function secureChannel(address: string, tls: TlsOptions | undefined): ChannelSecurity {
  const loaded = loadTls(tls);
  if (!loaded) return { credentials: credentials.createInsecure(), options: {} };
  const host = hostOf(address);
  const isName = isIP(host) === 0;
  const verify = isName
    ? {}
    : { checkServerIdentity: (_name: string, shown: PeerCertificate) => checkServerIdentity(host, shown) };
  return {
    credentials: credentials.createSsl(pem(loaded.ca), pem(loaded.key), pem(loaded.cert), verify),
    options: isName ? {} : noServerName,
    loaded,
  };
}

/** grpc-js would send the IP address as the SNI server name, which RFC 6066 §3 forbids and Node.js warns about. */
const noServerName: ChannelOptions = { 'grpc.ssl_target_name_override': 'quorate' };
