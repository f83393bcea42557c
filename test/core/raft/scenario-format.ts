/** Formatting and parsing for scenario scripts. An entry is printed as `index/term data`. */
import { assert, present } from '../../../src/base/assert.js';
import type { MemberId } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { Entry, RaftMessage } from '../../../src/core/raft/types.js';
import type { DiskWrite } from './disk.js';

export function formatEntry({ index, term, kind, data }: Entry): string {
  return `${index}/${term} ${kind === 'commands' ? Buffer.from(data).toString('latin1') : kind}`;
}

export function formatEntries(entries: readonly Entry[]): string {
  return entries.length === 0 ? 'nothing' : entries.map(formatEntry).join(', ');
}

/** Formats the part of a node's state that is logged whenever it changes. */
export function formatState(raft: Raft): string {
  const { id, role, term, leader, recovering, transferTarget } = raft.status();
  const after = role === 'follower' && leader !== undefined ? ` of ${leader}` : '';
  const handing = transferTarget === undefined ? '' : `, handing over to ${transferTarget}`;
  return `${id} is ${recovering ? 'recovering ' : ''}${role}${after} in term ${term}${handing}`;
}

export function formatWrite(write: DiskWrite | undefined): string {
  const parts: string[] = [];
  if (write?.install) parts.push(`snapshot ${write.install.meta.index}/${write.install.meta.term}`);
  if (write?.hardState) {
    const { term, votedFor, commit } = write.hardState;
    parts.push(`term ${term}, vote ${votedFor ?? 'none'}, commit ${commit}`);
  }
  if (write && write.entries.length > 0) parts.push(formatEntries(write.entries));
  return parts.join('; ');
}

export function formatMessage(message: RaftMessage): string {
  return `${message.from}->${message.to} ${message.kind} term ${message.term}${formatContent(message)}`;
}

function formatContent(message: RaftMessage): string {
  switch (message.kind) {
    case 'preVoteRequest':
      return `, last ${message.lastIndex}/${message.lastTerm}`;
    case 'voteRequest':
      return `, last ${message.lastIndex}/${message.lastTerm}${message.transfer ? ', transfer' : ''}`;
    case 'preVoteReply':
    case 'voteReply':
      return message.granted ? ', granted' : ', refused';
    case 'appendRequest':
      return `, after ${message.prevIndex}/${message.prevTerm}: ${formatEntries(message.entries)}, commit ${message.commit}${message.quiet ? ', quiet' : ''}`;
    case 'appendReply':
      if (message.rejected) return `, rejects ${message.index}, may agree at ${message.hintIndex}/${message.hintTerm}`;
      return `, holds ${message.index}`;
    case 'heartbeat':
      return `, commit ${message.commit}${message.readRound > 0 ? `, round ${message.readRound}` : ''}`;
    case 'heartbeatReply':
      return message.readRound > 0 ? `, round ${message.readRound}` : '';
    case 'readIndexRequest':
      return `, read ${message.token}`;
    case 'readIndexReply':
      return `, read ${message.token} ${message.refused ? 'refused' : `at ${message.index}`}`;
    case 'timeoutNow':
      return '';
    case 'transferRequest':
      return `, to ${message.target === 0 ? 'anybody' : message.target}`;
  }
}

export type Fields = Readonly<Record<string, readonly number[]>>;

/** Groups the numbers in `words` by the keyword that precedes them. */
export function fields(words: readonly string[]): Fields {
  const found: Record<string, number[]> = { '': [] };
  let name = '';
  for (const word of words) {
    if (/^\d+$/.test(word)) found[name]?.push(number(word));
    else {
      name = word;
      found[name] = [];
    }
  }
  return found;
}

export function number(word: string | undefined): number {
  assert(word !== undefined && /^\d+$/.test(word), `${word} is not a number`);
  return Number(word);
}

export function asId(value: number): MemberId {
  return value as MemberId;
}

export function idOf(word: string | undefined): MemberId {
  return asId(number(word));
}

/** Splits a link such as `1->2` into sender and recipient. */
export function ends(link: string | undefined): readonly [string, string] {
  const [from, to] = (link ?? '').split('->');
  return [present(from, 'missing link argument'), present(to, 'missing link argument')];
}
