import { expect, it } from 'vitest';
import { visibleName } from '../../src/base/text/visible-name.js';
import { startMember } from '../server/secrets/fixture.js';

it.each([
  ['deploy', 'deploy'],
  ['部署', '部署'],
  ['caf\u00e9', 'caf\u00e9'],
  ['deploy ', '"deploy "'],
  ['"deploy "', '"\\"deploy \\""'],
  ['deploy\u00a0', '"deploy\\u00a0"'],
  ['de\u200bploy', '"de\\u200bploy"'],
  ['deploy\u{e0020}', '"deploy\\udb40\\udc20"'],
  ['cafe\u0301', '"cafe\\u0301"'],
])('shows the name %j as %s', (name, shown) => {
  expect(visibleName(name)).toBe(shown);
});

it('tells names apart in the list of tokens', async () => {
  const { users, command } = await startMember({ inUse: false });
  for (const name of ['deploy', 'deploy ']) users.token('root', name);
  expect((await command('token list')).output).toMatch(/^root +deploy +\d.*\nroot +"deploy " +\d/m);
  expect(JSON.parse((await command('token list --json')).output).tokens[1].name).toBe('deploy ');
  expect((await command("token revoke 'deploy '")).output).toBe('token "deploy " of root: revoked\n');
});

it("mentions other users' tokens of the same name, to a caller who may see them", async () => {
  const { users, command, userWith } = await startMember({ inUse: false });
  const [ann, bob] = [userWith(), userWith()];
  users.change({ action: 'addUser', user: "o'neil" });
  for (const user of ['root', ann.name, bob.name, "o'neil"]) users.token(user, 'deploy');
  const own = await ann.command('token revoke deploy');
  expect([own.code, own.errors]).toEqual([0, expect.not.stringContaining('note:')]);
  expect((await command(`token revoke deploy --for ${bob.name}`)).errors).not.toContain('note:');

  const note = "was not revoked; to revoke it: quorate token revoke deploy --for 'o'\\''neil'";
  expect(await command('token revoke deploy')).toEqual({
    code: 0,
    output: 'token deploy of root: revoked\n',
    errors: expect.stringContaining(note),
  });
  expect(await command('token revoke deploy')).toMatchObject({ code: 3, errors: expect.stringContaining(note) });
  users.token(bob.name, 'tests');
  expect((await command('token revoke tests')).errors, 'the token in use').toContain(`--for ${bob.name}`);
});
