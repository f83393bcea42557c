import { expect, onTestFinished, test } from 'vitest';
import { configService } from '../../src/wire/proto/gen/quorate.js';
import { Link } from '../chaos/link.js';
import { FakeCluster } from './fake-server.js';

test('a request succeeds on a slow link even if pings time out', async () => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.stop());
  const member = cluster.member(0);
  member.onUnary(configService.put, (_request, call) => call.respond({ header: { revision: 7 }, version: 3 }));
  const link = new Link(Number(member.address.split(':')[1]));
  onTestFinished(() => link.close());
  link.slow(100, 0);
  const endpoints = `127.0.0.1:${await link.open()}`;
  const { config } = cluster.client({ endpoints, timeoutMs: 30_000 }, { pingMs: 10, pingTimeoutMs: 20 });
  expect(await config.put('prod/far', 'x')).toEqual({ version: 3, revision: 7 });
});
