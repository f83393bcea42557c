/** The commands that create certificates and join files. */

import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { readJoinFile } from '../../src/member/settings/join-file.js';
import { PasswordHasher } from '../../src/server/auth/password-hasher.js';
import { runCli } from './run-cli.js';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'quorate-'));
});
afterEach(() => rm(directory, { recursive: true }));

const quorate = (...line: string[]) => runCli([...line, '--dir', path.join(directory, 'certs')]);

const invite = (name: string, ...more: string[]) =>
  quorate('invite', name, `10.0.0.${name.slice(1)}`, '--out', path.join(directory, `${name}.join`), ...more);
const joinFile = (name: string) => readJoinFile(path.join(directory, `${name}.join`));

test('the first invited member bootstraps the cluster, and later members join through earlier ones', async () => {
  expect(await invite('n1')).toMatchObject({
    code: 3,
    errors: expect.stringContaining('create one with "quorate certs ca"'),
  });
  expect((await quorate('certs', 'ca', '--cluster', 'shop')).code).toBe(0);
  expect((await invite('n1')).output).toContain('bootstraps cluster shop');
  expect((await invite('n2')).output).toContain('joins through 10.0.0.1:7101');
  expect(joinFile('n1')).toMatchObject({
    cluster: 'shop',
    client: '10.0.0.1:7101',
    peer: '10.0.0.1:7201',
    members: [],
  });
  expect(joinFile('n2')).toMatchObject({ members: ['10.0.0.1:7101'] });
  expect(joinFile('n2').foundsUntil).toBeUndefined();
  expect((await stat(path.join(directory, 'n2.join'))).mode & 0o777).toBe(0o600);
  // The member may have lost its data, so it must not bootstrap a second cluster.
  await invite('n1');
  expect(joinFile('n1').members).toEqual(['10.0.0.2:7101']);
  await invite('n1', '--bootstrap');
  expect(joinFile('n1')).toMatchObject({ members: [], foundsUntil: expect.any(String) });
  await invite('n3', '--members', 'https://10.0.0.9:7101');
  expect(joinFile('n3').members).toEqual(['10.0.0.9:7101']);
});

test('a CA is created once and rotated in two steps', async () => {
  await quorate('certs', 'ca', '--cluster', 'shop');
  expect(await quorate('certs', 'ca')).toMatchObject({ code: 4, errors: expect.stringContaining('rotate-ca') });
  expect((await quorate('certs', 'rotate-ca', '--finish')).code).toBe(4);
  expect((await quorate('certs', 'rotate-ca')).output).toContain('now contains both CAs');
  expect((await quorate('certs', 'rotate-ca')).code).toBe(4);
  expect((await quorate('certs', 'rotate-ca', '--finish')).output).toContain('now contains only the new CA');
});

const read = (name: string) => readFile(path.join(directory, 'certs', name), 'utf8').then((text) => text.trim());
const hashMatches = async () => new PasswordHasher().verify(await read('root.password'), await read('root.hash'));

test("only the hash of root's password is in the first join file, and a rotation keeps both", async () => {
  expect((await quorate('certs', 'ca')).output).toContain('root.password');
  const [password, hash] = [await read('root.password'), await read('root.hash')];
  expect(await hashMatches()).toBe(true);
  expect((await stat(path.join(directory, 'certs', 'root.password'))).mode & 0o777).toBe(0o600);
  await invite('n1');
  await invite('n2');
  expect([joinFile('n1').rootHash, joinFile('n2').rootHash]).toEqual([hash, undefined]);
  expect(await readFile(path.join(directory, 'n1.join'), 'utf8')).not.toContain(password);
  await quorate('certs', 'rotate-ca');
  await quorate('certs', 'rotate-ca', '--finish');
  expect([await read('root.password'), await read('root.hash')]).toEqual([password, hash]);

  // The directory of an earlier release has neither file.
  for (const name of ['root.password', 'root.hash']) await rm(path.join(directory, 'certs', name));
  expect((await invite('n1', '--bootstrap')).code).toBe(0);
  expect(joinFile('n1').rootHash).toBeUndefined();
});

test('certs password needs no CA, and never replaces a password', async () => {
  expect((await quorate('certs', 'password')).code).toBe(0);
  expect(await hashMatches()).toBe(true);
  const file = path.join(directory, 'certs', 'root.password');
  await writeFile(file, 'my own\r\n');
  await quorate('certs', 'password');
  await quorate('certs', 'ca');
  expect([await read('root.password'), await hashMatches()]).toEqual(['my own', true]);
  for (const unusable of ['', 'x'.repeat(2_000)]) {
    await writeFile(file, unusable);
    expect(await quorate('certs', 'password')).toMatchObject({ code: 1, errors: expect.stringContaining(file) });
  }
});

test('certs show lists certificates and their problems', async () => {
  await quorate('certs', 'ca', '--cluster', 'shop');
  await quorate('certs', 'member', 'n1', '10.0.0.1', 'n1.internal');
  await quorate('certs', 'client', 'billing');
  const { code, output } = await quorate('certs', 'show');
  expect(code).toBe(0);
  expect(output).toMatch(/n1\.crt.*URI:spiffe:\/\/shop\/member\/n1, IP Address:10\.0\.0\.1, DNS:n1\.internal/);
  expect(output).toMatch(/client-billing\.crt.*spiffe:\/\/shop\/client\/billing/);
  await quorate('certs', 'member', 'n1', '10.0.0.1', '--days', '3');
  expect(await quorate('certs', 'show')).toMatchObject({
    code: 4,
    output: expect.stringContaining('issue a new certificate'),
  });
  expect(await readFile(path.join(directory, 'certs', 'n1.key'), 'utf8')).toContain('PRIVATE KEY');
});

test.each([
  [['certs', 'member', 'n 1', '10.0.0.1'], 'A name may contain only letters'],
  [['certs', 'member', 'n1', '10.0.0.1:7101'], 'without a port'],
  [['invite', 'n1', 'https://n1'], 'without a port'],
  [['certs', 'member', 'ca', '10.0.0.1'], 'would overwrite'],
])('rejects %j', async (line, words) => {
  await quorate('certs', 'ca', '--cluster', 'shop');
  expect(await quorate(...line)).toMatchObject({ code: 2, errors: expect.stringContaining(words) });
});

test('an expiring CA causes a warning, and an expired one issues nothing until it is rotated', async () => {
  await quorate('certs', 'ca', '--cluster', 'shop');
  const issueAll = async () => [
    await invite('n1'),
    await quorate('certs', 'member', 'n2', '10.0.0.2'),
    await quorate('certs', 'client', 'billing'),
  ];
  const all = (code: number, errors: unknown) => Array(3).fill(expect.objectContaining({ code, errors }));
  const advance = (days: number) => vi.setSystemTime(Date.now() + days * 86_400_000);
  onTestFinished(() => void vi.useRealTimers());
  advance(3_645);
  expect(await issueAll()).toEqual(all(0, expect.stringMatching(/^warning: the CA expires on .*rotate-ca/)));
  const { cert } = joinFile('n1');
  advance(10);
  expect(await issueAll()).toEqual(all(4, expect.stringMatching(/the CA .* expired on .*rotate-ca/)));
  expect(joinFile('n1').cert).toBe(cert);
  await quorate('certs', 'rotate-ca');
  await quorate('certs', 'rotate-ca', '--finish');
  expect(await issueAll()).toEqual(all(0, ''));
  expect((await quorate('certs', 'show')).code).toBe(0);
});
