/** Members of several versions, and the level by which they go. */
import type { Mutant } from './mutant.js';

export const levelBugs: readonly Mutant[] = [
  {
    name: 'level-raised-without-learners',
    plants: 'The level of the cluster rises although a learner does not know it.',
    why: 'A learner applies the log, too: one of an older version would make another state of it.',
    edits: [
      {
        file: 'src/replica/membership/upgrade.ts',
        find: '    const versions = members.map((id) => this.versionOf(id));\n',
        replace: '    const versions = raft.status().membership.voters.map((id) => this.versionOf(id));\n',
      },
    ],
    seeds: 200,
    expect: ['levels'],
  },
  {
    name: 'level-raised-while-a-member-is-away',
    plants: 'The level of the cluster rises while a member is away.',
    why: 'Nobody knows in what version a member that is away comes back.',
    edits: [
      {
        file: 'src/replica/membership/upgrade.ts',
        find: 'version?.[field] ?? 0',
        replace: 'version?.[field] ?? Number.POSITIVE_INFINITY',
      },
    ],
    seeds: 50,
    expect: ['levels'],
  },
  {
    name: 'level-not-in-the-state-on-disk',
    plants: 'The level is not written to the disk.',
    why: 'A member that starts again, or gets an image, must go on by the level of the others.',
    edits: [
      {
        file: 'src/storage/records.ts',
        find: '    ...(state.level >= since.level && { level: state.level }),\n',
        replace: '',
      },
    ],
    seeds: 50,
  },
  {
    name: 'level-forgotten-when-loaded',
    plants: 'A restarted member goes by the first level, whatever its disk says.',
    why: 'The level is on disk, and the machine that is made of it goes by the first one again.',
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
    plants: 'Limits of the newest level hold before the cluster has reached it.',
    why: 'The mistake that levels are there for: a version does what it can, and not what all can.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: '{ ...this.boundsAt(since.first) }',
        replace: '{ ...this.boundsAt(99) }',
      },
    ],
    seeds: 100,
  },
  {
    name: 'directory-open-to-older-versions',
    plants: 'A data directory keeps its old format number when the level rises.',
    why: 'An older version that is started on the directory once the level is raised would go on by its own rules.',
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
