import { beforeEach, describe, expect, it, vi } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import type { ConfigClient, ProposeOptions } from '../../../src/client/index.js';
import { checkProposedDeletions } from '../../../src/server/config/in-use.js';
import { ProposalSchedule } from '../../../src/server/config/proposal-schedule.js';
import { save } from '../../cli/workplace.js';
import { configMember, outcomeText } from './config-member.js';

const { api, client, overtakenBy, quorate } = configMember();
const name = 'prod/limit';
const hourMs = 3_600_000;
let config: ConfigClient;

beforeEach(async () => {
  config = client().config;
  await config.put(name, '1');
});

const json = async (document = name) => (await config.get(document))?.json();
const propose = (options: ProposeOptions, put = '9') => config.proposals.propose([{ name, put }], options);

/** Runs the scheduler with the responding members' clocks this many hours ahead. The leader's offset comes first. */
function runWithClockOffsets(...hours: number[]): Promise<void> {
  const { replica } = api();
  const clocks = new Map(hours.map((ahead, i) => [replica.members[i]?.name ?? '', Date.now() + ahead * hourMs]));
  return new ProposalSchedule({
    replica,
    audit: { note: vi.fn() },
    log: silentLog,
    queryClocks: async () => clocks,
  }).round();
}

describe('a scheduled change', () => {
  it('is published once, when a majority of clocks reach its time', async () => {
    const { replica } = api();
    Object.assign(replica, { members: ['a', 'b', 'c'].map((each) => ({ ...replica.members[0], name: each })) });
    const { id } = await propose({ at: '+1h', comment: 'sale' });
    for (const hours of [[2, 0, 0], [2, 0], [2]]) await runWithClockOffsets(...hours);
    expect(await json()).toBe(1);
    await Promise.all([runWithClockOffsets(0, 2, 2), runWithClockOffsets(0, 2, 2)]);
    expect(await config.get(name)).toMatchObject({ version: 2, comment: `proposal ${id}: sale` });
  });

  it('is not held up by deletions that wait for their document to be unused', async () => {
    const { replica } = api();
    for (let i = 0; i < 100; i++) await config.proposals.propose([{ name, delete: true }], { at: '+1h' });
    await config.proposals.propose([{ name: 'prod/other', put: '9' }], { at: '+90m' });
    await config.policies.put('prod/*', { protectInUse: true });
    await config.view({ namespace: 'prod', keys: ['limit'] }).ready();
    const schedule = new ProposalSchedule({
      replica,
      audit: { note: vi.fn() },
      log: silentLog,
      queryClocks: async () => new Map(replica.members.map((each) => [each.name, Date.now() + 2 * hourMs])),
      checkDue: (proposal) => checkProposedDeletions({ machine: replica.machine, replica }, proposal),
    });
    await schedule.round();
    await schedule.round();
    expect([await json(), await json('prod/other')]).toEqual([1, 9]);
  });

  it('does not overwrite a newer version, and can be renewed', async () => {
    const { id } = await propose({ at: '+1h' });
    await config.put(name, '2');
    await runWithClockOffsets(2);
    const reason = 'prod/limit is now at version 2, but the proposal is based on version 1';
    expect(await config.proposals.get(id)).toMatchObject({ state: 'OUTDATED', why: reason });
    expect((await quorate(`config propose --renew ${id}`)).output).toMatch(
      /-2\n.*\+9\n.*is waiting for its scheduled time/s,
    );
    await runWithClockOffsets(2);
    expect(await json()).toBe(9);
  });

  it('can start a release, and does not interfere with a running one', async () => {
    await propose({ at: '+1h', rollout: { steps: [{ count: 1 }] } });
    const later = await propose({ at: '+2h' }, '8');
    await runWithClockOffsets(3);
    const [release] = api().replica.machine.releases.open();
    expect([await json(), (await config.proposals.get(later.id)).why]).toEqual([
      1,
      `prod/limit is in release ${release?.id}`,
    ]);
    await quorate(`config promote ${name}`);
    expect(await json()).toBe(9);
  });

  it('is validated against a schema that is added later or concurrently', async () => {
    overtakenBy(() => propose({ at: '+1h' }));
    expect(await outcomeText(config.schemas.put(name, { maximum: 5 }))).toMatch(
      /prod\/limit in proposal \d+: 9 is greater than 5/,
    );
    await config.schemas.put(name, { maximum: 9 });
    expect(await outcomeText(propose({ at: '+1h' }, '10'))).toMatch(/^SCHEMA_MISMATCH/);
    await runWithClockOffsets(2);
    expect(await json()).toBe(9);
  });

  it('can come from push, edit or delete', async () => {
    for (const file of ['new/a', 'new/b']) save(file, '5');
    expect((await quorate('config push new dev --at +1h')).output).toContain('dev/a and 1 more');
    const edited = await quorate('config edit dev/c --at +1h', { environment: { EDITOR: 'cp new/a' } });
    expect(edited.output).toContain('is waiting for its scheduled time');
    await quorate(`config delete ${name} --at +1h`);
    expect([await json('dev/b'), await json()]).toEqual([undefined, 1]);
    await runWithClockOffsets(2);
    expect([await json('dev/b'), await json()]).toEqual([5, undefined]);
  });

  it.each([
    [{ at: '2020-01-01T00:00Z' }, 'is in the past'],
    [{ at: '+9000h' }, 'more than a year in the future'],
    [{ at: '+2h', until: '+1h' }, 'must be after the publish time'],
    [{ until: '+1h', rollout: {} }, 'cannot be combined with a rollout'],
    [{ approvals: 11 }, '1 to 10'],
    [{}, 'reviews require authentication'],
  ])('is rejected with %j', async (options, sentence) => {
    expect(await outcomeText(propose(options))).toContain(sentence);
  });
});

describe('a temporary change', () => {
  it('is undone together with its dependents, and new documents are deleted', async () => {
    await config.publish([
      { name: 'base/all', put: { a: 1 } },
      { name: 'prod/app', put: { b: 1 }, layers: ['base/all'] },
    ]);
    const changes = ['base/all', 'base/new'].map((each) => ({ name: each, put: { a: 2 } }));
    await config.proposals.propose(changes, { at: '+1h', until: '+3h' });
    await runWithClockOffsets(2);
    expect(await json('prod/app')).toEqual({ a: 2, b: 1 });
    expect(await outcomeText(config.schemas.put('prod/app', { properties: { a: { const: 2 } } }))).toContain(
      'prod/app in proposal',
    );
    await runWithClockOffsets(4);
    expect([await json('prod/app'), await json('base/new')]).toEqual([{ a: 1, b: 1 }, undefined]);
    expect((await config.get('prod/app'))?.layers).toMatchObject([{ version: 3 }]);
  });

  it('ends early when withdrawn, and does not overwrite a newer version', async () => {
    expect(await config.proposals.withdraw((await propose({ until: '+1h' })).id)).toMatchObject({ state: 'EXPIRED' });
    expect(await json()).toBe(1);
    expect((await quorate(`config put ${name} 7 --until +1h`)).output).toContain('is published as version 4');
    await config.put(name, '2');
    await runWithClockOffsets(2);
    expect(await json()).toBe(2);
  });

  it('is never published if its time window passes during an outage', async () => {
    const { id } = await propose({ at: '+1h', until: '+2h' });
    await runWithClockOffsets(3);
    expect([(await config.proposals.get(id)).state, (await config.get(name))?.version]).toEqual(['OUTDATED', 1]);
  });
});
