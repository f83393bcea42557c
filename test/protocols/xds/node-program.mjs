/**
 * An unmodified gRPC client of xds:///web.prod that calls without pause. An HTTP request to PORT returns the outcomes of
 * the calls that started since the previous request, once they have all finished.
 */
import { createServer } from 'node:http';
import { Client, credentials } from '@grpc/grpc-js';
import xds from '@grpc/grpc-js-xds';

xds.register();
const client = new Client('xds:///web.prod', credentials.createInsecure(), { 'grpc.enable_retries': 0 });
const same = (bytes) => bytes;
const outcomes = [];

function call() {
  return new Promise((resolve) => {
    const options = { deadline: Date.now() + 20_000 };
    client.makeUnaryRequest('/test.Web/Name', same, same, Buffer.alloc(0), options, (error, response) =>
      resolve(error ? `failed: ${error.message}` : String(response)),
    );
  });
}

function keepCalling() {
  const outcome = call();
  outcomes.push(outcome);
  void outcome.then(keepCalling);
}

for (let caller = 0; caller < 16; caller++) keepCalling();
createServer(async (_request, response) => {
  response.end(JSON.stringify(await Promise.all(outcomes.splice(0))));
}).listen(Number(process.env.PORT), '127.0.0.1');
