import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import { describe, expect, it } from 'vitest';
import type { Principal } from '../../../src/base/ids.js';
import { EndedSessions } from '../../../src/core/machine/auth/ended-sessions.js';
import { Journal } from '../../../src/core/machine/kv/journal.js';
import { PasswordHasher } from '../../../src/server/auth/password-hasher.js';
import { authService, bulkService } from '../../../src/wire/proto/gen/quorate.js';
import { startMember } from '../../protocols/zookeeper/fixture.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { HttpApi } from '../../support/http-api.js';
import { overrideLimit } from '../../support/override-limit.js';
import { until } from '../../support/until.js';

const hasher = new PasswordHasher(4);
const invalid = { reason: 'INVALID_TOKEN' };

async function start() {
  const replica = new FakeReplica();
  const { users, address, api } = await startMember({ hasher }, replica);
  users.enable().change({ action: 'addUser', user: 'ann', passwordHash: await hasher.hash('right') });
  const login = async () => (await api.client.call(authService.login, { user: 'ann', password: 'right' })).session;
  return { replica, api, http: new HttpApi(address), login };
}

it('ends one session with its streams in every protocol, and leaves the others', async () => {
  const { http, login, api } = await start();
  const [ended, other] = await Promise.all([login(), login()]);
  const events = await http.as(ended).events();
  const otherEvents = await http.as(other).events();
  const metadata = new Metadata();
  metadata.set('authorization', `Bearer ${ended}`);
  const bulk = api.client.bidi(bulkService.write, metadata);
  bulk.write({ stream: 's', first: 1, operations: [{ key: Buffer.from('k') }] });
  await once(bulk, 'data');
  const bulkFailed = once(bulk, 'error');

  expect(await http.as(ended).call('DELETE /session', {})).toEqual({});
  expect(await events.next('end')).toMatchObject(invalid);
  expect(await bulkFailed).toMatchObject([{ code: 16 }]);
  await expect(http.as(ended).call('GET /tokens', {})).rejects.toMatchObject(invalid);
  expect(await api.client.failure(authService.whoAmI, {}, {}, metadata)).toMatchObject(invalid);
  expect(await http.as(ended).call('DELETE /session', {})).toEqual({});
  expect(await http.as(other).call('GET /session', {})).toMatchObject({ user: 'ann' });
  expect(otherEvents.has('end')).toBe(false);
});

it('ends a session locally without a quorum, and everywhere once the quorum is back', async () => {
  const { http, login, replica } = await start();
  const session = await login();
  overrideLimit('logoutWaitMs', 1);
  replica.quorum = false;
  expect(await http.as(session).call('DELETE /session', {})).toEqual({ pending: true });
  await expect(http.as(session).call('GET /tokens', {})).rejects.toMatchObject(invalid);
  expect(replica.machine.auth.endedSessions.size).toBe(0);
  replica.quorum = true;
  await until('the logout is committed', () => replica.machine.auth.endedSessions.size === 1);
  await expect(http.as(session).call('GET /tokens', {})).rejects.toMatchObject(invalid);
});

it('accepts a session token without a nonce, as issued below feature level 14', async () => {
  const { http, login, replica } = await start();
  const payload = (await login()).split('.').slice(0, 2).join('.');
  const signature = createHmac('sha256', replica.machine.auth.signingKey ?? '')
    .update(payload)
    .digest('base64url');
  expect(await http.as(`${payload}.${signature}`).call('GET /session', {})).toMatchObject({ user: 'ann' });
});

describe('the records of ended sessions', () => {
  const dayMs = 86_400_000;
  const session = (principal: number, at: number) => ({
    id: `${principal}.${at}`,
    principal: principal as Principal,
    untilMs: dayMs + at,
  });

  it('are bounded at the expense of the user who logs out most, and never revive a session', () => {
    const ended = new EndedSessions(new Journal(), () => true);
    const all = [session(4, 1), ...Array.from({ length: 100 }, (_, at) => session(3, 2 * at))];
    for (const each of all) {
      ended.add(each, 0, 10);
      expect(ended.size).toBeLessThanOrEqual(11);
    }
    expect(all.filter((each) => !ended.has(each))).toEqual([]);
    expect([session(4, 0), session(3, 199)].filter((each) => ended.has(each))).toEqual([]);
  });

  it('are deleted after the session has expired or its password has changed', () => {
    let changed = 0;
    const ended = new EndedSessions(new Journal(), (principal) => principal !== changed);
    for (const each of [session(3, 0), session(3, 1), session(4, 2 * dayMs)]) ended.add(each, 0, 2);
    changed = 4;
    ended.add(session(5, 2 * dayMs), 2 * dayMs);
    expect(ended.size).toBe(1);
  });
});
