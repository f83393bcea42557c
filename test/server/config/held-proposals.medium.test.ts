import { expect, it } from 'vitest';
import type { ClusterCondition } from '../../../src/client/index.js';
import { runCli } from '../../cli/run-cli.js';
import { document, publish } from '../../core/machine/builders.js';
import { startMember } from '../secrets/fixture.js';
import { outcomeText } from './config-member.js';

const name = 'prod/limit';
const change = [{ name, put: '9' }];
const hourMs = 3_600_000;

async function start() {
  const root = await startMember({ inUse: false });
  await root.config.put(name, '1');
  return {
    ...root,
    value: async (of = name) => (await root.config.get(of))?.text(),
    /** Does what the leader's timer does in two hours. */
    announce: (id: number) =>
      root.replica.apply({ kind: 'proposalMove', move: 'due', id, names: [], nowMs: Date.now() + 2 * hourMs }),
  };
}

it('a restore holds a scheduled change until a person resumes it', async () => {
  const { config, replica, command, http, userWith, value, announce } = await start();
  const { id } = await config.proposals.propose(change, { at: '+1h' });
  replica.fork();
  announce(id);
  expect(await value()).toBe('1');
  expect(replica.machine.proposals.hasTimed).toBe(false);
  expect(await http.call('GET /proposals/{id}', { id: String(id) })).toMatchObject({ state: 'WAITING', held: true });
  expect((await command('config proposals')).output).toContain('WAITING (held)');
  const commands = new RegExp(`quorate config resume ${id}[^]*quorate config withdraw ${id}`);
  expect((await command(`config proposal ${id}`)).output).toMatch(commands);
  const held = async (api = http): Promise<readonly ClusterCondition[]> =>
    (await api.call('GET /conditions', {})).conditions.filter(({ kind }) => kind === 'proposal-held');
  expect(await held()).toMatchObject([{ id, namespace: 'prod', remedy: expect.stringMatching(commands) }]);
  expect(await held(userWith('config read dev').http)).toEqual([]);

  expect((await userWith('config read prod').command(`config resume ${id}`)).code).toBe(6);
  for (const flag of ['--if-step 1', '--comment lost'])
    expect((await command(`config resume ${id} ${flag}`)).code).toBe(2);
  expect(await command(`config resume ${id + 100}`)).toMatchObject({
    code: 3,
    errors: expect.stringContaining('to resume a release'),
  });
  for (const _ of ['first', 'repeated'])
    expect((await userWith('config write prod').command(`config resume ${id}`)).output).toContain('scheduled time');
  expect(await held()).toEqual([]);
  expect(await value()).toBe('1');
  announce(id);
  expect(await value()).toBe('9');
  expect(await outcomeText(config.proposals.resume(id))).toMatch(/^PROPOSAL_ENDED/);
});

it('a change that is resumed after its time is reported as due', async () => {
  const { replica, command } = await start();
  const terms = { atMs: Date.now() - hourMs, untilMs: 0, approvals: 0, override: '' };
  const { revision } = replica.apply({ ...publish([document(name, '9')]), kind: 'propose', terms, replaces: 0 });
  replica.fork();
  expect((await command(`config resume ${revision}`)).output).toContain(`proposal ${revision} is due`);
});

it('a held change is not published by its last approval, and can be withdrawn', async () => {
  const { config, replica, userWith, value, announce } = await start();
  const { id } = await config.proposals.propose(change, { at: '+1h', approvals: 1 });
  announce(id);
  replica.fork();
  expect(await userWith('config approve prod').config.proposals.approve(id)).toMatchObject({ held: true });
  expect(await value()).toBe('1');
  expect(await config.proposals.withdraw(id)).toMatchObject({ state: 'WITHDRAWN', held: undefined });
});

