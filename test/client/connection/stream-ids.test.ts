/** A connection has 2^30 stream IDs, and grpc-js does not replace one that has used them up. */
import { expect, it, onTestFinished } from 'vitest';
import { connectWith } from '../../../src/client/client.js';
import { grpcJsTransport } from '../../../src/client/connection/grpc-js-transport.js';
import { type CallFailure, failureOf, mayHaveBeenApplied } from '../../../src/client/errors.js';
import { defaultTuning } from '../../../src/client/options.js';
import { startApi } from '../../server/api-client.js';
import { leaveStreams, recordSessions } from '../../support/stream-ids.js';
import { until } from '../../support/until.js';
import { call, echo, hello, serve } from './http2-server.js';

/** A busy host must not make the client reconnect. */
const tuning = { ...defaultTuning, membersMs: Number.POSITIVE_INFINITY, pingTimeoutMs: 60_000 };

it.each([
  ['the member retires the connection', 1_000],
  ['a burst uses up the IDs first', 3],
])('no call, watch or lease fails when %s', async (_when, left) => {
  const api = await startApi();
  const endpoints = `127.0.0.1:${api.server.port}`;
  const sessions = recordSessions(endpoints);
  const client = connectWith({ endpoints, timeoutMs: 60_000 }, tuning);
  onTestFinished(async () => {
    await client.close();
    await api.stop();
  });
  const instance = { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 80 };
  const registration = await client.registry.register(instance);
  const { lease } = registration;
  const seen = new Set<string>();
  const watching = (async () => {
    for await (const event of client.config.watch({ namespace: 'prod' })) {
      if (event.kind === 'snapshot') seen.add('snapshot');
      if (event.kind === 'changes') for (const { key } of event.items) seen.add(key);
    }
  })();
  await until('the watch has started', () => seen.delete('snapshot'));

  leaveStreams(sessions()[0], left);
  for (const round of [1, 2])
    await Promise.all(Array.from({ length: 10 }, (_, n) => client.config.put(`prod/${round}-${n}`, 'x')));

  await until('the watch has seen every write', () => seen.size === 20);
  expect(seen).not.toContain('snapshot');
  expect(sessions()).toHaveLength(2);
  expect(await client.registry.listInstances('prod', 'web')).toMatchObject([{ id: 'a', lease }]);
  await client.close();
  await watching;
});

it('reconnects if the server never retires the connection, and reports the call as not sent', async () => {
  const address = await serve(echo);
  const sessions = recordSessions(address);
  const transport = grpcJsTransport(address, undefined, tuning);
  onTestFinished(() => transport.close());
  await call(transport);
  leaveStreams(sessions()[0], 1);
  await call(transport);
  const failed = await call(transport).then(
    () => expect.unreachable(),
    (failure: CallFailure) => failureOf(failure, address),
  );
  expect([failed.retry, mayHaveBeenApplied(failed)]).toEqual(['elsewhere', false]);
  expect(await call(transport)).toEqual(hello);
  expect(sessions()).toHaveLength(2);
});
