import type { Mutant } from './mutant.js';

export const proposalBugs: readonly Mutant[] = [
  {
    name: 'dependent-edit-cancels-undo',
    plants: 'An edit of a dependent makes the temporary change of its layer permanent.',
    why: 'Version 0.2.0 did this.',
    edits: [
      {
        file: 'src/core/machine/config/proposal-table.ts',
        find: '      if (change.derived && this.remergesLayers) continue;\n',
        replace: '',
      },
    ],
    seeds: 100,
    expect: ['proposals'],
  },
  {
    name: 'one-clock-publishes',
    plants: 'The fastest clock decides when a proposal is due.',
    why: 'docs/guides/review.md: a proposal is due when the wall clocks of a majority of voters say so.',
    edits: [{ file: 'src/server/config/majority-time.ts', find: '[Math.floor(voters.length / 2)]', replace: '[0]' }],
    seeds: 100,
    expect: ['proposals'],
  },
  {
    name: 'proposal-overwrites-edit',
    plants: 'A proposal is published or undone over a newer edit of its document.',
    why: 'docs/reference/guarantees.md: a proposal is never published over a newer version.',
    edits: [
      {
        file: 'src/core/machine/config/proposal-table.ts',
        find: 'if (!this.isUnedited(change, expected, actual))',
        replace: 'if (actual < expected)',
      },
    ],
    seeds: 100,
    expect: ['proposals'],
  },
];
