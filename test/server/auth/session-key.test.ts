import { expect, it } from 'vitest';
import { readSession } from '../../../src/server/auth/sessions.js';
import { runCli } from '../../cli/run-cli.js';
import { HttpApi } from '../../support/http-api.js';
import { startMember } from '../secrets/fixture.js';

const invalid = { reason: 'INVALID_TOKEN' };
const rotate = 'secrets rotate --session-key';

it('ends every session and its streams, and no token', async () => {
  const { command, userWith, users, http, client, endpoint, replica, audited } = await startMember({ inUse: false });
  const ann = userWith('config read prod');
  const person = new HttpApi(endpoint).as(users.person(ann.name).secret);
  const streams = [await ann.http.events(), await person.events()];
  const tokenStream = await http.events();

  expect(await command(rotate, 'y')).toMatchObject({ code: 0, errors: expect.stringContaining('all sessions end') });
  for (const stream of streams) expect(await stream.next('end')).toMatchObject(invalid);
  for (const each of [ann.http, person]) await expect(each.call('GET /tokens', {})).rejects.toMatchObject(invalid);
  const forged = new HttpApi(endpoint).as(users.session('root'));
  await expect(forged.call('GET /tokens', {})).rejects.toMatchObject(invalid);

  await client.auth.setPassword('a new password', { user: ann.name });
  const { session } = await client.auth.login(ann.name, 'a new password');
  expect(readSession(session, replica.machine.auth.signingKey)).toBeDefined();
  const renewed = new HttpApi(endpoint).as(session);
  const newStream = await renewed.events();
  await client.auth.addRole('unrelated');
  expect(await renewed.call('GET /session', {})).toMatchObject({ user: ann.name });
  expect([tokenStream.has('end'), newStream.has('end')]).toEqual([false, false]);
  expect(await audited.summaries()).toContain('root: auth rotate ok');
  const timeline = (await command('changes --kind access --json')).output;
  expect(timeline).toContain('Rotated the session signing key');
  expect(timeline + audited.text).not.toContain(replica.machine.auth.signingKey);
});

it('needs an administrator, the flag alone, and consent at a terminal', async () => {
  const { command, userWith, users, replica, endpoint } = await startMember({ inUse: false });
  const { signingKey } = replica.machine.auth;
  expect((await userWith('members').command(rotate, 'y')).errors).toContain('PERMISSION_DENIED');
  for (const line of ['secrets rotate', `${rotate} prod`]) expect((await command(line)).code).toBe(2);
  expect((await command(rotate, 'n', true)).errors).toContain('nothing was changed');
  expect(replica.machine.auth.signingKey).toBe(signingKey);
  const own = await runCli(`${rotate} --yes`, { endpoints: endpoint, token: users.session('root'), typed: ['n'] });
  expect(own.code, "the caller's own session ends after the response").toBe(0);
  expect(replica.machine.auth.signingKey).not.toBe(signingKey);
});
