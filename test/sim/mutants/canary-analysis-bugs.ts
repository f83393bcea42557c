import type { Mutant } from './mutant.js';

export const canaryAnalysisBugs: readonly Mutant[] = [
  {
    name: 'election-forgets-bad-judgement',
    plants: 'A new leader’s inconclusive analysis result resets the count of bad results.',
    why: 'docs/guides/canary-releases.md: a new leader continues the previous leader’s analysis.',
    edits: [
      {
        file: 'src/core/machine/releases/analysis.ts',
        find: "badInRow: verdict === 'GOOD' ? 0",
        replace: "badInRow: verdict !== 'BAD' ? 0",
      },
    ],
    seeds: 600,
    with: ['releases'],
    expect: ['judgements'],
  },
  {
    name: 'taken-back-at-first-sight',
    plants: 'A single bad analysis result rolls a release back.',
    why: 'docs/guides/canary-releases.md: a rollback needs two bad results in a row.',
    edits: [
      {
        file: 'src/core/machine/releases/analysis.ts',
        find: 'badInRow >= MAX_BAD_RESULTS',
        replace: 'badInRow >= 1',
      },
    ],
    seeds: 100,
    expect: ['judgements'],
  },
  {
    name: 'unsure-time-counts',
    plants: 'Time during which the analysis was inconclusive counts toward a step.',
    why: 'docs/guides/canary-releases.md: only time between two good results counts.',
    edits: [
      { file: 'src/core/machine/releases/analysis.ts', find: 'timed?.verdict === verdict ?', replace: 'timed ?' },
    ],
    seeds: 100,
    expect: ['judgements'],
  },
  {
    name: 'step-inherits-time',
    plants: 'A step starts with the healthy time of the previous step.',
    why: 'docs/guides/canary-releases.md: each step has its own duration.',
    edits: [
      {
        file: 'src/core/machine/releases/analysis.ts',
        find: 'last?.movedAt === release.movedAt ? last : undefined',
        replace: 'last',
      },
    ],
    seeds: 300,
    with: ['releases'],
    expect: ['judgements'],
  },
  {
    name: 'outage-blames-release',
    plants: 'A release is rolled back although consumers of the stable version are failing too.',
    why: 'docs/guides/canary-releases.md: the analysis is inconclusive if a fifth of the other consumers fail.',
    edits: [{ file: 'src/core/model/releases/legacy-analysis.ts', find: '5 * failing >= consumers', replace: 'false' }],
    seeds: 300,
    with: ['releases'],
    expect: ['judgements'],
  },
  {
    name: 'image-forgets-releases',
    plants: 'Open releases are not restored when the state machine is loaded.',
    why: 'State derived from records must be rebuilt from a snapshot.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: '        this.parts.releases.load(record.version);\n',
        replace: '',
      },
    ],
    seeds: 100,
  },
];
