/**
 * Runs secret documents through a real cluster, a master key rotation and a restore, then searches everywhere for their
 * plain text.
 */

import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';
import { runCli } from '../cli/run-cli.js';
import { TestCluster } from '../support/cluster.js';

const [sealed, open] = [`sealed-${process.pid}-text`, `open-${process.pid}-text`];
const password = 'prod/db/password';

/**
 * Starts a recording proxy to the address and returns its port. Each direction of each connection becomes an entry in
 * `traffic`.
 */
async function tap(address: string, traffic: Buffer[][]): Promise<number> {
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: Number(address.split(':')[1]), host: '127.0.0.1', noDelay: true });
    pipeline(near, far, near, () => {});
    for (const socket of [near, far]) {
      const chunks: Buffer[] = [];
      traffic.push(chunks);
      socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    }
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

it('the plain text of a secret appears nowhere, even after a master key rotation', async () => {
  const cluster = await TestCluster.prepare({
    settings: 'audit: { mode: always, reads: true }',
    logLevel: 'debug',
    detours: (directory) => path.join(directory, 'detours'),
  });
  onTestFinished(() => cluster.stop());
  const file = (name: string) => path.join(cluster.directory, name);
  const traffic: Buffer[][] = [];
  const taps = await Promise.all(cluster.members.map(async ({ peer }) => [peer, await tap(peer, traffic)]));
  writeFileSync(file('detours'), JSON.stringify(Object.fromEntries(taps)));
  for (const { name } of cluster.members) cluster.boot(name);
  const seen: [where: string, text: string][] = [];
  const quorate = async (line: string, expected = 0, { settingsPath } = cluster) => {
    const { code, output, errors } = await runCli([...line.split(' '), '--settings', settingsPath]);
    expect(code, `${line}: ${errors}`).toBe(expected);
    seen.push([line, output + errors]);
    return output + errors;
  };

  await cluster.leader();
  await quorate(`config put ${password} ${sealed} --secret`, 4);
  expect(await quorate('secrets use k1', 4)).toMatch(/n3: .*secrets.keys does not exist/);
  await quorate('secrets keygen k1');
  await quorate('secrets use k1');
  await quorate(`config put ${password} ${open}`);
  await quorate(`config put prod/open ${open}`);
  await Promise.all(
    cluster.members.map(({ name }) => cluster.pinned(name).config.put(password, sealed, { secret: true })),
  );
  await quorate(`config put ${password} ${sealed} --if-version 1`, 4);
  await cluster.client().config.put(password, sealed);
  await quorate(`snapshot save ${file('before.snapshot')}`);

  await quorate('secrets keygen k2');
  expect(await quorate('secrets use k2')).toMatch(/k1 .* removable.*\nk2 .* in use/);
  const [, k1 = '', k2 = ''] = readFileSync(file('secrets.keys'), 'utf8').split('\n');
  writeFileSync(file('secrets.keys'), k2);
  for (const address of cluster.endpoints) {
    const get = async (url: string) => (await fetch(`http://${address}${url}`)).text();
    expect(await get(`/api/v1/config/${password}`)).toBe(sealed);
    for (const url of ['/metrics', '/api/v1/audit', `/api/v1/documents/${password}`, '/v1/kv/?recurse'])
      seen.push([url, await get(url)]);
  }
  const leader = await cluster.leader();
  await cluster.kill(leader);
  await cluster.leader();
  expect(await quorate('secrets use k2', 4)).toContain(`${leader} did not respond`);
  await quorate(`config rollback ${password} --to 2`);
  await quorate(`config redact ${password} --version 1`);
  await quorate('export');
  await quorate(`snapshot save ${file('after.snapshot')}`);
  await Promise.all(cluster.others(leader).map((name) => cluster.kill(name)));
  await quorate(`data rescue ${cluster.dataDirectory(leader)} ${file('rescued.snapshot')}`);

  const restored = await TestCluster.prepare({
    members: 1,
    cluster: 'restored',
    settings: `secrets: { keys: ${file('secrets.keys')} }`,
  });
  onTestFinished(() => restored.stop());
  await quorate(`snapshot restore ${file('after.snapshot')}`, 0, restored);
  restored.boot('n1');
  await restored.leader();
  const versions = await restored.client().config.history(password);
  expect(versions.map(({ value }) => String(value))).toEqual([...Array(5).fill(sealed), '']);

  for (const chunks of traffic) seen.push(['traffic', Buffer.concat(chunks).toString('latin1')]);
  for (const { name } of cluster.members) seen.push(['log', cluster.output(name)]);
  for (const name of readdirSync(cluster.directory, { recursive: true, encoding: 'utf8' }))
    if (statSync(file(name)).isFile() && name !== 'secrets.keys') seen.push([name, readFileSync(file(name), 'latin1')]);
  const placesOf = (bytes: Buffer) => {
    const forms = [...(['latin1', 'hex', 'base64'] as const).map((as) => bytes.toString(as)), hash('sha256', bytes)];
    return seen.flatMap(([where, text]) => (forms.some((form) => text.includes(form)) ? [where] : []));
  };
  // Control: the search does find an unencrypted value.
  expect(placesOf(Buffer.from(open))).toEqual(
    expect.arrayContaining(['traffic', 'export', 'after.snapshot', 'rescued.snapshot', expect.stringMatching(/^data/)]),
  );
  expect(placesOf(Buffer.from(sealed))).toEqual([]);
  for (const line of [k1, k2]) expect(placesOf(Buffer.from(line.slice('k1 '.length), 'base64'))).toEqual([]);
});
