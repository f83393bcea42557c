/**
 * Where no majority has everything, an operator may decide to go on with what is left (src/storage/lost-data.ts). Nobody knows then in which terms a member had voted,
 * so it goes on in one that nobody can have reached: terms grow by one with each election. Nor does a majority have to hold all that is left: so the first
 * leader after that needs everybody's consent, which only the one with the longest log gets, while there is hope that all come. Who everybody is may
 * be lost, too: so a member first listens for others, and leaves it to them to lead when it hears of any (missing-voters.ts).
 */
import type { Index, Term } from '../../base/ids.js';
import { allVoters } from './membership.js';
import { lacksVoters } from './missing-voters.js';
import type { RaftState } from './state.js';
import type { AppendRequest, Entry } from './types.js';

/** More elections than there can have been since the last term that is known. */
const SKIPPED_TERMS = 1_000_000;
/** For how many election timeouts all are waited for. */
const PATIENCE = 30;
/** For how many it is listened for voters that this member does not know: they call again within a second, and campaign soon when nobody leads. */
const LISTENING = 10;

export function termAfterLoss(known: Term): Term {
  return (known + SKIPPED_TERMS) as Term;
}

/** Whether a loss was accepted and nobody has led since, as far as this member's log tells. */
export function followsLoss({ term, log }: RaftState): boolean {
  return term - log.lastTerm >= SKIPPED_TERMS;
}

/** Whether somebody is still to agree to an election, though a majority does. */
export function lacksConsent(raft: RaftState): boolean {
  if (!followsLoss(raft)) return false;
  if (lacksVoters(raft)) return true;
  const elections = raft.now / raft.options.electionTicks;
  if (elections < LISTENING) return true;
  return elections < PATIENCE && allVoters(raft.membership).some((voter) => raft.votes.get(voter) !== true);
}

/** This member came late: the others went on without something that it holds and has applied. */
export class OtherHistory extends Error {
  override readonly name = 'OtherHistory';

  constructor(readonly index: Index) {
    super(`the leader has another entry ${index}`);
  }
}

/**
 * The first leader after a loss may lack what is committed here, which is otherwise impossible.
 * @throws OtherHistory when it has something else there
 */
export function checkHistory(raft: RaftState, { prevIndex, prevTerm, entries }: AppendRequest): void {
  checkEntry(raft, { index: prevIndex, term: prevTerm });
  for (const entry of entries) checkEntry(raft, entry);
}

/** The same for one entry of the leader, or the last one that its image stands for. */
export function checkEntry({ log, commit }: RaftState, { index, term }: Pick<Entry, 'index' | 'term'>): void {
  if (index > commit) return;
  const own = log.termAt(index);
  // Of a trimmed entry it is still known that terms never fall along a log.
  if (own === undefined ? index < log.startIndex && term > log.startTerm : own !== term) throw new OtherHistory(index);
}
