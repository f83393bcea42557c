import { X509Certificate } from 'node:crypto';
import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { ClientCertificates } from '../../../src/net/tls/client-certificates.js';
import { authority, clientTexts } from '../../support/certificates.js';
import { overrideLimit } from '../../support/override-limit.js';

const dayMs = 86_400_000;

async function connected(...days: number[]) {
  const ca = await authority();
  const clients = new ClientCertificates({ authorities: [new X509Certificate(ca.cert)] });
  const socket = new Socket();
  for (const each of days) clients.note(new X509Certificate((await clientTexts(ca, `c${each}`, each)).cert), socket);
  const namesIn = (daysAhead: number) => {
    clients.forgetUnused(Date.now() + daysAhead * dayMs);
    return clients.expiring(Date.now() + daysAhead * dayMs).map(({ name }) => name);
  };
  return { namesIn, close: () => socket.emit('close') };
}

it('counts a connection from before the warning period as use', async () => {
  const { namesIn } = await connected(90);
  expect([namesIn(75), namesIn(77), namesIn(100)]).toEqual([[], ['c90'], ['c90']]);
});

it('remembers the most urgent certificates without a connection, for a day', async () => {
  overrideLimit('rememberedCredentials', 2);
  const { namesIn, close } = await connected(5, 3, 4);
  expect(namesIn(0)).toEqual(['c3', 'c4', 'c5']);
  close();
  expect([namesIn(0.9), namesIn(1.1)]).toEqual([['c3', 'c4'], []]);
});
