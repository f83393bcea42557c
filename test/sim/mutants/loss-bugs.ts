/** Mutants in which a member that has lost data participates normally (src/core/raft/recovery.ts). */
import type { Mutant } from './mutant.js';

export const lossBugs: readonly Mutant[] = [
  {
    name: 'vote-after-loss',
    plants: 'A member that has lost data votes before it has recovered.',
    why: 'Raft figure 2: votes must survive a restart. A lost vote could be cast twice.',
    edits: [
      {
        file: 'src/core/raft/voting.ts',
        find: '    canVoteFor(raft, message.from) &&\n    !raft.recovering &&\n',
        replace: '    canVoteFor(raft, message.from) &&\n',
      },
      { file: 'src/core/raft/voting.ts', find: '    open &&\n    !raft.recovering &&\n', replace: '    open &&\n' },
    ],
    seeds: 200,
  },
  {
    name: 'acknowledgement-after-loss-counts',
    plants: 'A member that has lost data acknowledges entries that are not committed yet.',
    why: 'The member may have voted for a later leader, and would now help an earlier one to commit.',
    edits: [
      {
        file: 'src/core/raft/follower.ts',
        find: 'const index = raft.recovering && matchIndex > raft.commit ? raft.commit : matchIndex;',
        replace: 'const index = matchIndex;',
      },
    ],
    seeds: 200,
  },
  {
    name: 'old-state-shown-after-loss',
    plants: 'A member that has lost data serves reads and watches from its old state.',
    why: 'Reads of a member that has lost data would go back in time until it has caught up.',
    edits: [
      {
        file: 'src/replica/membership/recovery-watch.ts',
        find: 'return recovering || (this.behindUntil',
        replace: 'return (recovering && applied < 0) || (this.behindUntil',
      },
    ],
    seeds: 200,
  },
  {
    name: 'loss-forgotten-at-next-start',
    plants: 'Data loss is not recorded on disk, so the next start is unaware of it.',
    why: 'The second start after a loss finds nothing missing, but the member has still not recovered.',
    edits: [
      {
        file: 'src/storage/opening.ts',
        find: '  if (loss && hardState) putSingle(batch, keys.hardState, encodeHardState(hardState));\n',
        replace: '',
      },
    ],
    seeds: 600,
    with: ['losses'],
  },
  {
    name: 'whole-without-majority',
    plants: 'A member counts as recovered once it has what a single leader reports as committed.',
    why: 'That leader may have been deposed with the help of the lost vote.',
    edits: [
      {
        file: 'src/core/raft/recovery.ts',
        find: '    raft.send({ kind: ',
        replace: '    this.target = raft.commit;\n    raft.send({ kind: ',
      },
    ],
    seeds: 200,
  },
  {
    name: 'empty-start-after-loss-founds',
    plants: 'A member that starts with an empty directory after corruption participates as if it were new.',
    why: 'The member would behave as if the cluster had never existed.',
    edits: [
      {
        file: 'src/storage/opening.ts',
        find: 'const hardState = loss && recovering(undefined);',
        replace: 'const hardState = loss && undefined;',
      },
    ],
    seeds: 600,
    with: ['losses'],
  },
  {
    name: 'second-history-after-accepted-loss',
    plants: 'After an accepted loss, a founding member whose log predates all other members leads alone.',
    why: 'Its remaining log says that it is the only voter, so it forms a majority while the others continue without it.',
    edits: [
      { file: 'src/core/raft/accepted-loss.ts', find: '  if (hasUnknownVoters(raft)) return true;\n', replace: '' },
    ],
    seeds: 0,
    unit: { test: 'test/core/raft/recovering.test.ts', because: 'simulated operators never accept a loss' },
  },
  {
    name: 'founder-refuses-before-others-call',
    plants: 'A member that has lost data and knows no peers stops immediately instead of waiting for them to connect.',
    why: 'A founding member whose log predates all other members knows no peer to recover from, but the peers know it.',
    edits: [
      {
        file: 'src/replica/membership/recovery-watch.ts',
        find: 'if (now - this.unrecoverableSince >= this.options.giveUpMs) {',
        replace: 'if (others.length === 0 || now - this.unrecoverableSince >= this.options.giveUpMs) {',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/replica/membership/recovery-watch.test.ts',
      because: 'simulated members lose data only when all agree on the voters, and rarely back to the bootstrap',
    },
  },
];
