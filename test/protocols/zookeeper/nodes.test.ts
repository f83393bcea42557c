import { readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { EMPTY_CONTAINER_MS } from '../../../src/core/machine/bounds.js';
import { del, document, publish, put, range, text } from '../../core/machine/builders.js';
import { Mode } from './calls.js';
import { startMember } from './fixture.js';
import { RandomRound, recordedRound } from './random-round.js';

test('a random round gets the responses recorded from real ZooKeeper', async () => {
  const { address } = await startMember();
  const { lines } = await new RandomRound([address], recordedRound.seed).play(recordedRound.steps);
  expect(`${lines.join('\n')}\n`).toBe(await readFile(recordedRound.file, 'utf8'));
});

test('consecutive writes share a command, and a read sees exactly the writes before it', async () => {
  const { open, replica } = await startMember();
  const client = await open();
  const create = () => client.must('create', '/n', { mode: Mode.sequential });
  const responses = await Promise.all([create(), create(), client.must('getChildren', '/', { watch: true }), create()]);
  expect(responses[2].names).toEqual(['n0000000000', 'n0000000001', 'zookeeper']);
  expect(client.eventsBefore).toEqual([0, 0, 0, 1]);
  expect(replica.submitted.filter(({ kind }) => kind === 'znodeWrite')).toHaveLength(2);
});

test("checkWatches finds only the caller's own watch and does not remove it", async () => {
  const { open } = await startMember();
  const [watching, other] = [await open(), await open()];
  await watching.must('exists', '/', { watch: true });
  const codes = [watching, watching, other].map((client) => client.code('checkWatches', '/', { mode: 2 }));
  expect(await Promise.all(codes)).toEqual(['ok', 'ok', 'noWatcher']);
});

test('keys appear as znodes, with implicit parents', async () => {
  const { open, replica } = await startMember();
  for (const name of ['/old/a', 'bare', '/odd//a', '/odd/', '/zookeeper/config']) replica.apply(put(name, 'v'));
  replica.apply(publish([document('prod/app', 'v')]));
  const client = await open();
  expect((await client.must('getChildren')).names).toEqual(['old', 'zookeeper']);
  expect((await client.must('getData', '/zookeeper/config')).data).toBe('');
  expect(await client.code('create', '/quorate')).toBe('noAuth');
  await client.must('addWatch', '/', { mode: 1 });
  for (const command of [put('/x/y', '1'), put('/x', '2'), del('/x'), del('/x/y')]) replica.apply(command);
  expect((await client.takeEvents()).join()).toBe(
    'created /x,created /x/y,changed /x,changed /x,deleted /x/y,deleted /x',
  );

  await client.must('setData', '/old/a', { data: 'w', version: 0 });
  expect(replica.machine.range(range('/old/a')).items.map(({ value }) => text(value))).toEqual(['w']);
  replica.apply(put('/old/a', 'x'));
  expect(await client.code('delete', '/old/a', { version: 1 })).toBe('badVersion');
  await client.must('delete', '/old/a', { version: 2 });
  expect(await client.code('exists', '/old')).toBe('noNode');
});

test('childless containers and TTL nodes expire by the cluster clock', async () => {
  const { open, replica } = await startMember();
  const client = await open({ timeoutMs: 300_000 });
  const after = async (ms: number) => {
    replica.advance(ms);
    return (await client.must('getChildren')).names?.slice(0, -1).join();
  };
  for (const path of ['/box', '/unused']) await client.must('createContainer', path, { mode: Mode.container });
  for (const path of ['/box/ttl', '/set']) await client.must('createTtl', path, { mode: Mode.ttl, ttlMs: 1_000 });
  expect(replica.machine.status().nextDeadline).toBe(replica.machine.clock + 1_000);
  expect(replica.machine.shortestTtlMs).toBe(1_000);
  await client.must('create', '/box/ttl/child');
  replica.advance(999);
  await client.must('setData', '/set');
  expect(await after(999)).toBe('box,set,unused');
  expect(await after(EMPTY_CONTAINER_MS)).toBe('box,unused');
  // Only the session and a TTL node with a child are left.
  expect(replica.machine.shortestTtlMs).toBeGreaterThan(1_000);
  await client.must('delete', '/box/ttl/child');
  expect(await after(EMPTY_CONTAINER_MS - 1)).toBe('box,unused');
  expect(await after(1)).toBe('unused');
});

test('with the quota exhausted, a create is rejected and a pipelined delete succeeds', async () => {
  const { open, replica } = await startMember();
  const client = await open();
  await client.must('create', '/a');
  replica.quotaBytes = 1;
  expect(await Promise.all([client.code('create', '/b'), client.code('delete', '/a')])).toEqual([
    'quotaExceeded',
    'ok',
  ]);
});
