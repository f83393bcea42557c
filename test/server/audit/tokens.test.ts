import { expect, it } from 'vitest';
import { index } from '../../../src/base/ids.js';
import { runCli } from '../../cli/run-cli.js';
import { HttpApi } from '../../support/http-api.js';
import { startMember } from '../secrets/fixture.js';

async function start() {
  const member = await startMember({ inUse: false });
  const { endpoint, replica } = member;
  Object.assign(replica, { members: [{ ...replica.members[0], clientAddress: endpoint }] });
  const put = (token: string, key: string) => runCli(`config put prod/${key} 1`, { endpoints: endpoint, token });
  return { ...member, put, ci: member.users.with('config write prod').name };
}

it('filters by token', async () => {
  const { users, command, http, audited, put, ci } = await start();
  const [deploy, other] = [users.token(ci, 'deploy'), users.token(ci, 'deploy ')];
  await put(deploy, 'a');
  for (const key of ['b', 'c', 'd']) await put(other, key);
  const names = async () => [
    (await command('audit --token-name deploy --limit 1')).output.match(/prod\/\w/g),
    (await http.call('GET /audit', { tokenName: 'deploy' })).entries.flatMap(({ action, name }) =>
      action === 'config put' ? name : [],
    ),
  ];
  const entries = await audited.entries({ tokenName: 'deploy' });
  expect(new Set(entries.map(({ token }) => token))).toEqual(new Set(['deploy']));
  expect(await names()).toEqual([['prod/a'], ['prod/a']]);
  expect(await command(`audit --token-name ${deploy}`)).toMatchObject({
    code: 2,
    errors: expect.not.stringContaining(deploy),
  });
});

it('names a token that was revoked, or deleted with its user, however it is presented', async () => {
  const { users, replica, client, command, endpoint, put, ci } = await start();
  // The log's wall clock starts in the past.
  replica.advance(Date.now() - 1_700_000_000_000);
  const eve = users.with().name;
  const [deploy, asPassword, spare] = [users.token(ci, 'deploy'), users.token(ci, 'basic'), users.token(eve, 'spare')];
  for (const name of ['deploy', 'basic']) await client.auth.revokeToken(name, { user: ci });
  await client.auth.deleteUser(eve);
  users.token(ci, 'deploy');
  for (const token of [deploy, spare, 'guessed']) expect((await put(token, 'a')).errors).toContain('INVALID_TOKEN');
  await expect(new HttpApi(endpoint).call('POST /session', { user: 'any', password: asPassword })).rejects.toThrow();
  const { output } = await command('audit --denied');
  const named = [`${ci} (revoked token deploy)`, `${ci} (revoked token basic)`, `${eve} (revoked token spare)`];
  for (const who of [...named, '(invalid)']) expect(output).toContain(who);
  expect(JSON.parse((await command('audit --token-name spare --json')).output).entries[0]).toMatchObject({
    user: eve,
    via: 'invalid',
    revoked: true,
  });
});

it('notes the members that were removed in the period', async () => {
  const { replica, command, http } = await start();
  expect((await command('audit')).errors).not.toContain('removed');
  const { machine, term } = replica;
  const atMs = Date.now() - 7_200_000;
  const membership = { atMs, changes: [{ kind: 'member', action: 'removed', name: 'n3' }] } as const;
  const at = index(machine.appliedIndex + 1);
  machine.apply({ index: at, term, clock: machine.clock, wallMs: atMs, runs: [], membership }, () => true);
  expect(await command('audit')).toMatchObject({ code: 0, errors: expect.stringMatching(/removed members .*\(n3\)/) });
  expect(JSON.parse((await command('audit --json')).output).removedMembers).toEqual(['n3']);
  expect((await http.call('GET /audit', {})).removedMembers).toEqual(['n3']);
  expect((await command('audit --since 1h')).errors).not.toContain('removed');
});
