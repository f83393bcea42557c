import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { type Api, startApi } from '../server/api-client.js';
import { Users } from '../support/users.js';
import { runCli } from './run-cli.js';

let api: Api;
let folder: string;
let admin: QuorateClient;
let token: string;
let endpoints: string;
beforeEach(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  api = await startApi();
  endpoints = `127.0.0.1:${api.server.port}`;
  token = new Users(api.replica).enable().session('root');
  admin = connect({ endpoints, token });
});
afterEach(async () => {
  await admin.close();
  await api.stop();
  rmSync(folder, { recursive: true });
});

const account = (...words: string[]) => runCli(['service', 'account', ...words], { endpoints, token });
const everything = async () => [await admin.auth.users(), await admin.auth.roles(), await admin.auth.tokens()];
const permissions = async () => (await admin.auth.tokens({ user: 'prod/web' }))[0]?.permissions.toSorted();

it('creates a token that can do what the service needs, and no more', async () => {
  const file = path.join(folder, 'web.token');
  expect((await account('prod/web', '--calls', 'prod/db', '--out', file)).code).toBe(0);
  for (const key of ['web.json', 'web/a', 'webhook']) await admin.config.put(`prod/${key}`, '1');
  const denied = 6;
  for (const [line, code] of [
    ['service register prod/web 127.0.0.1:80 --detach', 0],
    ['service instances prod/web', 0],
    ['service instances prod/db', 0],
    ['config get prod/web.json', 0],
    ['config get prod/web/a', 0],
    ['service register prod/db 127.0.0.1:80 --detach', denied],
    ['service instances prod/web2', denied],
    ['config get prod/webhook', denied],
    ['config put prod/web/a 2', denied],
  ] as const)
    expect((await runCli([...line.split(' '), '--token-file', file], { endpoints })).code, line).toBe(code);
  expect((await permissions())?.join()).not.toContain('secrets');
  await admin.auth.grant('prod/web', 'service read prod/mail');
  expect(await permissions()).toContain('service read prod/mail');
});

it.each([
  [['--secrets'], ['config secrets prod/web.json', 'config secrets prod/web/*']],
  [['--grant', 'config secrets prod/db/password'], ['config secrets prod/db/password']],
])('allows secrets once, with %j', async (flags, expected) => {
  expect((await account('prod/web', ...flags)).code).toBe(0);
  expect((await permissions())?.filter((each) => each.includes('secrets'))).toEqual(expected);
});

it.each([
  [['prod/*']],
  [['prod/']],
  [['prod/web', '--calls', 'prod/']],
  [['prod/web', '--grant', 'admin']],
  [['prod/web', '--grant', 'service fly prod']],
  [['prod/web', '--out', '/nonexistent/web.token']],
  [['prod/taken']],
])('leaves nothing behind for %j', async (words) => {
  await admin.auth.addUser('prod/taken');
  const before = await everything();
  expect((await account(...words)).code).not.toBe(0);
  expect(await everything()).toEqual(before);
});

it('keeps an existing account, and says how to get another token', async () => {
  await account('prod/web');
  const before = await everything();
  const again = await account('prod/web', '--secrets');
  expect(again.code).toBe(4);
  expect(again.errors).toContain('quorate token create NAME --for prod/web');
  expect(await everything()).toEqual(before);
});
