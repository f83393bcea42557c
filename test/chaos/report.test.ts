import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { seededRandom } from '../../src/base/random.js';
import { processFaults } from './faults/processes.js';
import { plan } from './faults/schedule.js';
import { longestGap } from './gaps.js';
import { coverageLines, findingLines, reportOf } from './report.js';
import { excuses } from './validators/excuses.js';
import { sampleHistory } from './validators/sample.js';

it('an outage lasts from one acknowledgment to the next, or until the next fault', () => {
  expect(longestGap([10, 20, 90, 100], { begin: 25 }, 200)).toBe(65);
  expect(longestGap([10, 20, 90, 300], { begin: 25 }, 200)).toBe(110);
  expect(longestGap([10, 20], { begin: 5 }, 200)).toBe(10);
});

it('a report counts calls by kind and outcome, and faults by kind', () => {
  const lines = reportOf(sampleHistory()).join('\n');
  expect(lines).toMatch(/put +1 ok, 1 unknown NO_QUORUM, 1 refused VERSION_MISMATCH, 1 refused UNREACHABLE/);
  expect(lines).toMatch(/kill +1 /);
  expect(lines).toMatch(/documents +7 changes, 1 of them conflated, 1 of progress, 1 resyncs, by 3 watches/);
  expect(lines).toMatch(/1 added, .*\n +0 removed/);
});

it('the titles of the table of faults are apart, and end where their columns do', () => {
  const lines = reportOf(sampleHistory());
  const at = lines.findIndex((line) => line.includes('recovery median'));
  const ends = (line = '') => [...line.matchAll(/\S(?= {2}|$)/g)].map(({ index }) => index);
  expect(ends(lines[at])).toEqual(ends(lines[at + 1]).slice(1));
});

it('a report names the faults that did not run', () => {
  const outcomes = [{ kind: 'add', victim: 'n4', companion: { kind: 'pause', victim: 'n1' } }];
  expect(coverageLines(['kill', 'pause', 'add', 'remove'], outcomes).slice(0, 2)).toEqual([
    'faults that did not run: kill, remove',
    'faults that ran only during a membership change: pause',
  ]);
  expect(coverageLines(['add'], outcomes)).toEqual(['every kind of fault ran']);
});

it("a report counts a validator's excuses, even if it found no violation", () => {
  const finding = { violations: [], checked: { looks: 5 }, excused: { lostInstances: 2, suspectInstances: 0 } };
  expect(findingLines('services', finding)).toEqual([
    '  services  0 violations; checked 5 looks',
    expect.stringMatching(/^ +excused 2 times that a consumer lost most instances .*#self-preservation\)$/),
    expect.stringMatching(/^ +excused 0 lists /),
  ]);
});

it.each(Object.entries(excuses))('the excuse %s names a section of the manual', (_name, { manual }) => {
  const [page = '', anchor] = manual.split('#');
  const headings = readFileSync(page, 'utf8').match(/(?<=^#+ ).*/gm) ?? [];
  expect(headings.map((text) => text.toLowerCase().replaceAll(',', '').replaceAll(' ', '-'))).toContain(anchor);
});

it('the seed determines the schedule, which includes every fault once before any repeats', () => {
  const kindsOf = (seed: number) => {
    const faults = plan(seededRandom(seed), processFaults);
    return Array.from({ length: 50 }, () => faults.next().value);
  };
  expect(kindsOf(7)).toEqual(kindsOf(7));
  expect(kindsOf(7)).not.toEqual(kindsOf(8));
  expect(
    new Set(
      kindsOf(7)
        .slice(0, processFaults.length)
        .map(({ fault }) => fault.kind),
    ).size,
  ).toBe(processFaults.length);
});
