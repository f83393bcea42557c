import { spawnSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { authority, credentialsOf, memberTexts } from '../../support/certificates.js';
import { freeNacosPort, freePorts } from '../../support/ports.js';
import { missingTool } from '../../support/tool.js';
import { type Api, startApi } from '../api-client.js';
import { get } from './http-client.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const read = () => get(api.server.port, '/metrics');

/** Returns the value of the sample with this name and labels. */
function sampleOf(text: string, sample: string): number | undefined {
  const line = text.split('\n').find((each) => each.startsWith(`${sample} `));
  return line === undefined ? undefined : Number(line.slice(sample.length + 1));
}

test("metrics report the member's identity and activity", async () => {
  const { status, type, text } = await read();
  expect([status, type]).toEqual([200, 'text/plain; version=0.0.4; charset=utf-8']);
  expect(text).toMatch(/^quorate_info\{version="[^"]+",member="[^"]+",member_id="\d+"\} 1$/m);
  expect(sampleOf(text, 'quorate_raft_is_leader')).toBe(1);
  expect(sampleOf(text, 'quorate_revision')).toBe(api.replica.machine.revision);
  expect(sampleOf(text, 'quorate_connections')).toBeGreaterThan(0);
  expect(sampleOf(text, 'process_resident_memory_bytes')).toBeGreaterThan(1e6);
  expect(sampleOf(text, 'quorate_sheds_total{cause="wait"}')).toBe(0);
});

test('a member without a leader still serves metrics', async () => {
  api.replica.leader = undefined;
  api.replica.quorum = false;
  expect(sampleOf((await read()).text, 'quorate_raft_has_leader')).toBe(0);
});

test('stage latencies are cumulative histograms in seconds', async () => {
  for (const ms of [0.05, 0.1, 3, 60_000]) api.replica.stages.sync.record(ms);
  const { text } = await read();
  const sync = (rest: string, labels = '') => sampleOf(text, `quorate_stage_seconds_${rest}{stage="sync"${labels}}`);
  expect(sync('bucket', ',le="0.000064"')).toBe(1);
  expect(sync('bucket', ',le="0.000128"')).toBe(2);
  expect(sync('bucket', ',le="0.004096"')).toBe(3);
  expect(sync('bucket', ',le="+Inf"')).toBe(4);
  expect(sync('count')).toBe(4);
  expect(sync('sum')).toBe(60.003_15);
});

const missing = missingTool('promtool', 'prometheus');
if (missing !== undefined) console.warn(missing);

describe.skipIf(missing !== undefined)('promtool', () => {
  test('accepts the metrics', async () => {
    const { text } = await read();
    const { status, stdout, stderr } = spawnSync('promtool', ['check', 'metrics'], { input: text, encoding: 'utf8' });
    expect(`${stdout}${stderr}`).toBe('');
    expect(status).toBe(0);
  });
});

test('docs/reference/metrics.md lists exactly the metrics that a member exports', async () => {
  const documented = await readFile(new URL('../../../docs/reference/metrics.md', import.meta.url), 'utf8');
  const rows = documented.split('\n').filter((line) => line.startsWith('| `'));
  const named = rows.flatMap((row) =>
    [...(row.split('|')[1] ?? '').matchAll(/`([a-z_]+_[a-z_]+)`/g)].map(([, name]) => name),
  );
  await api.stop();
  const credentials = credentialsOf(await memberTexts(await authority(), 'n1'));
  const tls = { credentials, minVersion: 'TLSv1.2', certificates: 'none', allowsPlaintext: () => true } as const;
  const xds = `127.0.0.1:${(await freePorts(1))[0]}`;
  api = await startApi(undefined, {
    tls,
    nacosAddress: `127.0.0.1:${await freeNacosPort()}`,
    xds: { address: xds, bound: xds, advertised: undefined, tls: undefined },
    etcd: { timesCalls: true },
    snapshots: { everyMs: 1_000, saved: 0, failed: 0, lastAtMs: 0, lastBytes: 0 },
    memory: () => ({
      limitBytes: 2,
      startupLimitBytes: 2,
      usedBytes: 1,
      rejections: 0,
      recentRejections: 0,
      collections: 0,
    }),
  });
  const { text } = await read();
  expect([...text.matchAll(/^# TYPE (?!etcd_)(\S+)/gm)].map(([, name]) => name).sort()).toEqual(named.sort());
});
