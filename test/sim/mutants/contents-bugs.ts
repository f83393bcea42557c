/** Comparing what members hold: false alarms, and who is believed. */
import type { Mutant } from './mutant.js';

export const contentsBugs: readonly Mutant[] = [
  {
    name: 'answer-to-an-earlier-question-compared',
    plants: 'Contents are compared with answers to earlier questions, too.',
    why: 'What a member held after one entry says nothing of what it holds after another: messages come late, and again.',
    edits: [
      {
        file: 'src/replica/integrity/consistency-check.ts',
        find: 'if (!round || round.token !== token || round.term !== term || term !== this.raft().term) return;',
        replace: 'if (!round) return;',
      },
    ],
    seeds: 500,
    expect: ['alarms'],
  },
  {
    name: 'disks-compared-as-of-different-entries',
    plants: 'Members compare their disks as of different log entries.',
    why: 'A disk that has gone on holds something else, rightly. Guarded by the index of the store and by that of the image; here by neither.',
    edits: [
      {
        file: 'src/replica/integrity/consistency-check.ts',
        find: 'if (!slice || index !== store.chainIndex) this.sendState',
        replace: 'if (!slice) this.sendState',
      },
      {
        file: 'src/replica/integrity/consistency-check.ts',
        find: 'if (snapshot.start.index !== index) return undefined;',
        replace: '',
      },
      {
        file: 'src/replica/integrity/consistency-check.ts',
        find: 'this.persister.endAt = query.slice && query.index;',
        replace: '',
      },
    ],
    seeds: 100,
    expect: ['alarms'],
  },
  {
    name: 'majority-of-those-who-answered-is-believed',
    plants: 'Without a majority of all voters the largest group of those who answered is believed.',
    why: 'Members that are down may side with either: two of five would have the third throw its data away.',
    edits: [
      {
        file: 'src/replica/integrity/differences.ts',
        find: 'if (quorum) return quorum;',
        replace: 'if (quorum ?? groups[0]) return quorum ?? groups[0];',
      },
    ],
    seeds: 0,
    unit: { test: 'test/replica/integrity/differences.test.ts', because: 'members of the simulator hold the same' },
  },
];
