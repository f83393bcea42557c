import { expect, it } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { looksEncrypted } from '../../../src/core/model/secret.js';
import { password, startMember } from '../secrets/fixture.js';
import { outcomeText } from './config-member.js';

const name = 'prod/limit';
const change = [{ name, put: '9' }];

async function reviewed(approvals = 1) {
  const root = await startMember();
  await root.config.put(name, '1');
  await root.config.putNamespace('prod', { approvals });
  const colleague = () => root.userWith('config write prod', 'config approve prod');
  return { root, ann: colleague(), bob: colleague(), cy: colleague() };
}

it('no write path bypasses review, even for an administrator', async () => {
  const { config, client } = (await reviewed()).root;
  for (const write of [() => config.put(name, '2'), () => config.delete(name), () => config.release(name, '2')])
    expect(await outcomeText(write())).toBe('REVIEW_NEEDED: prod requires 1 approval: use "quorate config propose"');
  const rejected: string[] = [];
  const bulk = client.bulk({ onRefused: ({ error }) => rejected.push(error.reason) });
  await bulk.publish(name, '2');
  await bulk.end();
  expect(rejected).toEqual(['REVIEW_NEEDED']);
  expect(await config.proposals.propose(change, { until: '+1h' })).toMatchObject({
    state: 'WAITING',
    approvalsNeeded: 1,
  });
});

it.each(['which is the most stable', 'nobody has it', '["outage",1,2]'])(
  'returns the withdrawal reason %s unchanged',
  async (comment) => {
    const { ann, bob } = await reviewed();
    const { id } = await ann.config.proposals.propose(change);
    const { why } = await ann.config.proposals.withdraw(id, { comment });
    expect(why.replace(/^withdrawn by \S+: /, '')).toBe(comment);
    expect(await outcomeText(bob.config.proposals.approve(id))).toBe(
      `PROPOSAL_ENDED: proposal ${id} is closed: it is WITHDRAWN (${why})`,
    );
  },
);

it('only a reviewer rejects, and only before publication', async () => {
  const { root, ann, bob, cy } = await reviewed();
  const { id } = await ann.config.proposals.propose(change);
  expect(await outcomeText(root.userWith('config write prod').config.proposals.reject(id))).toMatch(
    /^PERMISSION_DENIED/,
  );
  const elsewhere = root.userWith('config write prod', 'config approve dev');
  expect(await outcomeText(elsewhere.config.proposals.reject(id))).toMatch(/^PERMISSION_DENIED/);
  const rejected = await bob.config.proposals.reject(id, { author: 'someone else', comment: 'too high' });
  expect(rejected).toMatchObject({
    state: 'WITHDRAWN',
    rejectedBy: bob.name,
    why: `rejected by ${bob.name}: too high`,
  });
  expect(await outcomeText(cy.config.proposals.approve(id))).toMatch(/^PROPOSAL_ENDED/);

  const temporary = await ann.config.proposals.propose(change, { until: '+1h' });
  await bob.config.proposals.approve(temporary.id);
  expect(await outcomeText(cy.config.proposals.reject(temporary.id))).toMatch(/^PROPOSAL_ENDED/);
  expect(await root.config.get(name)).toMatchObject({ version: 2 });
});

it('the last approval publishes, and approvals by authors, tokens and second accounts do not count', async () => {
  const { root, ann, bob, cy } = await reviewed(2);
  const { id } = await ann.config.proposals.propose(change);
  const approveAs = ({ config }: Pick<typeof ann, 'config'>) => outcomeText(config.proposals.approve(id));
  expect(await approveAs(ann)).toContain('is an author');
  expect(await approveAs(root)).toContain('only people approve');
  expect(await approveAs(root.userWith('config write prod', 'config approve dev'))).toMatch(/^PERMISSION_DENIED/);
  expect((await bob.command(`config approve ${id}`)).output).toContain('is waiting for 1 approval');
  const twin = root.userWith('config approve prod');
  await root.client.auth.setPerson(twin.name, bob.name);
  expect(await approveAs(twin)).toContain('has approved');
  expect(await cy.http.call('POST /proposals/{id}/approve', { id: String(id) })).toMatchObject({ state: 'PUBLISHED' });
  const comment = `proposal ${id}, approved by ${bob.name}, ${cy.name}`;
  expect(await root.config.get(name)).toMatchObject({ version: 2, author: ann.name, comment });
  expect(await approveAs(cy)).toMatch(/^PROPOSAL_ENDED/);
});

it('an amendment voids the approvals and keeps the authors', async () => {
  const { ann, bob, cy } = await reviewed(2);
  const first = await ann.config.proposals.propose(change);
  await cy.config.proposals.approve(first.id);
  const { id, approvers } = await bob.config.proposals.propose([{ name, put: '8' }], { replaces: first.id });
  expect(approvers).toEqual([]);
  for (const author of [ann, bob])
    expect(await outcomeText(author.config.proposals.approve(id))).toContain('is an author');
  const page = await cy.http.call('GET /proposals', { all: true, limit: 1 });
  const rest = await cy.http.call('GET /proposals', { all: true, pageToken: page.nextPageToken });
  expect([...page.proposals, ...rest.proposals].map(({ state }) => state)).toEqual(['WAITING', 'WITHDRAWN']);
});

