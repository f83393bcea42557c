/** The console's wording for states that are hard to produce in a browser test. */

import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { alarms as alarmConditions } from '../../src/base/conditions/cluster.js';
import { shellWord } from '../../src/base/text/shell-word.js';
import {
  catchUpText,
  clusterHeading,
  faultToleranceText,
  quorumText,
  slowDiskText,
} from '../../src/console/members/status-text.js';
import { successorOf } from '../../src/console/members/successor.js';
import { incidentOf, isRemoved } from '../../src/console/services/incident.js';
import { attentionOf, callersText, serviceText, ticksOf, troubleText } from '../../src/console/services/states.js';
import { ago } from '../../src/console/text/times.js';
import type { Cluster, Member } from '../../src/wire/http/cluster.js';

function member(id: number, state: Member['state'] = 'upToDate'): Member {
  const addresses = { clientAddress: `127.0.0.1:710${id}`, peerAddress: `127.0.0.1:720${id}` };
  return { id, name: `n${id}`, ...addresses, learner: false, state, behind: 18_204, connection: 'open' };
}

function clusterOf(states: readonly Member['state'][]): Cluster {
  const majority = Math.floor(states.length / 2) + 1;
  const spare = states.filter((state) => state !== 'silent').length - majority;
  const members = states.map((state, at) => member(at + 1, state));
  return {
    name: 'shop',
    servedBy: 'n1',
    atMs: 0,
    revision: 1,
    compactedRevision: 0,
    level: 2,
    alarms: [],
    members,
    voters: states.length,
    majority,
    hasQuorum: spare >= 0,
    canLose: Math.max(0, spare),
  };
}

it.each([
  [['upToDate'], /^n1 is the only member.*If it fails, writes will fail/],
  [['upToDate', 'upToDate'], /a quorum is 2. If one member fails/],
  [['upToDate', 'upToDate', 'behind'], /^n3 is 18,204 entries behind.*can tolerate one failure\.$/],
  [['upToDate', 'unknown', 'unknown'], /^All members are connected/],
  [['upToDate', 'behind', 'upToDate', 'upToDate', 'silent'], /^n5 is unreachable.*tolerate one more failure/],
  [['upToDate', 'silent'], /^No quorum.*: n2 must come back/],
  [['upToDate', 'silent', 'silent', 'silent', 'silent'], /2 of n2, n3, n4 and n5 must come back/],
] as const)('describes the fault tolerance of members that are %j', (states, expected) => {
  expect([clusterHeading, quorumText, faultToleranceText].map((text) => text(clusterOf(states))).join(' ')).toMatch(
    expected,
  );
});

it('gives no time estimate for a lag that is not shrinking', () => {
  expect(catchUpText(member(3, 'behind'), 450)).toContain('about 41 s remaining');
  expect(catchUpText(member(3, 'behind'), -20)).toContain('not catching up');
  expect(catchUpText(member(3, 'behind'), undefined)).toBe('');
});

it('groups alarms that have the same message', () => {
  const alarms = ['n1', 'n2'].map((name) => ({ kind: 'nospace', member: name, sinceMs: 1, message: 'full' }));
  expect(alarmConditions({ alarms })).toMatchObject([{ title: 'Alarm “nospace” on n1 and n2' }]);
});

it('suggests a replacement member with an unused name and addresses', () => {
  const members = [1, 2, 3].map((id) => member(id));
  expect(successorOf(member(2), members, '127.0.0.1')).toEqual({
    name: 'n4',
    client: '127.0.0.1:7104',
    peer: '127.0.0.1:7204',
  });
  expect(successorOf(member(1), members, 'fd00::4').client).toBe('[fd00::4]:7101');
});

it('draws at most 60 ticks and never rounds unhealthy instances away', () => {
  expect(Object.fromEntries(ticksOf({ instances: 12, states: { usable: 9, failing: 3 } }))).toEqual({
    failing: 3,
    usable: 9,
  });
  const states = { usable: 9998, failing: 1, draining: 1 };
  expect(Object.fromEntries(ticksOf({ instances: 10_000, states }))).toEqual({ failing: 1, draining: 1, usable: 58 });
});

it('shows a relative time for up to a day, and then the date', () => {
  const now = new Date(2026, 0, 2, 12).getTime();
  const said = [-1, 4, 23 * 60, 24 * 60, 48 * 60].map((minutes) => ago(now - minutes * 60_000, now));
  expect(said).toEqual(['just now', '4 min ago', '23 h ago', '1 Jan', '31 Dec 2025']);
});

it('quotes command arguments so that a shell passes them unchanged', () => {
  const words = [
    'prod/web',
    "it's",
    '$(echo a)',
    '`echo b`',
    'a b;c',
    '*',
    '~',
    '',
    '[::1]:80',
    '/ready?a=1&b',
    'a\nb',
  ];
  const printed = execFileSync('sh', ['-c', `printf '%s|' ${words.map(shellWord).join(' ')}`], { encoding: 'utf8' });
  expect(printed).toBe(`${words.join('|')}|`);
});

