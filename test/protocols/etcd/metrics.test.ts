import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { kvService, watchService } from '../../../src/wire/proto/gen/etcd.js';
import { type Api, startApi } from '../../server/api-client.js';
import { get, HttpStream, post } from '../../server/http/http-client.js';
import { until } from '../../support/until.js';
import { fill } from './shorthands.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => {
  vi.restoreAllMocks();
  return api.stop();
});

const scrape = async () => (await get(api.server.port, '/metrics')).text;
const readFile = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

/** Returns the number of started calls, and of finished calls by status code. */
async function callsOf(method: string): Promise<Record<string, number>> {
  const samples = (await scrape()).matchAll(new RegExp(`(?:"(\\w+)",)?grpc_method="${method}".* ([1-9]\\d*)$`, 'gm'));
  return Object.fromEntries([...samples].map(([, code = 'started', count]) => [code, Number(count)]));
}

test('calls are counted by their code, over gRPC and as JSON', async () => {
  await fill(api, 'a=1');
  await post(api.server.port, '/v3/kv/put', { key: 'YQ' });
  await api.client.failure(kvService.put, {});
  expect(await callsOf('Put')).toEqual({ started: 3, OK: 2, InvalidArgument: 1 });
  expect(await scrape()).toContain('{grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"} 3');
});

test('a canceled call is counted as finished exactly once', async () => {
  api.replica.quorum = false;
  const watch = api.client.bidi(watchService.watch).on('error', () => {});
  const others = ['/v3/watch', '/v3/kv/range'].map((path) => new HttpStream(api.server.port, path).end('{"key":"YQ"}'));
  await until('all are open', () => api.server.calls.open.size === 3);
  expect(await callsOf('Watch')).toEqual({ started: 2 });
  watch.cancel();
  for (const other of others) other.cut();
  await until('all are over', () => api.server.calls.open.size === 0);
  expect(await callsOf('Watch')).toEqual({ started: 2, Canceled: 2 });
  expect(await callsOf('Range')).toEqual({ started: 1, Canceled: 1 });
});

test('calls are timed only if enabled, each from its own start', async () => {
  await fill(api, 'a=1');
  expect(await scrape()).not.toContain('grpc_server_handling_seconds');
  await api.stop();
  api = await startApi(undefined, { etcd: { timesCalls: true } });
  const clock = vi.spyOn(performance, 'now').mockReturnValue(1_000);
  api.replica.quorum = false;
  const first = fill(api, 'a=1');
  const watch = api.client.bidi(watchService.watch).on('error', () => {});
  await until('they are open', () => api.server.calls.open.size === 2);
  clock.mockReturnValue(1_200);
  const second = post(api.server.port, '/v3/kv/put', { key: 'YQ' });
  const jsonWatch = new HttpStream(api.server.port, '/v3/watch').end('{}');
  await until('these too', () => api.server.calls.open.size === 4);
  clock.mockReturnValue(1_250);
  api.replica.quorum = true;
  watch.cancel();
  jsonWatch.cut();
  await Promise.all([first, second, until('all are over', () => api.server.calls.open.size === 0)]);
  const text = await scrape();
  for (const labels of [
    'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"',
    'grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"',
  ]) {
    expect(text).toContain(`\ngrpc_server_handling_seconds_bucket{${labels},le="0.065536"} 1\n`);
    expect(text).toContain(`\ngrpc_server_handling_seconds_sum{${labels}} 0.3\n`);
  }
  expect(await callsOf('Put')).toEqual({ started: 2, OK: 2 });
});

test("the etcd-compatible metrics reflect the member's state", async () => {
  expect(await scrape()).toContain('\netcd_server_has_leader 1\n');
  await fill(api, `a=${'x'.repeat(100_000)}`);
  api.client.close();
  api.replica.leader = undefined;
  api.replica.stages.sync.record(3);
  const text = await scrape();
  expect(text).toContain('\netcd_server_has_leader 0\n');
  expect(text).toContain('\netcd_disk_wal_fsync_duration_seconds_sum 0.003\n');
  expect(text).toMatch(/^etcd_network_client_grpc_received_bytes_total 10\d{4}$/m);
});

test('the compatibility page documents every etcd metric, and the dashboard uses only existing ones', async () => {
  const names = [...(await scrape()).matchAll(/^# TYPE (\S+)/gm)].map(([, name = '']) => name);
  const page = readFile('docs/compatibility/etcd.md');
  expect(names.filter((name) => name.startsWith('etcd_') && !page.includes(`\`${name}\``))).toEqual([]);
  const read = [...readFile('deploy/grafana/quorate.json').matchAll(/(\w+?)(?:_bucket)?\{job=/g)].map(
    ([, name]) => name,
  );
  expect(read).toContain('etcd_server_has_leader');
  expect(names).toEqual(expect.arrayContaining(read));
});
