/** Converts memberships to and from protobuf records, which are used on disk, in Raft snapshots and in the log. */
import { isHistoryId } from '../../base/history-id.js';
import type { MemberId } from '../../base/ids.js';
import { Membership, type MembershipIn } from './gen/internal.js';

interface MemberRecord {
  readonly id: MemberId;
  readonly name: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  readonly promote: boolean;
  readonly replaces: MemberId | undefined;
  readonly readReplica?: boolean;
}

/** The same shape as Membership in src/core/raft/types.ts. */
interface Members {
  readonly voters: readonly MemberId[];
  readonly outgoing: readonly MemberId[];
  readonly learners: readonly MemberId[];
  readonly records?: readonly MemberRecord[];
  readonly removed?: readonly MemberId[];
  readonly historyId?: number;
}

/** The empty membership before the bootstrap. */
export const noMembers: Members = { voters: [], outgoing: [], learners: [] };

/** Returns the stored list of removed members, which begins with the history ID. */
export function storedRemoved({ removed = [], historyId }: Members): readonly number[] {
  return historyId === undefined ? removed : [historyId, ...removed];
}

export function membershipRecord(members: Members): MembershipIn {
  const { voters, outgoing, learners, records } = members;
  return {
    voters: [...voters],
    outgoing: [...outgoing],
    learners: [...learners],
    records: records?.map(({ replaces, ...record }) => ({ replaces: replaces ?? 0, ...record })) ?? [],
    removed: [...storedRemoved(members)],
  };
}

export function membershipOf(record: Membership): Members {
  const members = {
    voters: record.voters as MemberId[],
    outgoing: record.outgoing as MemberId[],
    learners: record.learners as MemberId[],
  };
  if (record.records.length === 0) return members;
  const records = record.records.map(({ id, name, clientAddress, peerAddress, promote, replaces, readReplica }) => ({
    id: id as MemberId,
    name,
    clientAddress,
    peerAddress,
    promote,
    replaces: replaces === 0 ? undefined : (replaces as MemberId),
    ...(readReplica && { readReplica }),
  }));
  const [first = 0, ...rest] = record.removed as MemberId[];
  if (isHistoryId(first)) return { ...members, records, removed: rest, historyId: first };
  return { ...members, records, removed: record.removed as MemberId[] };
}

/** The codec for the payload of a 'membership' log entry. */
export const membershipCodec = {
  encode: (members: Members): Uint8Array => Membership.encode(membershipRecord(members)),
  /** @throws DecodeError */
  decode: (data: Uint8Array): Members => membershipOf(Membership.decode(data)),
};