it("a proposal is hidden from unauthorized users and does not outlive its author's permissions", async () => {
  const { root, ann, bob } = await reviewed();
  const { id } = await ann.config.proposals.propose(change);
  const { config, http } = root.userWith('config write prod/other');
  expect((await http.call('GET /proposals', {})).proposals).toEqual([]);
  expect(await outcomeText(config.proposals.get(id))).toMatch(/^PERMISSION_DENIED/);
  expect(await outcomeText(config.proposals.withdraw(id))).toMatch(/^PERMISSION_DENIED/);
  root.users.revoke(ann.name, 'config write prod');
  expect(await outcomeText(bob.config.proposals.approve(id))).toContain('may no longer publish it');
});

it('an override and a rollback within a day need no approval', async () => {
  const { root, ann } = await reviewed();
  expect(await outcomeText(ann.config.proposals.propose(change, { override: 'fire' }))).toMatch(/^PERMISSION_DENIED/);
  await root.command(`config put ${name} 9 --override fire`);
  expect((await ann.config.get(name))?.comment).toContain('without review (fire)');
  expect(await root.audited.summaries()).toContain('root: config override prod/limit fire ok');
  expect(await outcomeText(ann.config.rollback(name, 1))).toBe('ok');
  root.replica.advance(limits.freeRollbackMs + 1);
  expect(await outcomeText(ann.config.rollback(name, 1))).toMatch(/^REVIEW_NEEDED/);
});

it('a rollback cannot make a temporary change permanent', async () => {
  const { ann, bob } = await reviewed();
  const { id } = await ann.config.proposals.propose([...change, { name: 'prod/debug', put: 'on' }], { until: '+1h' });
  await bob.config.proposals.approve(id);
  for (const version of [1, 2])
    expect(await outcomeText(ann.config.rollback(name, version))).toContain(`withdraw ${id}`);
  expect(await ann.config.proposals.withdraw(id)).toMatchObject({ state: 'EXPIRED' });
  expect(await outcomeText(ann.config.rollback(name, 2))).toMatch(/^REVIEW_NEEDED.*limited time/);
  expect(await outcomeText(ann.config.rollback(name, 1))).toBe('ok');
});

it('a second temporary change is rejected, because its expiry would restore the first', async () => {
  const { proposals } = (await startMember()).config;
  const { id } = await proposals.propose(change, { until: '+1h' });
  expect(await outcomeText(proposals.propose(change, { until: '+2h' }))).toContain(`withdraw ${id}`);
  await proposals.withdraw(id);
  expect(await proposals.propose(change, { until: '+2h' })).toMatchObject({ state: 'TEMPORARY' });
});

it('a layer cannot bypass review', async () => {
  const { root, bob } = await reviewed();
  const { config } = root;
  await config.put('base/all', { a: 1 });
  const layered = [{ name: 'prod/app', put: {}, layers: ['base/all'] }];
  expect(await outcomeText(config.proposals.propose(layered))).toContain('base must require as many');
  await config.putNamespace('base', { approvals: 1 });
  const { output } = await root.command('config layers prod/app base/all --propose --json');
  await bob.config.proposals.approve(JSON.parse(output).id);
  expect(await outcomeText(config.putNamespace('base', { approvals: 0 }))).toContain('base must require as many');
});

it('a release of a secret with a schema stays encrypted through proposal, amendment and approval', async () => {
  const { root, ann, bob } = await reviewed();
  await root.config.schemas.put(password, { required: ['word'] });
  const put = { word: 'swordfish' };
  const first = await ann.config.proposals.propose([{ name: password, put, secret: true }], { rollout: {} });
  const second = await ann.config.proposals.propose([{ name: password, put }], { replaces: first.id });
  const { id } = await root.config.proposals.propose([], { replaces: second.id });
  const seenBy = async ({ config }: Pick<typeof ann, 'config'>) =>
    (await config.proposals.get(id, { reveal: true })).changes[0]?.document;
  expect([(await seenBy(bob))?.withheld, (await seenBy(root))?.json()]).toEqual([true, put]);
  expect((await root.command(`config proposal ${id}`)).output).toContain('(secret)');
  expect((await bob.command(`config approve ${id}`)).output).toContain('started release');
  await ann.command(`config promote ${password}`);
  expect((await root.config.get(password))?.json()).toEqual(put);
  const logged = root.replica.submitted.flatMap((command) => (command.kind === 'propose' ? command.changes : []));
  expect(logged.map(({ content }) => content !== 'delete' && looksEncrypted(content.value))).toEqual([
    true,
    true,
    true,
  ]);
});
