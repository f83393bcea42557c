/**
 * Load generator that keeps CALLERS puts in flight on one connection and never backs off, even after a rejection.
 * Usage: node greedy-load.mjs HOST:PORT CALLERS MILLISECONDS
 * Prints the number of responses per gRPC status code as JSON. It shares only the codec with the server.
 */
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { kvService } from '../../dist/wire/proto/gen/etcd.js';

const [address, callers, milliseconds] = [process.argv[2], Number(process.argv[3]), Number(process.argv[4])];
const client = new Client(address, credentials.createInsecure());
const { path, request } = kvService.put;
const pass = (bytes) => bytes;
const value = Buffer.alloc(256, 'x');
const codes = {};
const end = Date.now() + milliseconds;
let running = 0;

function put(caller) {
  if (Date.now() >= end) {
    running--;
    if (running === 0) {
      process.stdout.write(`${JSON.stringify(codes)}\n`);
      client.close();
    }
    return;
  }
  const bytes = request.encode({ key: Buffer.from(`greedy/${caller}`), value });
  client.makeUnaryRequest(path, pass, pass, bytes, new Metadata(), { deadline: Date.now() + 10_000 }, (error) => {
    const code = error?.code ?? 0;
    codes[code] = (codes[code] ?? 0) + 1;
    put(caller);
  });
}

for (let caller = 0; caller < callers; caller++) {
  running++;
  put(caller);
}
