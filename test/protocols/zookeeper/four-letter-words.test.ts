import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { del, put } from '../../core/machine/builders.js';
import { until } from '../../support/until.js';
import { Mode } from './calls.js';
import { dial, monitor, sendFourLetterWord } from './client.js';
import { startMember } from './fixture.js';

/** Starts a member with one client that has an ephemeral node and three watches on two paths. */
async function withClient(...options: Parameters<typeof startMember>) {
  const member = await startMember(...options);
  const client = await member.open();
  await client.must('create', '/é', { mode: Mode.ephemeral, data: 'abc' });
  for (const op of ['getData', 'getChildren'] as const) await client.must(op, '/é', { watch: true });
  await client.request('exists', '/b', { watch: true });
  const send = (word: string) => sendFourLetterWord(member.address, word);
  return { ...member, client, send, id: `0x${client.terms.id}` };
}

test('mntr has the figures that monitors read, in the form that they parse', async () => {
  const { address } = await withClient();
  const lines = (await text(dial(address).end('mntr\n'))).trimEnd().split('\n');
  expect(lines[0]).toMatch(/^zk_version\t3\.8\.0-/);
  expect(lines.filter((line) => !/^zk_\w+\t-?\d+(\.\d+)?$/.test(line)).slice(1)).toEqual([
    'zk_server_state\tleader',
    'zk_peer_state\tleading - broadcast',
  ]);
  const stats = await monitor(address);
  expect(stats).toMatchObject({
    packets_received: '5',
    packets_sent: '5',
    num_alive_connections: '1',
    znode_count: '5',
    watch_count: '3',
    ephemerals_count: '1',
    approximate_data_size: '6',
    global_sessions: '1',
    local_sessions: '0',
    last_client_response_size: '16',
    max_client_response_size: '91',
    quorum_size: '3',
    followers: '2',
    synced_followers: '2',
    pending_syncs: '0',
  });
  expect(Number(stats.open_file_descriptor_count)).toBeLessThan(Number(stats.max_file_descriptor_count));
});

test('the system nodes are counted before the first session', async () => {
  expect(await monitor((await startMember()).address)).toMatchObject({ znode_count: '4', global_sessions: '0' });
});

test('the data size and the watch count follow changes through any protocol', async () => {
  const { address, replica, client } = await withClient();
  for (const command of [put('/b', 'long'), put('/b', 'v'), put('/c', 'v'), del('/c'), put('other', 'v')])
    replica.apply(command);
  expect(await monitor(address)).toMatchObject({ approximate_data_size: '9', watch_count: '2', packets_sent: '6' });
  await client.wire.close();
  expect(await monitor(address)).toMatchObject({ approximate_data_size: '3', watch_count: '0' });
});

test('connections, sessions and watches are listed as ZooKeeper lists them', async () => {
  const { send, id, client } = await withClient();
  const from = `/127.0.0.1:${client.wire.socket.localPort}`;
  expect((await send('cons')).replace(/(est|lresp|lat)=\d+/g, '$1=N')).toBe(
    ` ${from}[1](queued=0,recved=5,sent=5,sid=${id},lop=EXIS,est=N,to=30000,lcxid=0x4,lzxid=0x2,lresp=N,llat=N,minlat=N,avglat=N,maxlat=N)\n\n`,
  );
  expect(await send('wchs')).toBe('1 connections watching 2 paths\nTotal watches:3\n');
  expect(await send('wchc')).toBe(`${id}\n\t/é\n\t/b\n\n`);
  expect(await send('wchp')).toBe(`/é\n\t${id}\n/b\n\t${id}\n\n`);
  expect(await send('dump')).toBe(
    `SessionTracker dump:\nGlobal Sessions(1):\n${id}\t31000ms\nephemeral nodes dump:\n` +
      `Sessions with Ephemerals (1):\n${id}:\n\t/é\nConnections dump:\n\tip: ${from} sessionId: ${id}\n`,
  );
  expect(await send('dirs')).toBe('datadir_size: 4096\nlogdir_size: 4096\n');
});

test('srst resets the statistics of the member, and crst those of its connections', async () => {
  const { send } = await withClient();
  expect(await send('srst')).toBe('Server stats reset.\n');
  expect(await send('stat')).toMatch(/recved=5,sent=5.*Received: 0\nSent: 0\n/s);
  expect(await send('crst')).toBe('Connection stats reset.\n');
  expect(await send('stat')).toContain('recved=0,sent=0');
});

test('an unsupported or unknown word says why', async () => {
  const { send } = await withClient();
  expect(await send('gtmk')).toContain('set log.level');
  expect(await send('hash')).toContain('quorate status --hash');
  expect(await send('help')).toMatch(/^help is not executed because there is no such command; use conf, cons, /);
});

test('lists omit the names that an ACL hides, and strings that are not paths', async () => {
  const { send, client } = await withClient();
  await client.must('auth', '', { data: 'ann:password' });
  await client.must('create', '/private', { acl: [{ permissions: 31, scheme: 'auth', id: '' }] });
  await client.must('create', '/private/open');
  await client.must('create', '/private/open/secret', { mode: Mode.ephemeral });
  for (const path of ['/private/open/secret', '/private/no/secret', '/secret\n\x1b[2J'])
    await client.request('exists', path, { watch: true });
  for (const word of ['dump', 'wchc', 'wchp']) {
    expect(await send(word)).toContain('/é');
    expect(await send(word)).not.toContain('secret');
  }
});

test('a long list is truncated, and its memory is released', async () => {
  const { send, client, api } = await withClient({ limits: { zookeeperReplyBytes: 1_000 } });
  await client.must('addWatch', '/'.padEnd(1_000, 'a'));
  expect(await send('wchc')).toMatch(/\t\/b\nTruncated at 1000 bytes \(limits.zookeeperReply\).\n$/);
  await until('nothing is buffered', () => api.server.calls.budgets.streams.bytes === 0);
});

test('with authentication, `metrics` reveals no path or session and resets nothing', async () => {
  const { send, users } = await withClient();
  const counts = ['stat', 'mntr', 'wchs', 'dirs'];
  users.enable();
  for (const word of [...counts, 'srvr', 'conf']) expect(await send(word)).toContain('grant "metrics"');
  users.grant('anonymous', 'metrics');
  for (const word of counts) expect(await send(word)).not.toMatch(/not executed|é|sid=/);
  for (const word of ['cons', 'dump', 'wchc', 'wchp', 'srst', 'crst'])
    expect(await send(word)).toBe(
      `${word} is not executed because authentication is enabled: present an administrator's client certificate.\n`,
    );
});
