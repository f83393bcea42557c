import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { type ChannelCredentials, type ChannelOptions, Client, credentials, Metadata } from '@grpc/grpc-js';
import { limits } from '../base/limits.js';
import type { SentMetadata } from '../net/grpc/call-headers.js';
import { opaque } from './opaque.js';
import type { Tuning } from './options.js';
import { hostOf, pem, secureContext, type TlsOptions } from './tls.js';
import type { OpenTransport } from './transport.js';

const asIs = (bytes: Buffer): Buffer => bytes;

/** For the longest message on the slowest line. */
const slowPingAnswerMs = (1_000 * limits.clientMessageBytes) / limits.slowestLineBytes;
/**
 * Requests whose connection was dropped after a long wait. grpc-js drops one whose ping is answered late, also while data flow, and on a slow line the ping
 * waits behind a large value. So that the next attempt does not end the same way, it takes a connection that waits longer.
 */
const dropped = new WeakSet<Buffer>();

function openClient(address: string, tls: TlsOptions | undefined, tuning: Tuning): Client {
  const { credentials, options } = secureChannel(address, tls);
  return new Client(address, credentials, {
    ...options,
    'grpc.enable_channelz': 0,
    'grpc.enable_http_proxy': 0,
    // The client retries by itself, on other members too.
    'grpc.enable_retries': 0,
    'grpc.service_config_disable_resolution': 1,
    // A shared pool would let one client's closed or backing-off connection slow another's.
    'grpc.use_local_subchannel_pool': 1,
    'grpc.initial_reconnect_backoff_ms': tuning.reconnectStartMs,
    'grpc.max_reconnect_backoff_ms': tuning.reconnectCapMs,
    'grpc.keepalive_time_ms': tuning.pingMs,
    'grpc.keepalive_timeout_ms': tuning.pingAnswerMs,
  });
}

export const grpcJsTransport: OpenTransport = (address, tls, tuning) => {
  const client = openClient(address, tls, tuning);
  let patient: Client | undefined;
  const clientFor = (request: Buffer): Client => {
    if (!dropped.has(request)) return client;
    patient ??= openClient(address, tls, { ...tuning, pingAnswerMs: slowPingAnswerMs });
    return patient;
  };
  return {
    unary: ({ path, response }, request, sent, deadline, done) => {
      const lateAt = performance.now() + tuning.pingAnswerMs;
      const onEnd: typeof done = (failure, answer) => {
        if (failure?.details === 'Connection dropped' && performance.now() >= lateAt) dropped.add(request);
        done(failure, answer);
      };
      return clientFor(request).makeUnaryRequest(
        path,
        asIs,
        response.decode,
        request,
        metadataOf(sent),
        { deadline },
        onEnd,
      );
    },
    serverStream: (method, request, sent) =>
      opaque(
        client.makeServerStreamRequest(
          method.path,
          method.request.encode,
          method.response.decode,
          request,
          metadataOf(sent),
        ),
      ),
    duplexStream: ({ path, request, response }, sent) =>
      opaque(client.makeBidiStreamRequest(path, request.encode, response.decode, metadataOf(sent))),
    close: () => {
      client.close();
      patient?.close();
    },
  };
};

/** grpc-js copies the metadata of every call, so that all calls may share one. */
const known = new WeakMap<SentMetadata, Metadata>();

function metadataOf(sent: SentMetadata): Metadata {
  let metadata = known.get(sent);
  if (!metadata) {
    metadata = opaque(new Metadata());
    for (const [name, value] of Object.entries(sent)) metadata.set(name, value);
    known.set(sent, metadata);
  }
  return metadata;
}

/** What a channel to one address is made with. */
export interface ChannelSecurity {
  readonly credentials: ChannelCredentials;
  readonly options: ChannelOptions;
}

/**
 * @param address "host:port"
 * @param tls undefined: nothing is encrypted
 * @throws QuorateError INVALID_FIELD for what is no certificate or no key
 */
export function secureChannel(address: string, tls: TlsOptions | undefined): ChannelSecurity {
  if (tls === undefined) return { credentials: credentials.createInsecure(), options: {} };
  // Says what is wrong with it.
  secureContext(tls);
  const host = hostOf(address);
  const isName = isIP(host) === 0;
  const verify = isName
    ? {}
    : { checkServerIdentity: (_name: string, shown: PeerCertificate) => checkServerIdentity(host, shown) };
  return {
    credentials: credentials.createSsl(pem(tls.ca), pem(tls.key), pem(tls.cert), verify),
    options: isName ? {} : noServerName,
  };
}

/** grpc-js would send an address as the name of the server, which RFC 6066 §3 forbids, and Node.js warns of that. */
const noServerName: ChannelOptions = { 'grpc.ssl_target_name_override': 'quorate' };
