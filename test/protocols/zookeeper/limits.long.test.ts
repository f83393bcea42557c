import { expect, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { runCli } from '../../cli/run-cli.js';
import { put } from '../../core/machine/builders.js';
import { startMember } from './fixture.js';

const MiB = 1024 ** 2;
const raised = { limits: { zookeeperRequestBytes: limits.zookeeperMaxRequestBytes, zookeeperReplyBytes: 16 * MiB } };
/** The bytes of a setData request besides its path and data. */
const setDataBytes = 20;

async function quorate(...line: string[]) {
  const { code, output, errors } = await runCli(line);
  return { code, said: output + errors };
}

test.each([
  [{}, MiB - 1],
  [raised, 3 * MiB],
])('with %j, a request may have %i bytes, and the log names the setting', async (options, bytes) => {
  const { open, warnings } = await startMember(options);
  const client = await open();
  const data = 'x'.repeat(bytes - setDataBytes - '/'.length);
  await client.must('setData', '/', { data });
  await expect(client.request('setData', '/', { data: `${data}y` })).rejects.toThrow();
  expect(warnings).toEqual([expect.stringContaining(`limits.zookeeperRequest is ${bytes} bytes`)]);
  expect((await (await open()).must('getData')).data === data).toBe(true);
});

test('a multi may be as large as any other request', async () => {
  const client = await (await startMember(raised)).open();
  const parts = ['/a', '/b', '/c'].map((path) => ({ op: 'create', path, data: 'x'.repeat(1_000_000) }) as const);
  const reply = await client.must('multi', '', { parts });
  expect(reply.parts?.map(({ path }) => path)).toEqual(['/a', '/b', '/c']);
});

test('a list of children over 8 MiB needs limits.zookeeperReply', async () => {
  const [usual, generous] = [await startMember(), await startMember(raised)];
  for (const { replica } of [usual, generous])
    for (let at = 0; at < 600; at++) replica.apply(put(`/a/${at}`.padEnd(15_000, 'x'), ''));
  expect(await (await usual.open()).code('getChildren', '/a')).toBe('marshallingError');
  expect(usual.warnings).toEqual([expect.stringContaining('limits.zookeeperReply')]);
  expect((await (await generous.open()).must('getChildren', '/a')).names).toHaveLength(600);
});

test('an event behind a large unread reply does not close the connection', async () => {
  const { open, replica, api } = await startMember({ limits: { zookeeperReplyBytes: 32 * MiB } });
  const [client, other] = [await open(), await open()];
  await client.must('setData', '/', { data: 'x'.repeat(1_000_000) });
  await client.must('addWatch', '/a');
  const { reads } = api.server.calls;
  client.wire.socket.pause();
  const reply = client.code('multiRead', '', { parts: Array(20).fill({ op: 'getData' }) });
  while (api.server.calls.reads === reads) await other.must('ping');
  replica.apply(put('/a', ''));
  client.wire.socket.resume();
  expect([await reply, await client.takeEvents()]).toEqual(['ok', ['created /a']]);
});

test('an import copies a large node only to a member whose limit allows it', async () => {
  const [source, usual, generous] = [await startMember(raised), await startMember(), await startMember(raised)];
  await (await source.open()).must('create', '/synonyms', { data: 'x'.repeat(2_000_000) });
  const importTo = (address: string) => quorate('import', '--from-zookeeper', source.address, '--endpoints', address);
  expect(await importTo(usual.address)).toEqual({ code: 1, said: expect.stringContaining('limits.zookeeperRequest') });
  expect(await importTo(generous.address)).toMatchObject({ code: 0 });
  expect((await (await generous.open()).must('exists', '/synonyms')).stat?.dataLength).toBe(2_000_000);
});
