/** The CA directory and CA rotation. All members must trust each other at every step. */
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect, createServer as createTlsServer } from 'node:tls';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { certifyMember } from '../../../src/cli/pki/authority.js';
import { CertificateFolder } from '../../../src/cli/pki/folder.js';
import { inspect } from '../../../src/cli/pki/inspect.js';
import type { CredentialTexts } from '../../../src/net/tls/credentials.js';

let directory: string;
let folder: CertificateFolder;
beforeEach(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'certs-'));
  folder = new CertificateFolder(path.join(directory, 'certs'));
  await folder.createAuthority('shop');
});
afterEach(() => rm(directory, { recursive: true }));

async function member(name: string): Promise<CredentialTexts> {
  const { authority, trusted } = folder;
  return { ...(await certifyMember(authority, authority.cluster, name, ['10.0.0.1'])), ca: trusted };
}

/** Whether each side trusts the other. */
async function trust(server: CredentialTexts, client: CredentialTexts): Promise<boolean> {
  const listener = createTlsServer({ ...server, requestCert: true, rejectUnauthorized: false });
  const port = await new Promise<number>((resolve) => {
    listener.listen(0, '127.0.0.1', () => {
      const address = listener.address();
      resolve(typeof address === 'object' && address ? address.port : 0);
    });
  });
  const seen = new Promise<boolean>((resolve) => {
    listener.on('secureConnection', (socket) => {
      resolve(socket.authorized);
      socket.on('error', () => undefined).destroy();
    });
    listener.on('tlsClientError', () => resolve(false));
  });
  const socket = connect({ host: '127.0.0.1', port, ...client });
  const trusts = new Promise<boolean>((resolve) => {
    socket.on('secureConnect', () => resolve(true)).on('error', () => resolve(false));
  });
  const both = await Promise.all([trusts, seen]);
  socket.destroy();
  listener.close();
  return both.every(Boolean);
}

test('only the owner can read the CA key', async () => {
  expect((await stat(folder.file('ca.key'))).mode & 0o777).toBe(0o600);
  expect(folder.authority.cluster).toBe('shop');
  expect(await readFile(folder.file('ca.crt'), 'utf8')).not.toContain('PRIVATE');
});

test('members with old and new certificates trust each other during CA rotation', async () => {
  const old = await member('n1');
  await folder.startRotation();
  expect(folder.isRotating).toBe(true);
  const between = await member('n2');
  expect([await trust(old, between), await trust(between, old), await trust(between, between)]).toEqual([
    true,
    true,
    true,
  ]);
  await folder.finishRotation();
  expect(folder.isRotating).toBe(false);
  const after = await member('n3');
  expect([await trust(after, between), await trust(between, after), await trust(after, after)]).toEqual([
    true,
    true,
    true,
  ]);
  expect(await trust(after, old)).toBe(false);
});

test('inspect reports the problems of a certificate', async () => {
  const file = path.join(directory, 'n1.crt');
  const { authority } = folder;
  const problemsOf = async (days?: number, signer = authority) => {
    await writeFile(file, (await certifyMember(signer, 'shop', 'n1', [], days)).cert);
    return inspect(file, folder.trusted).problems;
  };
  expect(await problemsOf()).toEqual([]);
  expect(await problemsOf(20)).toEqual([
    expect.stringMatching(/^expires on \d{4}-\d\d-\d\d: issue a new certificate$/),
  ]);
  expect(await problemsOf(-1)).toEqual([expect.stringMatching(/^expired on/)]);
  const other = new CertificateFolder(path.join(directory, 'other'));
  await other.createAuthority('shop');
  await other.startRotation();
  expect(await problemsOf(undefined, other.authority)).toEqual([
    'is not signed by a CA in ca.crt: issue a new certificate',
  ]);
});
