import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { joinSettings } from '../../../src/member/settings/join.js';
import { joinFileText, readJoinFile } from '../../../src/member/settings/join-file.js';
import { parseSettings } from '../../../src/member/settings/settings.js';
import { openMemberTls } from '../../../src/net/tls/member-tls.js';
import { authority, memberTexts } from '../../support/certificates.js';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'quorate-'));
});
afterEach(() => rm(directory, { recursive: true }));

const reachable = 'cluster: test\nmembers: [{ name: n1, client: 10.0.0.1:7101, peer: 10.0.0.1:7201 }]\n';
const read = (more: string) => parseSettings(reachable + more, path.join(directory, 'cluster.yml'));

test('rejects non-loopback addresses without TLS, and names the commands that create certificates', () => {
  expect(() => read('')).toThrow(/"quorate certs ca" and "quorate certs member n1 10.0.0.1" and set "tls: \{\}"/);
  expect(read('tls: {}').members[0]?.clientAddress).toBe('10.0.0.1:7101');
});

test.each([
  ['tls: { clients: some }', /tls\.clients must be one of: none, optional, required/],
  ['tls: { plain: [10.0.0.0/33] }', /tls\.plain\[0\] must be an IP address or a network/],
  ['tls: { plain: [host] }', /tls\.plain\[0\] must be an IP address or a network/],
  ['tls: { names: n1.example.com }', /tls\.names must contain \{member\} exactly once/],
  ['insecure: true\ntls: { clients: required }', /insecure is true, which allows clients without TLS/],
])('rejects %s', (text, words) => {
  expect(() => read(text)).toThrow(words);
});

describe('with certificate files', () => {
  beforeEach(async () => {
    const { cert, key, ca } = await memberTexts(await authority(), 'n1');
    await writeFile(path.join(directory, 'n1.crt'), cert);
    await writeFile(path.join(directory, 'n1.key'), key);
    await writeFile(path.join(directory, 'ca.crt'), ca);
  });
  const files = 'cert: "{member}.crt", key: "{member}.key", ca: ca.crt';

  test.each<[string, string, Record<string, boolean>]>([
    ['', '', { '127.0.0.1': true, '::ffff:127.0.0.1': true, '::1': true, '10.0.0.7': false }],
    ['', ', clients: required', { '127.0.0.1': false }],
    ['', ', plain: [10.0.0.0/8, "fd00::1"]', { '10.0.0.7': true, 'fd00::1': true, '127.0.0.1': false }],
    ['insecure: true\n', '', { '10.0.0.7': true }],
    ['', ', plain: []', { '127.0.0.1': false }],
  ])('%j%j determines which clients may use plain text', (before, more, callers) => {
    const { tls } = read(`${before}tls: { ${files}${more} }`);
    if (!tls) throw new Error('there is TLS');
    const opened = openMemberTls(tls, 'test', 'n1', silentLog);
    for (const [caller, may] of Object.entries(callers))
      expect(opened.clientPort.allowsPlaintext(caller), caller).toBe(may);
    opened.clientPort.credentials.close();
  });

  test('reports a missing file with the command that creates it', () => {
    const { tls } = read(`tls: { ${files} }`);
    if (!tls) throw new Error('there is TLS');
    expect(() => openMemberTls(tls, 'test', 'n2', silentLog)).toThrow(
      /^tls\.cert is .*n2\.crt, which does not exist: create it with "quorate certs member n2 ADDRESS"$/,
    );
  });
});

test('a join file contains everything that a member needs', async () => {
  const ca = await authority('shop');
  const content = {
    ...{ cluster: 'shop', name: 'n2', client: '10.0.0.2:7101', peer: '10.0.0.2:7201', members: ['10.0.0.1:7101'] },
    ...(await memberTexts(ca, 'n2')),
  };
  const file = path.join(directory, 'n2.join');
  await writeFile(file, joinFileText(content));
  expect(readJoinFile(file)).toEqual(content);
  const { name, client, peer } = content;
  const newcomer = { name, client, peer, data: undefined, insecure: false, settingsPath: undefined, joinFile: file };
  const { tls, clusterName } = joinSettings(newcomer);
  expect(clusterName).toBe('shop');
  expect(tls?.credentialsOf('n2').read()).toMatchObject({ cert: content.cert, key: content.key, ca: content.ca });
  await writeFile(file, `\uFEFF${joinFileText(content).replaceAll('\n', '\r')}`, 'utf16le');
  expect(readJoinFile(file)).toEqual(content);
  await writeFile(file, joinFileText(content).replace('name: ', 'name:\xa0'));
  expect(() => readJoinFile(file)).toThrow('n2.join:4: this line has a no-break space');
  await writeFile(file, 'cluster: shop\n');
  expect(() => joinSettings(newcomer)).toThrow(/n2\.join is not a join file: create one with "quorate invite"/);
});

test('settings used with a join file may omit the cluster name and members', async () => {
  const own = { name: 'n2', client: '10.0.0.2:7101', peer: '10.0.0.2:7201' };
  const [joinFile, settingsPath] = [path.join(directory, 'own.join'), path.join(directory, 'own.yml')];
  const texts = await memberTexts(await authority('shop'), 'n2');
  await writeFile(joinFile, joinFileText({ cluster: 'shop', members: [], ...own, ...texts }));
  const settingsOf = async (text: string) => {
    await writeFile(settingsPath, text);
    return joinSettings({ ...own, data: undefined, insecure: false, settingsPath, joinFile });
  };
  expect(await settingsOf('# nothing')).toMatchObject({ clusterName: 'shop', tls: { members: 'require' } });
  expect((await settingsOf('raft: { election: 3s }')).raft.electionMs).toBe(3_000);
  await expect(settingsOf('raft: { election: 3 }')).rejects.toThrow(/own\.yml:1:\d+: raft\.election must be/);
  await expect(settingsOf('[]')).rejects.toThrow('must be a section');
});
