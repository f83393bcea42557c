/** Administrators add, change and remove issuers. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import Provider from 'oidc-provider';
import { clientCredentialsGrant } from 'openid-client';
import { expect, it, onTestFinished } from 'vitest';
import type { IssuerOptions } from '../../../src/client/index.js';
import { runCli } from '../../cli/run-cli.js';
import { audience, SigningKey } from '../../support/issuer.js';
import { Site } from './fixture.js';

const site = new Site((folder) => ({ keyFile: path.join(folder, 'secrets.keys') }));

const quorate = (...line: string[]) => runCli(line, { endpoints: site.address, token: site.users.session('root') });

it('adds, changes and removes an issuer with the CLI', async () => {
  const { name: role } = site.users.with();
  const added = await quorate('issuer', 'add', 'corp', site.issuer.url, '--client-id', 'q', '--map', `cn=web=${role}`);
  expect(added).toMatchObject({ code: 0, errors: '', output: expect.stringContaining(site.issuer.keys[0].kid) });
  expect(await site.admin.issuers.get('corp')).toMatchObject({
    groupMap: [{ group: 'cn=web', role }],
    scopes: ['openid', 'profile', 'email'],
    groupsClaim: 'groups',
  });

  await quorate('issuer', 'set', 'corp', '--audience', audience, '--scopes', 'groups', '--unset', 'map');
  expect(await site.admin.issuers.list()).toMatchObject([
    { audience, clientId: 'q', groupMap: [], scopes: ['openid', 'groups'], keys: [{ type: 'EC' }] },
  ]);

  await quorate('issuer', 'remove', 'corp');
  expect(await quorate('issuer', 'show', 'corp')).toMatchObject({ errors: expect.stringContaining('no issuer') });
});

it('warns about an issuer that it cannot reach', async () => {
  const added = await quorate('issuer', 'add', 'ci', `${site.issuer.url}/typo`, '--audience', audience);
  expect(added).toMatchObject({ code: 0, errors: expect.stringMatching(/warning: .*HTTP 404/) });
  expect((await quorate('issuer', 'test', 'ci')).code).toBe(1);
});

it('rejects invalid settings and changes nothing', async () => {
  const { url, jwks } = site.issuer;
  const cases: [string, IssuerOptions, RegExp][] = [
    ['ftp://127.0.0.1', { audience, jwks }, /https:/],
    ['http://ci.test', { audience, jwks }, /only for loopback/],
    [url.replace('//', '//ann:secret@'), { audience }, /^url must not have a user name, query or fragment$/],
    [`${url}/.well-known/openid-configuration`, { audience }, /"iss" claim/],
    [url, {}, /needs an audience/],
    [url, { audience: 'https://kubernetes.default.svc.cluster.local' }, /API server's own/],
    [url, { audience, ca: 'text' }, /PEM/],
    [url, { audience, jwks: '{}' }, /not a JSON Web Key Set/],
    [url, { audience, jwks, inCluster: true }, /not from both/],
    [url, { audience, maxLifetimeMs: -1 }, /max_lifetime_ms/],
    [url, { clientId: 'q', scopes: ['a b'] }, /invalid scope/],
    [url, { clientId: 'q', groupsClaim: '/a~b' }, /JSON Pointer/],
    [url, { clientId: 'q', groupMap: [{ group: 'web', role: 'typo' }] }, /no role "typo"/],
    [url, { clientId: 'q', clientSecret: 's' }, /master key/],
  ];
  for (const [given, settings, error] of cases)
    await expect(site.admin.issuers.create('ci', given, settings)).rejects.toThrow(error);
  expect(await site.admin.issuers.list()).toEqual([]);

  await site.admin.issuers.create('ci', url, { audience });
  await expect(site.admin.issuers.create('ci', url, { audience })).rejects.toMatchObject({ reason: 'ISSUER_EXISTS' });
  await expect(site.admin.issuers.update('ci', { audience: '' })).rejects.toThrow('needs an audience');
});

it('removes a deleted role from the group map', async () => {
  const { name: role } = site.users.with();
  await site.admin.issuers.create('corp', site.issuer.url, { clientId: 'q', groupMap: [{ group: 'web', role }] });
  await site.admin.auth.deleteRole(role);
  expect((await site.admin.issuers.get('corp')).groupMap).toEqual([]);
});

it('stores the client secret encrypted, and authenticates with it at oidc-provider', async () => {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const clientSecret = 'the secret of the client';
  const client = { client_id: 'q', client_secret: clientSecret, redirect_uris: [], response_types: [] };
  const provider = new Provider(url, {
    clients: [{ ...client, grant_types: ['client_credentials'] }],
    jwks: { keys: [new SigningKey('rsa', 'RS256').privateJwk] },
    features: { clientCredentials: { enabled: true } },
  });
  server.on('request', provider.callback());
  await quorate('secrets', 'keygen', 'k1', '--file', path.join(site.folder, 'secrets.keys'));
  Object.assign(site.api.replica, { members: site.api.replica.members.slice(0, 1) });
  await site.admin.secrets.use('k1');

  await site.admin.issuers.create('corp', url, { clientId: 'q', clientSecret });
  const issuer = await site.admin.issuers.test('corp');
  expect(issuer).toMatchObject({ hasClientSecret: true, keys: [{ id: 'rsa', type: 'RSA' }] });
  expect(JSON.stringify([issuer, site.api.replica.submitted])).not.toContain(clientSecret);
  const [configuration] = await site.api.server.issuers.clientOf(site.stored('corp'));
  expect(await clientCredentialsGrant(configuration)).toHaveProperty('access_token');
});
