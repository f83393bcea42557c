/** A client behind a load balancer, which learns addresses that it cannot reach. */
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { afterEach, beforeEach, onTestFinished, test } from 'vitest';
import { clusterService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { FakeCluster, type FakeKeepAlive, type FakeStream } from '../fake-server.js';

const header = { revision: 5, membersHash: 7 };
let cluster: FakeCluster;

beforeEach(async () => {
  cluster = await FakeCluster.start(1);
});
afterEach(() => cluster.stop());

async function silentAddress(): Promise<string> {
  const [port, sockets] = [await freePort(), [] as Socket[]];
  const server = createServer((socket) => sockets.push(socket.on('error', () => {})));
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return `127.0.0.1:${port}`;
}

// The tests' timeouts for a silent member are a minute, so only a failback ends these waits.
test('brings keep-alives, watches and calls back from addresses that have never responded', async () => {
  const balancer = cluster.member(0);
  const members = [{ clientAddress: await silentAddress() }, { clientAddress: await silentAddress() }];
  const [renewals, watches] = [[] as FakeKeepAlive[], [] as FakeStream<object>[]];
  let isDown = false;
  balancer.onUnary(clusterService.listMembers, (_, call) => call.respond({ header, members }));
  balancer.onUnary(registryService.register, (_, call) => call.respond({ header, lease: 'a1', ttlMs: 900 }));
  balancer.onUnary(registryService.listServices, (_, call) => {
    if (isDown) call.fail(14, 'no upstream');
    else call.respond({ header });
    isDown = false;
  });
  balancer.onKeepAlive(({ lease }, stream) => {
    renewals.push(stream);
    stream.write({ header, lease, ttlMs: 3_000 });
  });
  balancer.onStream(registryService.watch, (_, stream) => {
    watches.push(stream);
    stream.send({ header, snapshot: {} });
  });
  const failovers: unknown[] = [];
  const log = { debug() {}, info: (fields: object) => failovers.push(fields), warn() {}, error() {} };
  const { registry } = cluster.client({ log }, { closeMs: 1 });
  await registry.register({ namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 1 });
  await registry.view('prod', 'db').ready();
  await until('the client has learned the addresses, and has left the balancer', async () => {
    isDown = true;
    await registry.listServices('prod');
    return failovers.length > 0;
  });
  await until('the lease is renewed', () => renewals.length > 0);

  const [renewed, watched] = [renewals.length, watches.length];
  balancer.kill();
  await balancer.listen();
  await until('both streams are back', () => watches.length > watched && renewals.length > renewed);
});
