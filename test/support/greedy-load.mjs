/**
 * A process that keeps so many puts in flight on one connection and begins the next one as soon as one is answered, refused or not:
 *   node greedy-load.mjs HOST:PORT CALLERS MILLISECONDS
 * Prints how many answers of each gRPC code there were, as JSON. It has no other code in common with a member than the codec.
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
