import { expect, test } from 'vitest';
import { del, put } from '../../core/machine/builders.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { startMember } from './fixture.js';

test('the first session is rejected if indexing the existing keys would use up the quota', async () => {
  const replica = new FakeReplica();
  for (let i = 0; i < 1_000; i++) replica.apply(put(`/registry/pods/${i}`, 'v'));
  const { open, warnings } = await startMember({}, replica);
  const { usedBytes } = replica.space;
  replica.quotaBytes = Math.round(usedBytes / 0.86);

  await expect(open()).rejects.toThrow();
  expect(warnings).toEqual([expect.stringMatching(/first ZooKeeper session.* needs 64 KiB.*quota/)]);
  expect(replica.space.usedBytes).toBe(usedBytes);
  expect(replica.alarms).toEqual([]);

  replica.apply(del('/registry/pods/1', '/registry/pods/3'));
  const client = await open();
  await client.must('create', '/a');
  expect(replica.isFull).toBe(false);
});

test('a multi over the quota is rejected entirely, and pipelined writes only once they no longer fit', async () => {
  const { open, replica } = await startMember();
  const client = await open();
  await client.must('create', '/old');
  replica.quotaBytes = 50_000;
  const paths = Array.from({ length: 200 }, (_, i) => `/n${i}`);
  const { usedBytes } = replica.space;
  await client.request('multi', '/', { parts: paths.map((path) => ({ op: 'create', path })) });
  expect(replica.space.usedBytes).toBe(usedBytes);

  const codes = await Promise.all([...paths.map((path) => client.code('create', path)), client.code('delete', '/old')]);
  expect([codes[0], codes.at(-2), codes.at(-1)]).toEqual(['ok', 'quotaExceeded', 'ok']);
  expect(replica.space.usedBytes).toBeGreaterThan(49_000);
  expect(replica.space.usedBytes).toBeLessThan(51_000);
});
