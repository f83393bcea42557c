import type { Mutant } from './mutant.js';

export const releaseGuardBugs: readonly Mutant[] = [
  {
    name: 'election-forgets-bad-judgement',
    plants: 'The unsure judgement of a new leader ends a row of bad ones.',
    why: 'docs/guides/configuration.md: a new leader goes on where the last one was.',
    edits: [
      {
        file: 'src/core/machine/commands/release-judge.ts',
        find: "badInRow: verdict === 'GOOD' ? 0",
        replace: "badInRow: verdict !== 'BAD' ? 0",
      },
    ],
    seeds: 100,
    expect: ['judgements'],
  },
  {
    name: 'taken-back-at-first-sight',
    plants: 'One bad judgement takes a release back.',
    why: 'docs/guides/configuration.md: health counts twice in a row.',
    edits: [
      {
        file: 'src/core/machine/commands/release-judge.ts',
        find: 'badInRow >= MAX_BAD_RESULTS',
        replace: 'badInRow >= 1',
      },
    ],
    seeds: 100,
    expect: ['judgements'],
  },
  {
    name: 'unsure-time-counts',
    plants: 'Time in which the guard could not tell counts for a step.',
    why: 'docs/guides/configuration.md: good time lies between two good judgements.',
    edits: [
      { file: 'src/core/machine/commands/release-judge.ts', find: 'timed?.verdict === verdict ?', replace: 'timed ?' },
    ],
    seeds: 100,
    expect: ['judgements'],
  },
  {
    name: 'step-inherits-time',
    plants: 'A step begins with the good time of the one before.',
    why: 'docs/guides/configuration.md: each step has its own time.',
    edits: [
      {
        file: 'src/core/machine/commands/release-judge.ts',
        find: 'last?.movedAt === release.movedAt ? last : undefined',
        replace: 'last',
      },
    ],
    seeds: 300,
    expect: ['judgements'],
  },
  {
    name: 'outage-blames-release',
    plants: 'A release is taken back although the others fail, too.',
    why: 'docs/guides/configuration.md: the guard is unsure when a fifth of the rest fails.',
    edits: [{ file: 'src/core/model/canary-analysis.ts', find: '5 * failing >= consumers', replace: 'false' }],
    seeds: 300,
    expect: ['judgements'],
  },
  {
    name: 'image-forgets-releases',
    plants: 'A machine that is loaded knows of no open release.',
    why: 'What is derived from records is derived again from an image.',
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
