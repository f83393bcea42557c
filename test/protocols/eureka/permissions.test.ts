/** Eureka permission cases that test/server/auth/table does not cover. */
import { expect, it } from 'vitest';
import { PasswordHasher } from '../../../src/server/auth/password-hasher.js';
import { AuditFixture } from '../../server/audit/fixture.js';
import { Users } from '../../support/users.js';
import { startMember } from './member.js';
import { instance } from './rest.js';

it('lists, deltas and hash codes cover only what the caller may read', async () => {
  const { rest, replica, native } = await startMember();
  await rest.register('WEB', 'a');
  await native('Web', 'other');
  for (const id of 'de') await rest.register('DB', id);
  await rest.applications();
  await rest.must('DELETE apps/DB/e');
  const users = new Users(replica).enable();
  const { name, secret } = users.with('service read default/web');
  const reader = rest.with({ authorization: `Bearer ${secret}` });
  for (const path of ['apps', 'apps/delta']) {
    expect(await reader.listed(path)).toEqual(['WEB/a UP']);
    expect((await reader.applications(path)).apps__hashcode).toBe('UP_1_');
  }
  expect(await reader.must('GET apps/WEB')).not.toContain('other');
  expect(await reader.listed('vips/db')).toEqual([]);
  expect([await reader.status('GET instances/d'), await reader.status('GET apps/WEB/Web:other')]).toEqual([404, 403]);
  users.grant(name, 'service read default/db');
  expect((await reader.applications('apps/delta')).apps__hashcode).toBe('UP_2_');
});

it('accepts Basic authentication, and audits changes and denials but not heartbeats', async () => {
  const audited = new AuditFixture();
  const { users, audit, replica } = audited;
  const { rest } = await startMember({ audit }, replica);
  const { name } = users.enable().with('service register default/web');
  users.change({
    action: 'addUser',
    user: 'ann',
    roles: [name],
    passwordHash: await new PasswordHasher(4).hash('SECRET'),
  });
  const ann = rest.with({ authorization: `Basic ${btoa('ann:SECRET')}` });
  await ann.register('WEB', 'a');
  await ann.must('PUT apps/WEB/a');
  expect(await ann.status('PUT apps/WEB/a/status?value=DOWN')).toBe(403);
  await ann.must('DELETE apps/WEB/a');
  expect(await audited.summaries()).toEqual([
    'ann: service register default/web a ok',
    'ann: service manage default/web PERMISSION_DENIED',
    'ann: service deregister default/web a ok',
  ]);
  expect((await audited.entries())[0]).toMatchObject({ protocol: 'eureka', call: '/eureka/apps/{app}' });
  expect((await rest.request('GET apps')).headers.get('www-authenticate')).toMatch(/^Basic/);
  const asPeer = ann.with({ 'x-netflix-discovery-replication': 'true' });
  expect(await asPeer.status('POST apps/WEB', { instance: instance('WEB', 'a') })).toBe(403);
});
