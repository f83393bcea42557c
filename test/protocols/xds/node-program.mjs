/**
 * An unmodified gRPC client of xds:///web.prod. It calls without pause, and serves its counts over HTTP on PORT. Each
 * request resets them.
 */
import { createServer } from 'node:http';
import { Client, credentials } from '@grpc/grpc-js';
import xds from '@grpc/grpc-js-xds';

xds.register();
const client = new Client('xds:///web.prod', credentials.createInsecure(), { 'grpc.enable_retries': 0 });
const same = (bytes) => bytes;
let counts = {};

function call() {
  const options = { deadline: Date.now() + 20_000 };
  client.makeUnaryRequest('/test.Web/Name', same, same, Buffer.alloc(0), options, (error, response) => {
    const key = error ? `failed: ${error.message}` : String(response);
    counts[key] = (counts[key] ?? 0) + 1;
    if (error) setTimeout(call, 10);
    else call();
  });
}

for (let caller = 0; caller < 8; caller++) call();
createServer((_request, response) => {
  response.end(JSON.stringify(counts));
  counts = {};
}).listen(Number(process.env.PORT), '127.0.0.1');
