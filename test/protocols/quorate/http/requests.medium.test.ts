import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { index } from '../../../../src/base/ids.js';
import { routeNames } from '../../../../src/wire/http/routes.js';
import { authService } from '../../../../src/wire/proto/gen/quorate.js';
import { type Api, startApi } from '../../../server/api-client.js';
import { HttpApi } from '../../../support/http-api.js';
import { Users } from '../../../support/users.js';
import { api, http, replica, users, withMember } from './member.js';

withMember();

function send(line: string, body?: string | Buffer): Promise<Response> {
  const [method, path] = line.split(' ');
  return fetch(`http://${http.endpoint}/api/v1${path}`, { method, body });
}

it.each([
  ['GET /services?nmespace=a', undefined, /unknown field "nmespace"; valid fields: namespace, stale/],
  ['GET /keys?limit=1001', undefined, /limit must be at most 1000/],
  ['GET /keys?limit=many', undefined, /limit must be of type/],
  ['GET /keys?hex&prefix=f', undefined, /prefix must be an even number of hex digits/],
  ['GET /keys?pageToken=x', undefined, /pageToken is not/],
  ['GET /search', undefined, /q is missing/],
  ['GET /audit?what=a*b', undefined, /what must be a name/],
  ['GET /services/a%20b/c/instances', undefined, /namespace/],
  ['DELETE /documents/a/b?ifVersion=1', undefined, /not in the query/],
  ['PUT /documents/a/b', '{"value":"a"}', /value must be \{"text"/],
  ['PUT /documents/a/b', '{"value":{"text":""},"if_version":1}', /unknown field "if_version"/],
  ['PUT /documents/a/b', '['.repeat(1e6), /not exceed 65536 bytes, excluding/],
  ['PUT /documents/a/b', Buffer.from('{"value":{"text":"ä"}}', 'latin1'), /is not UTF-8/],
  ['POST /session', '{"password":secret}', /^the request body is not valid JSON$/],
  ['POST /session', ' '.repeat(70_000), /not exceed 65536 bytes/],
])('explains the error in %s (%#)', async (line, body, message) => {
  const response = await send(line, body);
  expect([response.status, await response.json()]).toMatchObject([400, { message: expect.stringMatching(message) }]);
  expect(replica.submitted).toEqual([]);
});

it('accepts the largest document, even in a UTF-16 body', async () => {
  const body = `\ufeff${JSON.stringify({ value: { text: '"['.repeat(2 ** 19) } })}`;
  await send('PUT /documents/a/b', Buffer.from(body, 'utf16le'));
  expect(replica.machine.config('a', 'b')?.value.length).toBe(2 ** 20);
});

it('the OpenAPI document describes every route and has no dangling references', async () => {
  const file = await http.call('GET /openapi.json', {});
  const text = JSON.stringify(file);
  expect(new Set(text.match(/"operationId":"\w+"/g)).size).toBe(routeNames.length);
  expect(text).toContain('#/components/schemas/Cluster');
  for (const [, path = ''] of text.matchAll(/"\$ref":"#\/(.*?)"/g)) expect(file).toHaveProperty(path.split('/'));
});

it('queries the members once for concurrent requests, and needs no quorum', async () => {
  replica.quorum = false;
  const asked = vi.spyOn(replica, 'diskBytes');
  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  onTestFinished(() => clock.mockRestore());
  const [cluster] = await Promise.all([1, 2, 3].map(() => http.call('GET /cluster', {})));
  expect(cluster).toMatchObject({
    name: 'shop',
    hasQuorum: false,
    members: [{ state: 'upToDate' }, { state: 'silent' }, { state: 'silent' }],
  });
  expect(asked).toHaveBeenCalledOnce();
});

it.each([
  [10, { state: 'upToDate', behind: 0 }],
  [900, { state: 'behind', behind: 900 }],
])('rates the health of a member that is %i entries behind', async (lacks, judged) => {
  const status = replica.status();
  vi.spyOn(replica, 'status').mockReturnValue({ ...status, commitIndex: index(status.appliedIndex + lacks) });
  expect((await http.call('GET /cluster', {})).members[0]).toMatchObject(judged);
});

describe('a login', () => {
  const root = { user: 'root', password: 'right' };
  const pairOf = (cookie: string) => cookie.split(';')[0] ?? '';

  async function logIn({ client, server }: Api, headers = {}): Promise<string> {
    await client.call(authService.change, { enable: root });
    const response = await new HttpApi(`127.0.0.1:${server.port}`, headers).send('POST /session', root);
    expect(await response.text()).not.toContain('qs_');
    return response.headers.get('set-cookie') ?? '';
  }

  it('is an HttpOnly cookie that lasts until logout', async () => {
    const cookie = await logIn(api);
    expect(cookie).toMatch(/^quorate-\w+=qs_\S+; Path=\/api\/v1; Max-Age=86400; HttpOnly; SameSite=Lax$/);
    const browser = http.with({ cookie: `a=b; ${pairOf(cookie)}` });
    expect(await browser.call('GET /session', {})).toMatchObject({
      user: 'root',
      may: { admin: true, writeDocuments: ['*'] },
    });
    expect((await browser.send('DELETE /session', {})).headers.get('set-cookie')).toContain(
      `${cookie.split('=')[0]}=; Path=/api/v1; Max-Age=0`,
    );
    expect(await browser.call('GET /session', {})).toMatchObject({ cluster: 'shop', may: { status: false } });
  });

  it('ends when the password changes', async () => {
    const browser = http.with({ cookie: pairOf(await logIn(api)) });
    await browser.call('PUT /users/{user}/password', { ...root, password: 'other' });
    expect(await browser.call('GET /session', {})).toMatchObject({ may: { status: false } });
  });

  it('is Secure for a page served over TLS', async () => {
    const cookie = await logIn(api, { origin: `https://${http.endpoint}` });
    expect(cookie).toMatch(/^__Secure-.*; Secure$/);
    expect((await http.with({ cookie: pairOf(cookie) }).call('GET /session', {})).user).toBe('root');
  });

  it('is separate from a login to a cluster of the same name on another port', async () => {
    const other = await startApi();
    onTestFinished(other.stop);
    new Users(other.replica);
    const cookie = [await logIn(other), await logIn(api)].map(pairOf).join('; ');
    expect((await http.with({ cookie }).call('GET /session', {})).user).toBe('root');
  });

  it("is requested without triggering the browser's password prompt", async () => {
    await logIn(api);
    for (const { status, headers } of [
      await send('GET /events'),
      await http.send('POST /session', { ...root, password: 'wrong' }),
    ])
      expect([status, headers.get('www-authenticate'), headers.get('set-cookie')]).toEqual([
        401,
        'Bearer realm="quorate"',
        null,
      ]);
  });

  it('cannot be used by cross-origin pages', async () => {
    const browser = http.with({ cookie: pairOf(await logIn(api)) });
    const foreign: Record<string, string>[] = [
      { origin: 'http://127.0.0.1:1' },
      { referer: 'http://127.0.0.1:1/page' },
      { 'sec-fetch-site': 'same-site' },
      { 'content-type': 'text/plain' },
    ];
    for (const headers of foreign)
      expect((await browser.with(headers).send('POST /users', { user: 'eve' })).status).toBe(403);
    const link = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' };
    expect((await browser.with(link).events()).response.statusCode).toBe(403);
    expect(
      (await browser.with({ referer: `http://${http.endpoint}/access` }).call('GET /users', {})).users,
    ).toHaveLength(1);
  });
});

it("reports the intersection of a token's and its user's permissions", async () => {
  const { name } = users.enable().with('config write prod', 'service read prod/web', 'service manage *');
  const token = users.token(name, 'ci', ['config write prod/web/', 'service manage *']);
  users.revoke(name, 'service manage *');
  const { may } = await http.as(token).call('GET /session', {});
  expect(may).toMatchObject({
    writeDocuments: ['prod/web/*'],
    readServices: ['prod/web'],
    manageServices: [],
    readKeys: false,
  });
});