it.each([
  [{ suspect: 4 }, 4, 'Consumers still use the 4 that are suspect.'],
  [
    { usable: 2, suspect: 1, draining: 1 },
    3,
    'Consumers still use the one that is suspect, and the 2 that are usable.',
  ],
  [{ usable: 2, failing: 1, draining: 1 }, 2, 'Consumers use the 2 that are usable.'],
  [{ usable: 3, failing: 1 }, 1, 'Consumers send their requests to 1 instance.'],
])('agrees with the usable count about whom consumers call in %j', (states, called, text) => {
  const name = { namespace: 'prod', service: 'web', revision: 1, versions: [], zones: [] };
  const service = { ...name, instances: 4, called, states, failOpen: false };
  expect(callersText(service)).toBe(text);
  if ('suspect' in states) expect(serviceText(service, [])).toContain(text);
});

const web = { namespace: 'prod', service: 'web', revision: 1, failOpen: false, versions: [], zones: [] };

it('counts suspect instances as usable, as the CLI does', () => {
  const service = { ...web, instances: 4, called: 3, states: { usable: 1, suspect: 2, draining: 1 } };
  expect(serviceText(service, [])).toMatch(/^3 of 4 instances are usable\. 2 are suspect\./);
});

it.each([
  [{ failing: 3 }, 3, 'is down', /^No instance is usable.*try all 3 as a last resort/],
  [{ suspect: 3 }, 3, 'may be down', /^No instance is known to be usable/],
  [{ outOfService: 3 }, 0, 'is down', /^No instance is usable.*no instance to call/],
  [{ usable: 1, failing: 2 }, 3, 'is degraded', /^1 of 3 instances is usable/],
  [{ usable: 3 }, 3, undefined, /^All 3/],
])('agrees with the timeline about an outage in %j', (states, called, verdict, text) => {
  const service = { ...web, instances: 3, called, states, failOpen: 'failing' in states };
  const reported = { ...web, sinceMs: 1, usableBefore: 3, usable: 0, instances: 3, candidates: [] };
  expect(incidentOf(service, reported)?.verdict).toBe(verdict);
  expect(serviceText(service, [])).toMatch(text);
});

it('calls attention to a failover, even if all listed instances are usable', () => {
  const service = {
    ...web,
    instances: 2,
    called: 2,
    states: { usable: 2 },
    remote: 2,
    regions: ['eu'],
    failover: true,
  };
  expect(attentionOf(service)).toBe('warn');
  expect(troubleText(service)).toBe('no local instance is healthy, so it has failed over to region eu');
  expect(serviceText(service, [])).toMatch(/^No local instance is healthy\. 2 instances are from region eu\./);
});

it('calls a service that was shut down in order removed, unless consumers remain', () => {
  const gone = { ...web, instances: 0, called: 0, states: {}, failOpen: false, subscribers: 0 };
  const reported = { ...web, sinceMs: 1, usableBefore: 3, usable: 0, instances: 0, removed: true, candidates: [] };
  expect([incidentOf(gone, reported), isRemoved(gone, reported)]).toEqual([undefined, true]);
  const missed = { ...gone, subscribers: 1 };
  expect([incidentOf(missed, reported)?.verdict, isRemoved(missed, reported)]).toEqual(['is down', false]);
  expect(incidentOf(gone, { ...reported, removed: false })?.verdict).toBe('is down');
});

it('names a stalled disk, and does not count on its member', () => {
  const stalled = (id: number) => ({ ...member(id, 'behind'), report: { diskStalled: true } as Member['report'] });
  const one = { ...clusterOf(['upToDate', 'upToDate', 'silent']), members: [member(1), member(2), stalled(3)] };
  expect([clusterHeading(one), quorumText(one), faultToleranceText(one)]).toEqual([
    'n3 has a stalled disk',
    'The cluster is available: n1 and n2 form a quorum.',
    'If one more member fails, writes will fail.',
  ]);
  const two = { ...one, hasQuorum: false, members: [member(1), stalled(2), stalled(3)] };
  expect(quorumText(two)).toBe('n2 and n3 cannot write to disk, which leaves 1 of 3 voters, and a quorum is 2.');
});

it("does not take a starved member's late syncs for a slow disk", () => {
  const withReport = (id: number, report: Partial<Member['report']>) => ({
    ...member(id),
    report: report as Member['report'],
  });
  const textOf = (report: Partial<Member['report']>) => {
    const late = withReport(1, { syncMs: 262, ...report });
    return slowDiskText(late, { ...clusterOf(['upToDate']), members: [late, withReport(2, { syncMs: 2 })] });
  };
  expect(textOf({})).toContain('Its disk takes');
  expect(textOf({ cpuStarved: true, recentSyncMs: 1 })).toBe('');
  expect(textOf({ cpuStarved: true, recentSyncMs: 200 })).toContain('Its disk takes');
});
