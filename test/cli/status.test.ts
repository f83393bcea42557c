import { describe, expect, it } from 'vitest';
import { findConditions } from '../../src/base/conditions/table.js';
import { MIN_LEVEL } from '../../src/base/levels.js';
import { conditionLines, memberJson, statusTable } from '../../src/cli/commands/status.js';
import { alarmsOf, clusterFacts } from '../../src/cli/conditions/cluster-facts.js';
import type { MemberStatus } from '../../src/client/index.js';
import { leaderOf, type MemberView } from '../../src/terminal/connect/member-views.js';

function member(name: string, leader: string, term = 3): MemberView {
  const status: MemberStatus = {
    clusterId: 9,
    memberId: 7,
    term,
    revision: 12,
    name,
    role: name === leader ? 'LEADER' : 'FOLLOWER',
    leaderId: leader === '' ? 0 : 5,
    leaderName: leader,
    lastIndex: 41,
    commitIndex: 40,
    appliedIndex: 40,
    firstIndex: 1,
    compactedRevision: 0,
    leaderContactAgeMs: 0,
    keys: 4,
    leases: 0,
    watchers: 0,
    memoryBytes: 100 * 1024 * 1024,
    diskBytes: 2_048,
    serverVersion: '0.1.0',
    startedAtMs: 0,
    stateHash: '',
    stateHashIndex: 0,
    clusterClockMs: 0,
    recovering: false,
    alarms: [],
    level: 2,
    knownLevel: 2,
    dataBytes: 1_000,
    quotaBytes: 0,
    wallClockMs: 0,
    syncMeanMs: 0,
    openFilesLimit: 0,
    diskFreeBytes: 0,
    diskReserveBytes: 0,
    exposedZnodes: 0,
    drill: false,
    unprotected: false,
    safeguards: null,
    recentSyncMs: 0,
    cpu: null,
    memoryLimitBytes: 0,
    memory: null,
    certificateEndMs: 0,
    caEndMs: 0,
    xdsAddress: '',
    xdsAdvertised: '',
    quotaMember: '',
  };
  return { address: `127.0.0.1:${name.slice(1)}`, name, status };
}
const unstarted: MemberView = { address: '', name: undefined, status: undefined };
const down = (name: string): MemberView => ({ address: '127.0.0.1:9', name, status: undefined });

const linesOf = (members: readonly MemberView[]) =>
  conditionLines({ conditions: findConditions({ cluster: clusterFacts(members) }, 0) }).map(({ text }) => text);

it('notes quota usage from 80% until an alarm is raised', () => {
  const filled = (dataBytes: number, alarms: MemberStatus['alarms'] = []): MemberView => {
    const view = member('n1', 'n1');
    const space = { dataBytes, alarms, quotaBytes: 100 * 1024 * 1024, quotaMember: 'n2' };
    return { ...view, status: view.status && { ...view.status, ...space } };
  };
  const notes = [70, 85, 120].map((share) => linesOf([filled(share * 1024 * 1024), member('n3', 'n1')]));
  expect(notes).toEqual([
    [],
    [expect.stringContaining('warning: data size is at 85% of the memory quota of n2 (100 MiB)')],
    [expect.stringContaining('large records bring the data size to 120% of the memory quota of n2')],
  ]);
  const alarm = { kind: 'nospace', member: 'n2', memberId: 2, sinceMs: 0, message: 'full' };
  expect(linesOf([filled(100 * 1024 * 1024, [alarm])])).toEqual(['alarm: full']);
});

describe('the leader of a cluster', () => {
  it('is the member that a majority reports', () => {
    expect(leaderOf([member('n1', 'n2'), member('n2', 'n2'), down('n3')])).toBe('n2');
  });

  it('is unknown without a majority of all members', () => {
    expect(leaderOf([member('n2', 'n2'), down('n1'), down('n3')])).toBeUndefined();
    expect(leaderOf([member('n1', ''), member('n2', ''), member('n3', '')])).toBeUndefined();
    expect(leaderOf([])).toBeUndefined();
  });

  it('is found despite members that were added but never started', () => {
    expect(leaderOf([member('n1', 'n1'), unstarted, unstarted])).toBe('n1');
  });

  it('is not a stale leader from an older term', () => {
    expect(leaderOf([member('n1', 'n1', 3), member('n2', 'n2', 4), member('n3', 'n2', 4)])).toBe('n2');
  });

  it('is unknown while the majority is split across terms', () => {
    expect(leaderOf([member('n1', 'n1', 3), member('n2', 'n1', 5), down('n3')])).toBeUndefined();
  });
});

