/** An unmodified grpc-js client. ../driver.ts describes its input and output. */
import { createInterface } from 'node:readline';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import xds from '@grpc/grpc-js-xds';

xds.register();
const channels = new Map();
const same = (bytes) => bytes;

for await (const line of createInterface(process.stdin)) {
  const [id, target, timeoutMs, user] = line.split(' ');
  if (!channels.has(target)) channels.set(target, new Client(target, credentials.createInsecure()));
  const metadata = new Metadata();
  metadata.set('x-user', user);
  const options = { deadline: Date.now() + Number(timeoutMs) };
  const report = (error, response) =>
    console.log(error ? `${id} ${error.code} ${error.details.replaceAll('\n', ' ')}` : `${id} 0 ${response}`);
  channels.get(target).makeUnaryRequest('/test.Echo/Say', same, same, Buffer.alloc(0), metadata, options, report);
}
process.exit();
