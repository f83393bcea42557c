/** Fake peers for transport tests: raw streams, servers and sockets that can misbehave on purpose. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { Worker } from 'node:worker_threads';
import {
  Client,
  type ClientWritableStream,
  credentials,
  Metadata,
  Server,
  ServerCredentials,
  type ServerReadableStream,
  type ServiceError,
} from '@grpc/grpc-js';
import { MIN_LEVEL } from '../../../src/base/levels.js';
import type { SentMetadata } from '../../../src/replica/transport/handshake.js';
import { Envelope, peerService } from '../../../src/wire/proto/gen/internal.js';

export type Cleanups = (() => unknown)[];

const same = (bytes: Buffer) => bytes;

/** The least that a peer must say when it accepts a stream. */
const acceptance = { 'quorate-level': String(MIN_LEVEL) };

export interface RawStream {
  readonly call: ClientWritableStream<Buffer>;
  /** Resolves when the recipient accepts the stream. */
  readonly accepted: Promise<void>;
  /** Resolves when the stream ends, with the error if there is one. */
  readonly ended: Promise<ServiceError | undefined>;
}

/** Opens an Exchange stream with arbitrary metadata that accepts raw bytes. */
export function rawStream(address: string, fields: SentMetadata, cleanups: Cleanups): RawStream {
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(fields)) metadata.set(name, value);
  const client = new Client(address, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
  cleanups.push(() => client.close());
  let end: (error: ServiceError | undefined) => void = () => {};
  const ended = new Promise<ServiceError | undefined>((resolve) => {
    end = resolve;
  });
  const call = client.makeClientStreamRequest<Buffer, Buffer>(
    peerService.exchange.path,
    same,
    same,
    metadata,
    (error) => end(error ?? undefined),
  );
  call.on('error', () => undefined);
  const accepted = once(call, 'metadata').then(() => undefined);
  return { call, accepted, ended };
}

/** A peer that accepts every stream and counts the messages of each envelope. */
export async function countingPeer(address: string, cleanups: Cleanups): Promise<{ readonly envelopes: number[] }> {
  const envelopes: number[] = [];
  const server = new Server();
  cleanups.push(() => server.forceShutdown());
  const definition = { path: peerService.exchange.path, requestStream: true, responseStream: false };
  const coders = {
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  };
  server.addService(
    { exchange: { ...definition, ...coders } },
    {
      exchange(call: ServerReadableStream<Buffer, Buffer>) {
        call.on('error', () => undefined);
        call.on('data', (bytes: Buffer) => envelopes.push(Envelope.decode(bytes).messages.length));
        call.sendMetadata(Metadata.fromHttp2Headers(acceptance));
      },
    },
  );
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(address, ServerCredentials.createInsecure(), (error) => (error ? reject(error) : resolve()));
  });
  return { envelopes };
}

/** Starts a TCP server that calls `serve` for each connection and counts the connections. */
export async function listener(address: string, serve: (socket: Socket) => void, cleanups: Cleanups) {
  const sockets = new Set<Socket>();
  const state = { count: 0, close: () => {} };
  const server = createServer((socket) => {
    state.count++;
    sockets.add(socket);
    socket.on('error', () => undefined);
    serve(socket);
  });
  state.close = () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  cleanups.push(state.close);
  server.listen(portOf(address), '127.0.0.1');
  await once(server, 'listening');
  return state;
}

/** The source code of the peer service definition, for standalone grpc-js servers. */
const definition = `{ exchange: { path: '${peerService.exchange.path}', requestStream: true, responseStream: false,
  ...Object.fromEntries(['requestSerialize', 'requestDeserialize', 'responseSerialize', 'responseDeserialize']
    .map((name) => [name, (bytes) => bytes])) } }`;

/** Spawns a peer process that accepts every stream, so that a test can kill it. */
export async function spawnPeer(address: string, cleanups: Cleanups): Promise<ChildProcess> {
  const program = `
    import grpc from '@grpc/grpc-js';
    const server = new grpc.Server();
    server.addService(
      ${definition},
      { exchange: (call) => { call.on('error', () => {}); call.resume(); call.sendMetadata(grpc.Metadata.fromHttp2Headers(${JSON.stringify(acceptance)})); } },
    );
    server.bindAsync('${address}', grpc.ServerCredentials.createInsecure(), () => console.log('up'));
  `;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  cleanups.push(() => child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  return child;
}

/** Starts a peer in a worker thread. Returns a shared counter of received envelopes, for use with Atomics.wait(). */
export async function threadedPeer(address: string, cleanups: Cleanups): Promise<Int32Array> {
  const heard = new Int32Array(new SharedArrayBuffer(4));
  const program = `
    const grpc = require('@grpc/grpc-js');
    const { parentPort, workerData } = require('node:worker_threads');
    const server = new grpc.Server();
    server.addService(
      ${definition},
      { exchange: (call) => {
          call.on('error', () => {});
          call.on('data', () => { Atomics.add(workerData, 0, 1); Atomics.notify(workerData, 0); });
          call.sendMetadata(grpc.Metadata.fromHttp2Headers(${JSON.stringify(acceptance)}));
      } },
    );
    server.bindAsync('${address}', grpc.ServerCredentials.createInsecure(), () => parentPort.postMessage('up'));
  `;
  const worker = new Worker(program, { eval: true, workerData: heard });
  cleanups.push(() => worker.terminate());
  await once(worker, 'message');
  return heard;
}

/** Sends bytes to a port, half-closes the connection and waits until it is closed. */
export async function sendBytes(address: string, bytes: Buffer): Promise<void> {
  const socket = connect(portOf(address), '127.0.0.1');
  socket.on('error', () => undefined);
  socket.resume();
  socket.end(bytes);
  await once(socket, 'close');
}

function portOf(address: string): number {
  return Number(address.slice(address.lastIndexOf(':') + 1));
}
