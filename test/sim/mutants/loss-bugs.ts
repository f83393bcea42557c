/** Members that have lost data and take part as if they had not (src/core/raft/recovery.ts). */
import type { Mutant } from './mutant.js';

export const lossBugs: readonly Mutant[] = [
  {
    name: 'vote-after-loss',
    plants: 'A member that has lost data votes before it is whole again.',
    why: 'Raft figure 2 has votes survive a restart; one that was lost could be given twice.',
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
    why: 'Who may have voted for a later leader helps an earlier one to commit.',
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
    plants: 'A member that has lost data answers reads and watches from its old state.',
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
    plants: 'A loss of data is not noted on disk, so the next start knows nothing of it.',
    why: 'The second start after a loss finds nothing missing any more, and the member is as little whole as at the first.',
    edits: [
      {
        file: 'src/storage/opening.ts',
        find: '  if (loss && hardState) putSingle(batch, keys.hardState, encodeHardState(hardState));\n',
        replace: '',
      },
    ],
    seeds: 600,
  },
  {
    name: 'whole-without-majority',
    plants: 'A member counts as whole again once it has what one leader says is committed.',
    why: 'One leader that says what it has committed may have been deposed with the vote that was lost.',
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
    plants: 'A member that begins with an empty directory after damage takes part as if it were new.',
    why: 'A member that begins anew after damage takes part as if there had never been a cluster.',
    edits: [
      {
        file: 'src/storage/opening.ts',
        find: 'const hardState = loss && recovering(undefined);',
        replace: 'const hardState = loss && undefined;',
      },
    ],
    seeds: 600,
  },
  {
    name: 'second-history-after-accepted-loss',
    plants: 'A first member that has lost the log since it was alone leads by itself once the loss is accepted.',
    why: 'A founder whose log is lost back to when it was alone takes itself for a majority, and the others go on without it.',
    edits: [
      { file: 'src/core/raft/accepted-loss.ts', find: '  if (hasUnknownVoters(raft)) return true;\n', replace: '' },
    ],
    seeds: 0,
    unit: { test: 'test/core/raft/recovering.test.ts', because: 'no loss is accepted there' },
  },
  {
    name: 'founder-refuses-before-others-call',
    plants: 'A member that has lost data refuses at once when it knows no others, and does not wait for their calls.',
    why: 'A founder whose log is lost back to when it was alone knows nobody who could make it whole; they know it.',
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
      because: 'members lose data there only when all agree on the voters, and seldom back to the bootstrap',
    },
  },
];
