/** Members fetch an issuer's keys, and survive an issuer that misbehaves. */
import { writeFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import path from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { certifyMember, makeAuthority } from '../../../src/cli/pki/authority.js';
import { IssuerRequests } from '../../../src/server/issuers/requests.js';
import { HttpProxy } from '../../support/http-proxy.js';
import { audience, SigningKey } from '../../support/issuer.js';
import { until } from '../../support/until.js';
import { Site } from './fixture.js';

const site = new Site();
const idsOf = ({ keys }: { readonly keys: readonly { readonly id: string }[] }) => keys.map(({ id }) => id);

async function add() {
  await site.admin.issuers.create('ci', site.issuer.url, { audience });
  return site.admin.issuers.test('ci');
}

/** Moves the member's monotonic clock ahead, and runs its schedule. */
function tickAfter(ms: number): void {
  const now = performance.now.bind(performance);
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + ms);
  site.api.server.issuers.tick();
  clock.mockRestore();
}

async function startTlsIssuer() {
  const ca = await makeAuthority('test');
  return { ca: ca.cert, issuer: await site.startIssuer(await certifyMember(ca, 'test', 'issuer', ['127.0.0.1'])) };
}

it('fetches the keys of a new issuer, and again every few minutes', async () => {
  await site.admin.issuers.create('ci', site.issuer.url, { audience });
  tickAfter(0);
  await until('the keys are stored', () => site.stored('ci').fetchedKeys.length === 1);
  await site.admin.issuers.test('ci');
  site.issuer.keys = [new SigningKey('second')];
  tickAfter(limits.issuerRefreshMs);
  await until('the new key is stored', () => site.stored('ci').fetchedKeys[0]?.kid === 'second');
});

it('writes to the log only when the keys change, whatever their order', async () => {
  site.issuer.keys = [new SigningKey('a'), new SigningKey('b')];
  await add();
  const { length } = site.api.replica.submitted;
  site.issuer.keys.reverse();
  expect(idsOf(await site.admin.issuers.test('ci'))).toEqual(['a', 'b']);
  expect(site.api.replica.submitted).toHaveLength(length);
});

it('does not let a slow response undo a newer rotation', async () => {
  await add();
  const { revision, fetchedKeys: keys } = site.stored('ci');
  site.issuer.keys = [new SigningKey('new')];
  await site.admin.issuers.test('ci');
  expect(() => site.users.change({ action: 'setIssuerKeys', issuer: 'ci', revision, keys })).toThrow();
  expect(idsOf(await site.admin.issuers.get('ci'))).toEqual(['new']);
});

const keySet = (...keys: unknown[]) => JSON.stringify({ keys });
it.each<[string, (response: ServerResponse) => unknown, RegExp]>([
  ['an error page', (r) => r.writeHead(503).end('<html>MARKER'), /HTTP 503/],
  ['an error page with status 200', (r) => r.end('<html>MARKER'), /not a JSON Web Key Set/],
  ['an empty set', (r) => r.end(keySet()), /no public/],
  ['malformed keys', (r) => r.end(keySet(null, 1, { kty: 'RSA', n: 'AQAB', e: 'AQAB' }, { kty: 7 })), /no public/],
  ['a symmetric key', (r) => r.end(keySet({ kty: 'oct', k: 'MARKER' })), /no public/],
  ['a private key', (r) => r.end(keySet(new SigningKey().privateJwk)), /no public/],
  ['too many keys', (r) => r.end(keySet(...Array(65).fill(new SigningKey().jwk))), /more than 64/],
  ['a huge body', (r) => r.end(Buffer.alloc(4 << 20)), /larger than/],
  ['a redirect', (r) => r.writeHead(302, { location: '/jwks' }).end(), /HTTP 302/],
  ['a truncated body', (r) => r.writeHead(200, { 'content-length': 99 }).write('{', () => r.destroy()), /closed/],
  ['no HTTP', (r) => r.socket?.end('MARKER\r\n\r\n'), /not valid HTTP/],
])('keeps the old keys and raises an alarm after %s', async (_what, onKeys, error) => {
  const before = idsOf(await add());
  site.issuer.onKeys = onKeys;
  const failed = await site.admin.issuers.test('ci');
  expect(failed.error).toMatch(error);
  expect(idsOf(failed)).toEqual(before);
  tickAfter(0);
  expect(site.alarms).toMatchObject([{ kind: 'issuer', detail: expect.stringContaining(failed.error) }]);
  expect(site.alarms[0]?.message).not.toContain(failed.error);
  expect(JSON.stringify(site.alarms) + site.logged).not.toContain('MARKER');

  site.issuer.onKeys = undefined;
  await site.admin.issuers.test('ci');
  tickAfter(0);
  expect(site.alarms).toEqual([]);
});

