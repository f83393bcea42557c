/** Mutants of the consistency check: false alarms, and trusting the wrong members. */
import type { Mutant } from './mutant.js';

export const consistencyBugs: readonly Mutant[] = [
  {
    name: 'answer-to-an-earlier-question-compared',
    plants: 'The consistency check accepts responses from earlier rounds.',
    why: 'Messages can be delayed or duplicated, and the state at one entry cannot be compared with the state at another.',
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
    why: 'Disks at different indexes legitimately differ. Both the caller and the store check the index, so both checks are removed.',
    edits: [
      {
        file: 'src/replica/integrity/consistency-check.ts',
        find: 'if (!slice || index !== store.chainIndex) this.sendState',
        replace: 'if (!slice) this.sendState',
      },
      {
        file: 'src/storage/record-store.ts',
        find: 'if (this.chainIndex !== at || this.storedMeta().appliedIndex !== at) {',
        replace: 'if (at < 0) {',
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
    plants: 'Without a majority of all voters, the largest group of respondents is trusted.',
    why: 'Unreachable members might agree with either side, so two of five could make a third discard its data.',
    edits: [
      {
        file: 'src/replica/integrity/differences.ts',
        find: 'if (quorum) return quorum;',
        replace: 'if (quorum ?? groups[0]) return quorum ?? groups[0];',
      },
    ],
    seeds: 0,
    unit: { test: 'test/replica/integrity/differences.test.ts', because: 'simulated members never diverge' },
  },
];
