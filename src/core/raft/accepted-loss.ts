/**
 * Elections after an operator has accepted data loss, because no majority has intact data (src/storage/lost-data.ts).
 * Three of Raft's assumptions no longer hold:
 * - The member's past votes are unknown. It therefore jumps to a term that no election can have reached.
 * - A majority may not hold all surviving entries. The first election therefore waits, for a limited time, for a
 * pre-vote from every voter, which only the member with the most up-to-date log can get.
 * - The membership may be out of date. The member therefore listens first, and does not start an election if it hears
 * from voters that it does not know (missing-voters.ts).
 */
import type { Index, Term } from '../../base/ids.js';
import { hasUnknownVoters } from './missing-voters.js';
import type { RaftState } from './state.js';
import type { AppendRequest, Entry } from './types.js';

/**
 * The number of terms to skip after accepted data loss. It exceeds the number of elections that could have happened
 * since the last known term.
 */
const SKIPPED_TERMS = 1_000_000;
/** How long to wait for a pre-vote from every voter, in election timeouts. */
const UNANIMITY_TIMEOUTS = 30;
/**
 * How long to listen for unknown voters, in election timeouts. They reconnect within a second and campaign soon after.
 */
const DISCOVERY_TIMEOUTS = 10;

export function termAfterLoss(known: Term): Term {
  return (known + SKIPPED_TERMS) as Term;
}

/** Returns true if data loss was accepted between two terms. */
export function wasLossAccepted(earlier: number, later: number): boolean {
  return later - earlier >= SKIPPED_TERMS;
}

/** Returns true if data loss was accepted and this member's log has no entry from a leader elected since. */
export function followsLoss({ term, log }: RaftState): boolean {
  return wasLossAccepted(log.lastTerm, term);
}

/** Returns true if a pre-candidate must keep waiting after accepted data loss, even though it has a majority. */
export function mustWaitForVoters(raft: RaftState): boolean {
  if (!followsLoss(raft)) return false;
  if (hasUnknownVoters(raft)) return true;
  const elections = raft.now / raft.options.electionTicks;
  if (elections < DISCOVERY_TIMEOUTS) return true;
  return elections < UNANIMITY_TIMEOUTS && !raft.hasAllVotes;
}

/**
 * Thrown when this member rejoins after the others accepted data loss and discarded entries that it has already
 * applied.
 */
export class DivergedLog extends Error {
  override readonly name = 'DivergedLog';

  constructor(readonly index: Index) {
    super(`the leader has a different entry at index ${index}`);
  }
}

/**
 * Checks an append against the committed log. The first leader after accepted data loss may lack committed entries,
 * which Raft otherwise rules out.
 * @throws DivergedLog if the leader has a different entry at a committed index
 */
export function checkHistory(raft: RaftState, { prevIndex, prevTerm, entries }: AppendRequest): void {
  checkEntry(raft, { index: prevIndex, term: prevTerm });
  for (const entry of entries) checkEntry(raft, entry);
}

/** Like checkHistory, for a single entry or for the last entry included in a snapshot. */
export function checkEntry({ log, commit }: RaftState, { index, term }: Pick<Entry, 'index' | 'term'>): void {
  if (index > commit) return;
  const own = log.termAt(index);
  // The term of a compacted entry is unknown, but it cannot exceed the log's start term, as terms never decrease.
  if (own === undefined ? index < log.startIndex && term > log.startTerm : own !== term) throw new DivergedLog(index);
}