it('fetches no keys while it catches up, because its issuers may be long gone', async () => {
  let fetches = 0;
  site.issuer.onKeys = (response) => {
    fetches++;
    response.writeHead(500).end();
  };
  const { replica, server } = site.api;
  replica.isCurrent = false;
  await site.admin.issuers.create('ci', site.issuer.url, { audience });
  const deleted = site.stored('ci');
  await site.admin.issuers.delete('ci');
  await server.issuers.refreshForUnknownKey(deleted);
  expect([fetches, server.issuers.waitsUntilCurrent]).toEqual([0, true]);

  // A JWT with a new key must not be denied because the member has only just started.
  await site.admin.issuers.create('ci', site.issuer.url, { audience });
  await server.issuers.refreshForUnknownKey(site.stored('ci'));
  await until('the keys are fetched', () => fetches === 1);
  expect(site.alarms).toEqual([]);
  replica.isCurrent = true;
  await until('its schedule raises the alarm', () => site.alarms.length > 0);
});

it.each([
  [{ issuer: 'https://other.test' }, /names another issuer/],
  [{ issuer: 7 }, /not an OpenID Connect discovery document/],
  [{ jwks_uri: undefined }, /no jwks_uri/],
  [{ jwks_uri: 'file:///keys' }, /does not use HTTPS/],
  [{ jwks_uri: 'no URL' }, /not valid/],
])('rejects the discovery document %j', async (metadata, error) => {
  site.issuer.metadata = metadata;
  expect(await add()).toMatchObject({ keys: [], error: expect.stringMatching(error) });
});

it("explains a discovery document that differs by a final slash, as Auth0's does", async () => {
  site.issuer.metadata = { issuer: `${site.issuer.url}/` };
  expect(await add()).toMatchObject({ keys: [], error: expect.stringContaining('lacks the final slash') });
});

it('gives up on an issuer that trickles its response', async () => {
  const { url } = site.issuer;
  site.issuer.onKeys = (response) => response.write('{');
  const sent = new IssuerRequests({}, () => false, 50).send({ name: 'ci', url, ca: '' }, `${url}/jwks`);
  await expect(sent).rejects.toThrow('no response within');
});

it('connects only where the settings allow, and nowhere in a drill', async () => {
  const { url } = site.issuer;
  const send = (requests: IssuerRequests) => requests.send({ name: 'ci', url, ca: '' }, `${url}/jwks`);
  await expect(send(new IssuerRequests({ deny: ['127.0.0.0/8'] }))).rejects.toThrow('"issuers" settings');
  await expect(send(new IssuerRequests({}, () => true))).rejects.toThrow('drill');
  expect(site.issuer.requests).toEqual([]);
});

it('uses the proxy that the environment names', async () => {
  const proxy = await HttpProxy.start();
  onTestFinished(() => proxy.close());
  // Only the proxy resolves this name, and it rejects the request.
  const url = 'https://issuer.test';
  proxy.status = 403;
  const requests = new IssuerRequests({}, () => false, undefined, { HTTPS_PROXY: proxy.url });
  await expect(requests.send({ name: 'ci', url, ca: '' }, url)).rejects.toThrow('did not connect to the issuer');
  expect(proxy.requests).toEqual(['CONNECT issuer.test:443']);
});

it('trusts a private CA only if the issuer has it, and then follows no URL without TLS', async () => {
  const { ca, issuer } = await startTlsIssuer();
  await site.admin.issuers.create('corp', issuer.url, { audience });
  expect((await site.admin.issuers.test('corp')).error).toMatch(/not trusted.*--ca-file/);
  await site.admin.issuers.update('corp', { ca });
  expect(await site.admin.issuers.test('corp')).toMatchObject({ error: '', keys: [{ type: 'EC' }] });

  issuer.metadata = { jwks_uri: `${site.issuer.url}/jwks` };
  expect((await site.admin.issuers.test('corp')).error).toMatch(/does not use HTTPS/);
  expect(site.issuer.requests).toEqual([]);
});

it("sends the member's service account token to its API server only, and rereads it", async () => {
  const { ca, issuer: apiServer } = await startTlsIssuer();
  vi.stubEnv('KUBERNETES_SERVICE_HOST', '127.0.0.1');
  vi.stubEnv('KUBERNETES_SERVICE_PORT', new URL(apiServer.url).port);
  await site.admin.issuers.create('k8s', site.issuer.url, { audience, inCluster: true });
  expect((await site.admin.issuers.test('k8s')).error).toMatch(/no service account token/);

  writeFileSync(path.join(site.folder, 'ca.crt'), ca);
  for (const token of ['first', 'second']) {
    writeFileSync(path.join(site.folder, 'token'), token);
    expect(idsOf(await site.admin.issuers.test('k8s'))).toEqual([apiServer.keys[0].kid]);
    expect(apiServer.requests.at(-1)).toMatchObject({
      url: '/openid/v1/jwks',
      headers: { authorization: `Bearer ${token}` },
    });
  }
  expect(site.issuer.requests).toEqual([]);
});

it('fetches nothing for keys that were set by hand', async () => {
  await site.admin.issuers.create('ci', site.issuer.url, { audience, jwks: site.issuer.jwks });
  tickAfter(0);
  expect(idsOf(await site.admin.issuers.test('ci'))).toEqual([site.issuer.keys[0].kid]);
  expect(site.issuer.requests).toEqual([]);
});