describe('the status table', () => {
  it('has a row for every member, including unreachable ones', () => {
    expect(statusTable([member('n1', 'n1'), down('n2')], false).split('\n')).toEqual([
      'NAME  ROLE         TERM  APPLIED  REVISION  KEYS  LEASES  WATCHERS  MEMORY   DISK     LEVEL  CLIENT',
      'n1    leader          3       40        12     4       0         0  100 MiB  2.0 KiB      2  127.0.0.1:1',
      'n2    unreachable     -        -         -     -       -         -  -        -            -  127.0.0.1:9',
    ]);
  });

  it('distinguishes an unreachable member from one that was never started', () => {
    const rows = statusTable([down('n2'), unstarted], false)
      .split('\n')
      .slice(1);
    expect(rows.map((row) => row.split(/ {2,}/).slice(0, 2))).toEqual([
      ['n2', 'unreachable'],
      ['-', 'not started'],
    ]);
  });

  it('adds state hashes on request', () => {
    expect(statusTable([down('n2')], true)).toMatch(/HASH +AT INDEX\n/);
  });
});

describe('alarms', () => {
  const told = (view: MemberView, ...names: string[]): MemberView => {
    const alarms = names.map((name, i) => ({
      ...{ kind: 'corrupt', memberId: i, member: name, sinceMs: 0 },
      message: `see to ${names.join(' and ')}`,
    }));
    return { ...view, status: view.status && { ...view.status, alarms } };
  };

  it('come from the leader, with one line per distinct message', () => {
    const members = [told(member('n2', 'n1'), 'n5'), told(member('n1', 'n1'), 'n2', 'n3')];
    const alarms = alarmsOf(members);
    expect(alarms.map((alarm) => alarm.member)).toEqual(['n2', 'n3']);
    expect(alarms[0]).toEqual({
      kind: 'corrupt',
      member: 'n2',
      sinceMs: 0,
      message: 'see to n2 and n3',
    });
    expect(linesOf(members)).toEqual(['alarm: see to n2 and n3']);
  });

  it('come from any member while there is no leader', () => {
    const alarms = alarmsOf([told(member('n2', ''), 'n5'), told(member('n1', ''), 'n5'), down('n3')]);
    expect(alarms.map((alarm) => alarm.member)).toEqual(['n5']);
  });
});

describe('the feature level note', () => {
  const knowing = (name: string, knownLevel: number): MemberView => {
    const { status, ...view } = member(name, 'n1');
    return { ...view, status: status && { ...status, level: MIN_LEVEL, knownLevel } };
  };

  it('says that a member serves nothing below the minimum level', () => {
    const note = `A member of this version serves no requests below level ${MIN_LEVEL}`;
    const remedyAt = (level: number, ...others: MemberView[]) => {
      const cluster = { ...clusterFacts([knowing('n1', MIN_LEVEL + 1), ...others]), level };
      return findConditions({ cluster }, 0).find(({ kind }) => kind === 'upgrade')?.remedy;
    };
    expect(remedyAt(MIN_LEVEL - 1)).toBe(`run "quorate cluster upgrade". ${note}`);
    expect(remedyAt(MIN_LEVEL - 1, knowing('n2', MIN_LEVEL))).toBe(remedyAt(MIN_LEVEL - 1));
    expect(remedyAt(MIN_LEVEL)).toMatch(/Until then you can downgrade$/);
  });

  it('appears while members support a higher level than the cluster uses', () => {
    expect(linesOf([member('n1', 'n1'), member('n2', 'n1'), down('n3')])).toEqual([]);
    const [old, next] = [MIN_LEVEL, MIN_LEVEL + 1];
    expect(linesOf([knowing('n1', old), knowing('n2', old)])).toEqual([]);
    expect(linesOf([knowing('n1', next), knowing('n2', old), down('n3')])).toEqual([
      expect.stringContaining(`at feature level ${old}, and n1 supports level ${next}; upgrade the other members`),
    ]);
    expect(linesOf([knowing('n1', next), knowing('n2', next)])).toEqual([
      expect.stringContaining(`n1 and n2 support level ${next}; run "quorate cluster upgrade"`),
    ]);
  });
});

describe('the status JSON', () => {
  it('has stable field names', () => {
    expect(Object.keys(memberJson(member('n1', 'n1')))).toEqual([
      'name',
      'clientAddress',
      'reachable',
      'memberId',
      'clusterId',
      'role',
      'leader',
      'term',
      'revision',
      'compactedRevision',
      'firstIndex',
      'lastIndex',
      'commitIndex',
      'appliedIndex',
      'leaderContactAgeMs',
      'keys',
      'leases',
      'watchers',
      'memoryBytes',
      'diskBytes',
      'diskFreeBytes',
      'dataBytes',
      'quotaBytes',
      'recovering',
      'version',
      'level',
      'knownLevel',
    ]);
    expect(memberJson(down('n3'))).toEqual({ name: 'n3', clientAddress: '127.0.0.1:9', reachable: false });
  });
});
