/** Mutants of mixed-version clusters and the feature level. */
import type { Mutant } from './mutant.js';

export const levelBugs: readonly Mutant[] = [
  {
    name: 'level-raised-without-learners',
    plants: 'The feature level is raised although a learner does not support it.',
    why: 'Learners apply the log too, so a learner on an older version would diverge.',
    edits: [
      {
        file: 'src/replica/membership/upgrade.ts',
        find: '    const versions = members.map((id) => this.versionOf(id));\n',
        replace: '    const versions = raft.status().membership.voters.map((id) => this.versionOf(id));\n',
      },
    ],
    // About one seed in 300 has a learner that is the last to be upgraded.
    seeds: 1_500,
    with: ['membership', 'versions'],
    expect: ['levels'],
  },
  {
    name: 'level-raised-while-a-member-is-away',
    plants: 'The feature level is raised while a member is unreachable.',
    why: 'An unreachable member may come back with any version.',
    edits: [
      {
        file: 'src/replica/membership/upgrade.ts',
        find: 'version?.[field] ?? 0',
        replace: 'version?.[field] ?? Number.POSITIVE_INFINITY',
      },
    ],
    seeds: 50,
    with: ['versions'],
    expect: ['levels'],
  },
  {
    name: 'served-below-the-minimum-level',
    plants: 'A new cluster accepts writes at the first feature level until all of its members have connected.',
    why: 'Only the state machine knows the rules of the levels below the minimum.',
    edits: [
      {
        file: 'src/replica/membership/upgrade.ts',
        find: 'Math.max(this.minLevel, lowest(',
        replace: 'Math.max(lowest(',
      },
      { file: 'src/replica/writes/write-path.ts', find: '    if (!levelGate.isOpen) return;\n', replace: '' },
    ],
    seeds: 100,
    expect: ['levels'],
  },
  {
    name: 'level-not-in-the-state-on-disk',
    plants: 'The feature level is not written to disk.',
    why: 'After a restart or a snapshot, a member must run at the same feature level as the others.',
    edits: [
      {
        file: 'src/storage/records.ts',
        find: '    ...(state.level >= replaySince.level && { level: state.level }),\n',
        replace: '',
      },
    ],
    seeds: 50,
  },
  {
    name: 'level-forgotten-when-loaded',
    plants: 'A restarted member runs at the first feature level, regardless of what its disk says.',
    why: 'The level is stored, but not restored when the state machine is loaded.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: '    if (meta !== undefined) this.raiseLevel(meta.level);\n',
        replace: '',
      },
    ],
    seeds: 50,
  },
  {
    name: 'new-rule-before-its-level',
    plants: 'The limits of the newest feature level apply before the cluster has reached it.',
    why: 'Feature levels exist to prevent this: a member must only use behavior that all members support.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: 'this.boundsAt(level)',
        replace: 'this.boundsAt(99)',
      },
    ],
    seeds: 100,
    with: ['versions'],
  },
  {
    name: 'directory-open-to-older-versions',
    plants: 'A data directory keeps its old format number when the feature level is raised.',
    why: 'An older version could then open the directory and apply the log by its old rules.',
    edits: [
      {
        file: 'src/storage/record-store.ts',
        find: '    if (level <= owner.format) return owner;\n',
        replace: '    if (level >= owner.format) return owner;\n',
      },
    ],
    seeds: 200,
  },
];
