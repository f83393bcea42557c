/** Tests the client with authentication enabled. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { inspect, promisify } from 'node:util';
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { QuorateError } from '../../src/base/errors.js';
import { silentLog } from '../../src/base/log.js';
import { chooseCredentials } from '../../src/client/auth/credentials.js';
import { connectWith } from '../../src/client/client.js';
import { useClient } from '../../src/client/grpc/index.js';
import type { ConnectOptions, QuorateClient } from '../../src/client/index.js';
import { Authenticator } from '../../src/server/auth/authenticator.js';
import { type Api, startApi } from '../server/api-client.js';
import { Users } from '../support/users.js';

const ann = { user: 'ann', password: 'märked secret ' };
const instance = { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 80 };
let api: Api;
let users: Users;
let root: QuorateClient;
let folder: string;
const clients: QuorateClient[] = [];

function client(options: Partial<ConnectOptions> = {}): QuorateClient {
  const made = connectWith(
    { endpoints: `127.0.0.1:${api.server.port}`, ...options },
    { membersMs: Number.POSITIVE_INFINITY, deniedMs: 10 },
  );
  clients.push(made);
  return made;
}

function saved(content: string | Buffer): string {
  const file = path.join(folder, 'secret');
  writeFileSync(file, content, { mode: 0o600 });
  return file;
}

const outcome = (call: Promise<unknown>) =>
  call.then(
    () => 'ok',
    ({ reason }) => reason,
  );
const put = (who: QuorateClient) => outcome(who.config.put('prod/a', '1'));
const endSessions = () => root.auth.setPassword(ann.password, { user: 'ann' });
const soon = <T>(look: () => T) => expect.poll(look, { interval: 10 });

beforeEach(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'quorate-login-'));
  api = await startApi();
  users = new Users(api.replica).enable();
  root = client({ token: users.token('root', 'all', ['admin']) });
  await root.auth.addRole('web', ['config write prod/*', 'service register prod/web', 'key write *']);
  await root.auth.addUser('ann', { password: ann.password, roles: ['web'] });
});

afterEach(async () => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  await Promise.all(clients.splice(0).map((each) => each.close()));
  await api.stop();
  rmSync(folder, { recursive: true });
});

describe('a password', () => {
  it('needs one login for all requests, and another after the session ends', async () => {
    const logins = vi.spyOn(Authenticator.prototype, 'login');
    const own = client(ann);
    for (const count of [1, 2]) {
      expect(await Promise.all([put(own), put(own), put(own)])).toEqual(['ok', 'ok', 'ok']);
      expect(logins).toHaveBeenCalledTimes(count);
      await endSessions();
    }
  });

  it('that is wrong is not retried until its file changes', async () => {
    const logins = vi.spyOn(Authenticator.prototype, 'login');
    const own = client({ user: 'ann', passwordFile: saved('wrong') });
    expect([await put(own), await put(own)]).toEqual(['LOGIN_FAILED', 'LOGIN_FAILED']);
    expect(await outcome(own.registry.view('prod', 'web').ready())).toBe('LOGIN_FAILED');
    const bulk = own.bulk();
    await bulk.put('a', '1');
    expect(await outcome(bulk.end())).toBe('LOGIN_FAILED');
    expect(logins).toHaveBeenCalledTimes(1);
    saved(Buffer.from(`\ufeff${ann.password}\r\n`, 'utf16le'));
    expect(await put(own)).toBe('ok');
  });

  it('may be surrounded by blank lines in its file, but spaces are significant', async () => {
    expect(await put(client({ user: 'ann', passwordFile: saved(`\n${ann.password}\n \t\n`) }))).toBe('ok');
    await expect(client({ user: 'ann', passwordFile: saved(`${ann.password} \n`) }).auth.whoAmI()).rejects.toThrow(
      'leading or trailing whitespace',
    );
  });

  it('renews its session daily, even if no request is denied', async () => {
    await root.auth.disable();
    const own = client(ann);
    await put(own);
    const { now } = Date;
    vi.spyOn(Date, 'now').mockImplementation(() => now() + 86_400_000);
    expect(await own.auth.whoAmI()).toMatchObject({ user: 'ann' });
  });

  it('is unused until authentication is enabled', async () => {
    await root.auth.disable();
    const own = client({ user: 'bob', password: 'later' });
    expect(await put(own)).toBe('ok');
    await own.auth.enable('bob', 'later');
    expect(await put(own)).toBe('ok');
    expect(await own.auth.whoAmI()).toMatchObject({ user: 'bob', by: 'password' });
  });

  it('keeps watches, registrations and bulk writes running across sessions', async () => {
    const own = client(ann);
    const view = own.registry.view('prod', 'web');
    const bulk = own.bulk();
    const registration = await own.registry.register(instance, { ttlMs: 1_000 });
    const submitted = vi.spyOn(api.replica, 'submit');
    for (const id of ['b', 'c']) {
      const ending = endSessions();
      await bulk.publish('prod/counted', id);
      await Promise.all([ending, bulk.flush()]);
      submitted.mockClear();
      await root.registry.register({ ...instance, id }, { ttlMs: 600_000 });
      await soon(() => view.current.has(id)).toBe(true);
      await soon(() => submitted.mock.calls.some(([{ kind }]) => kind === 'leaseKeepAlive')).toBe(true);
    }
    expect(registration.state).toBe('registered');
    expect((await own.config.get('prod/counted'))?.version).toBe(2);
    const shown = inspect([own, root, view, bulk, registration, await own.auth.createToken('t')], { depth: null });
    expect(shown.match(/märked|q[st]_[\w.-]{30}/)?.[0]).toBeUndefined();
  });
});

describe('a token', () => {
  it('is reread from its file when it is rejected', async () => {
    vi.stubEnv('QUORATE_TOKEN_FILE', saved(users.token('ann', 'old')));
    const own = client();
    const view = own.registry.view('prod', 'web');
    await view.ready();
    saved(`${users.token('ann', 'new')}\n`);
    await root.auth.revokeToken('old', { user: 'ann' });
    await own.registry.register(instance);
    await soon(() => view.current.size).toBe(1);
    expect(await put(client({ anonymous: true }))).toBe('LOGIN_REQUIRED');
  });

  it('that is revoked suspends views and registrations until it is replaced', async () => {
    const own = client({ tokenFile: saved(users.token('ann', 'old')) });
    const view = own.registry.view('prod', 'web');
    const registration = await own.registry.register(instance, { ttlMs: 1_000 });
    await root.auth.revokeToken('old', { user: 'ann' });
    await soon(() => [view.error?.reason, registration.state]).toEqual(['INVALID_TOKEN', 'lost']);
    saved(users.token('ann', 'new'));
    await soon(() => registration.state).toBe('reregistered');
    await soon(() => [view.error, view.closed]).toEqual([undefined, false]);
  });
});

describe('a denial', () => {
  it('after an attempt that may have been applied is reported as OUTCOME_UNKNOWN', async () => {
    vi.spyOn(api.replica, 'submit').mockImplementationOnce(() => {
      users.revoke('web', 'config write prod/*');
      throw new QuorateError('NO_QUORUM', 'no majority');
    });
    await expect(client(ann).config.put('prod/a', '1')).rejects.toMatchObject({
      reason: 'OUTCOME_UNKNOWN',
      metadata: { denial: 'PERMISSION_DENIED' },
    });
  });

  it('after an unreachable member is reported as a definite failure', async () => {
    const gone = await startApi();
    const endpoints = [gone, api].map(({ server }) => `127.0.0.1:${server.port}`);
    await gone.stop();
    expect(await put(client({ endpoints, random: () => 0 }))).toBe('LOGIN_REQUIRED');
  });

  it('of the first bulk write is reported as a definite failure', async () => {
    for (const [reason, options] of Object.entries({ LOGIN_REQUIRED: {}, INVALID_TOKEN: { token: 'unknown' } })) {
      const bulk = client(options).bulk();
      await bulk.publish('prod/a', '1');
      expect(await outcome(bulk.end())).toBe(reason);
    }
    expect(await root.config.get('prod/a')).toBeUndefined();
  });

  it('ends a watch, but a binding resumes once the file has the new password', async () => {
    await put(root);
    const own = client({ user: 'ann', passwordFile: saved(ann.password) });
    const schema = z.object({ a: z.string() });
    expect(await outcome(own.config.bind('other', '', schema).ready())).toBe('PERMISSION_DENIED');
    const binding = own.config.bind('prod', '', schema);
    const watch = own.config.watch({ namespace: 'prod' })[Symbol.asyncIterator]();
    await Promise.all([binding.ready(), watch.next()]);
    await root.auth.setPassword('another', { user: 'ann' });
    await root.config.put('prod/a', '2');
    expect(await outcome(watch.next())).toBe('LOGIN_FAILED');
    await soon(() => [binding.error?.reason, binding.current.a]).toEqual(['LOGIN_FAILED', '1']);
    saved('another');
    await soon(() => [binding.error, binding.current.a]).toEqual([undefined, '2']);
  });

  it('leaves a grpc-js channel its last instances, and updates resume when the permission is restored', async () => {
    const same = (bytes: Buffer) => bytes;
    const serve = async (name: string) => {
      const server = new Server();
      onTestFinished(() => server.forceShutdown());
      const respond = (_: unknown, done: (error: null, name: Buffer) => void) => done(null, Buffer.from(name));
      server.register('/web/Name', respond, same, same, 'unary');
      const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', ServerCredentials.createInsecure());
      await root.registry.grant({ ...instance, port }, { ttlMs: 600_000 });
    };
    const caller = (service: string) => {
      const channel = new Client(`quorate:///prod/${service}`, credentials.createInsecure());
      onTestFinished(() => channel.close());
      return () =>
        new Promise((resolve) =>
          channel.makeUnaryRequest('/web/Name', same, String, Buffer.alloc(0), (error, name) =>
            resolve(error?.details ?? name),
          ),
        );
    };
    const error = vi.fn();
    useClient(client({ ...ann, log: { ...silentLog, error } }));
    onTestFinished(() => useClient(undefined));
    await serve('old');
    const call = caller('web');
    expect(await call()).toBe('old');
    await root.auth.revokeRole('ann', 'web');
    await soon(() => error.mock.calls[0]?.[0].reason).toBe('PERMISSION_DENIED');
    await serve('new');
    expect(await call()).toBe('old');
    await root.auth.grantRole('ann', 'web');
    await soon(call).toBe('new');
    expect(await caller('db')()).toContain('lacks the grant "service read prod/db"');
  });

  it('during bulk writes is reported as OUTCOME_UNKNOWN', async () => {
    const bulk = client({ token: users.token('ann', 't') }).bulk();
    await bulk.put('a', '1');
    await bulk.flush();
    await bulk.put('b', '1');
    const flushed = bulk.flush();
    users.change({ action: 'revokeToken', user: 'ann', name: 't' });
    await expect(flushed).rejects.toMatchObject({ reason: 'OUTCOME_UNKNOWN', metadata: { denial: 'INVALID_TOKEN' } });
  });
});

describe('credentials', () => {
  it('from the environment only fill in missing options', () => {
    const environment = { QUORATE_USER: 'u', QUORATE_PASSWORD: 'p', QUORATE_TOKEN: 't' };
    expect(chooseCredentials({ user: 'ann' }, environment)).toEqual({ user: 'ann', password: 'p' });
    expect(chooseCredentials({ passwordFile: 'f' }, environment)).toEqual({ user: 'u', passwordFile: 'f' });
    expect(chooseCredentials({ tokenFile: 'f' }, environment)).toEqual({ tokenFile: 'f' });
    expect(() => chooseCredentials({}, environment)).toThrow('QUORATE_USER or QUORATE_TOKEN, not both');
  });

  it('that are invalid are rejected immediately and not shown in the error', () => {
    expect(() => client({ user: 'ann' })).toThrow('requires a password');
    expect(() => client({ password: 'p' })).toThrow('requires a user');
    expect(() => client(JSON.parse('{"user":"ann","password":1234}'))).toThrow(/^password must be a string$/);
    const files = { 'is empty': '\n', 'one line': 'a\nb', 'too long': 'a'.repeat(20_000), 'printable ASCII': 'ä' };
    for (const [problem, content] of Object.entries(files))
      expect(() => client({ tokenFile: saved(content) })).toThrow(problem);
    const tokenFile = saved('t');
    chmodSync(tokenFile, 0o644);
    expect(() => client({ tokenFile })).toThrow(`chmod 600 ${tokenFile}`);
  });
});
