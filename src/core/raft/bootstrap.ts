/**
 * The start of a history (base/history-id.ts). The first entry of a log has the initial members and the history's ID.
 * A member belongs to that history once it knows that the entry is committed, and until then its log holds no commands.
 * So a member with data always knows whose data it is, and any other can drop its log.
 */
import { assert } from '../../base/assert.js';
import { isOriginal, newHistoryId } from '../../base/history-id.js';
import type { Index } from '../../base/ids.js';
import { Recovery } from './recovery.js';
import type { RaftState } from './state.js';

/** Returns true if a candidate with this log would start a history, and must not. */
export function mustNotBootstrap({ options }: RaftState, lastIndex: Index): boolean {
  return lastIndex === 0 && options.bootstrap?.isAllowed() === false;
}

/** Called by a new leader before it appends anything else. */
export function appendFirstEntry(raft: RaftState): void {
  const { bootstrap, random } = raft.options;
  if (!bootstrap || raft.log.last > 0) return;
  const historyId = newHistoryId('original', random);
  const data = raft.memberships.encode({ ...raft.membership, records: bootstrap.records, removed: [], historyId });
  const entry = { index: 1 as Index, term: raft.term, kind: 'membership', data } as const;
  raft.log.push(entry);
  raft.memberships.append(entry);
}

/** Returns true if the first entry names the history, and is beyond this commit index. */
export function awaitsFirstCommit(raft: RaftState, commit = raft.commit): boolean {
  return commit === 0 && isOriginal(raft.membership.historyId);
}

/** Drops a log of which nothing is committed, and starts to recover. */
export function discardUncommittedLog(raft: RaftState): void {
  assert(raft.role === 'follower' && raft.commit === 0, 'only a follower without committed entries can start over');
  raft.log.truncateFrom(1 as Index);
  raft.persistence.lower(0 as Index);
  raft.memberships.truncateFrom(1 as Index);
  raft.messages = [];
  raft.messagesAfterPersist = [];
  raft.recovery = new Recovery(raft.options.random, raft.now);
  raft.statusChanged = true;
}