it('a held change that is overtaken is outdated, and cannot be resumed', async () => {
  const { config, replica, http } = await start();
  const { id } = await config.proposals.propose(change, { at: '+1h' });
  replica.fork();
  await config.put(name, '2');
  expect(await config.proposals.get(id)).toMatchObject({ state: 'OUTDATED', held: undefined });
  expect(await outcomeText(config.proposals.resume(id))).toMatch(/^PROPOSAL_OUTDATED/);
  const { conditions } = await http.call('GET /conditions', {});
  expect(conditions.filter((each) => each.id === id)).toMatchObject([{ kind: 'proposal-blocked' }]);
});

it('a restore holds neither a revert nor a review', async () => {
  const { config, replica, userWith, value, announce } = await start();
  const temporary = await config.proposals.propose(change, { until: '+1h' });
  const review = await config.proposals.propose([{ name: 'prod/other', put: 'x' }]);
  replica.fork();
  announce(temporary.id);
  await userWith('config approve prod').config.proposals.approve(review.id);
  expect([await value(), await value('prod/other')]).toEqual(['1', 'x']);
});

type Member = Awaited<ReturnType<typeof start>>;

const lapses: Record<string, (member: Member, user: string) => void> = {
  'is deleted': ({ users }, user) => users.change({ action: 'deleteUser', user }),
  'loses the permission': ({ users }, user) => users.revoke(user, 'config approve prod'),
  'passes the name on': ({ users }, user) => {
    users.change({ action: 'deleteUser', user });
    users.change({ action: 'addUser', user, roles: [user], passwordHash: 'none' });
  },
};

it.each(Object.entries(lapses))('an approval no longer counts if its approver %s', async (_, lapse) => {
  const member = await start();
  const { config, userWith, value } = member;
  const reviewer = () => userWith('config approve prod');
  const [bob, cat, dan] = [reviewer(), reviewer(), reviewer()];
  const { id } = await config.proposals.propose(change, { approvals: 2 });
  await bob.config.proposals.approve(id);
  lapse(member, bob.name);
  expect((await config.proposals.get(id)).approvers).toEqual([]);
  expect(await cat.config.proposals.approve(id)).toMatchObject({ state: 'WAITING', approvers: [cat.name] });
  expect(await value()).toBe('1');
  await dan.config.proposals.approve(id);
  expect((await config.get(name))?.comment).toBe(`proposal ${id}, approved by ${cat.name}, ${dan.name}`);
});

it('the deletion of an approver does not list an approval that has lapsed', async () => {
  const { config, userWith, command } = await start();
  const bob = userWith('config approve prod');
  const { id } = await config.proposals.propose(change, { approvals: 2 });
  await bob.config.proposals.approve(id);
  const { code, output, errors } = await command(`user delete ${bob.name} --yes`);
  expect(code, errors).toBe(0);
  expect(output + errors).not.toContain('still counts');
});

it('the next holder of a name approves for itself', async () => {
  const member = await start();
  const { config, userWith, users, command } = member;
  const bob = userWith('config approve prod');
  const { id } = await config.proposals.propose(change, { approvals: 2 });
  await bob.config.proposals.approve(id);
  lapses['passes the name on']?.(member, bob.name);
  const approved = await runCli(`config approve ${id}`, { endpoints: member.endpoint, token: users.session(bob.name) });
  expect(approved.errors).toBe('');
  expect((await command(`config proposal ${id}`)).output).toContain('is waiting for 1 approval');
});

it.each([
  ['before the last approval', '1'],
  ['after the last approval', '9'],
])('a scheduled change whose approver is deleted %s leaves the value %s', async (when, expected) => {
  const { config, userWith, users, value, announce } = await start();
  const [bob, cat] = [userWith('config approve prod'), userWith('config approve prod')];
  const { id } = await config.proposals.propose(change, { at: '+1h', approvals: 2 });
  await bob.config.proposals.approve(id);
  const steps = [() => users.change({ action: 'deleteUser', user: bob.name }), () => cat.config.proposals.approve(id)];
  for (const step of when.startsWith('before') ? steps : steps.reverse()) await step();
  announce(id);
  expect(await value()).toBe(expected);
});
