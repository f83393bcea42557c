/** Membership change requests: their wire format, and how the leader decides on them. */
import { createHash } from 'node:crypto';
import { type ClusterId, index, type MemberId } from '../../base/ids.js';
import type { Raft } from '../../core/raft/raft.js';
import type { ChangeRejection, MemberRecord, Membership } from '../../core/raft/types.js';
import {
  ChangeRequest,
  type ChangeRequestIn,
  ChangeResponse as ChangeResponseMessage,
} from '../../wire/proto/gen/internal.js';
import type { MemberChangeRequest } from '../types.js';

export type ClusterChangeRejection = ChangeRejection | 'exists' | 'levelNotKnown';

/** A change that a member requests from the leader. */
export type ClusterChange = MemberChangeRequest | { readonly kind: 'raiseLevel'; readonly level: number };

type Description = Omit<MemberChangeRequest & { kind: 'describe' }, 'kind' | 'id' | 'user'>;

export interface ChangeResponse {
  /** Why the leader rejected the membership change. Undefined if the change is in progress or already in effect. */
  readonly refused: ClusterChangeRejection | undefined;
  readonly why: string;
  /** The log index at which the change takes effect. */
  readonly index: number;
}

export function encodeRequest(change: ClusterChange): Uint8Array {
  return ChangeRequest.encode(
    change.kind === 'raiseLevel' ? { raiseLevel: change.level } : { ...messageOf(change), user: change.user },
  );
}

function messageOf(change: MemberChangeRequest): ChangeRequestIn {
  if (change.kind === 'promote') return { promote: change.id };
  if (change.kind === 'remove') return { remove: change.id };
  if (change.kind === 'setReadReplica') return { setReadReplica: { id: change.id, readReplica: change.enabled } };
  const { name, clientAddress, peerAddress } = change;
  if (change.kind === 'describe') return { describe: { id: change.id, name, clientAddress, peerAddress } };
  return { add: { id: 0, name, clientAddress, peerAddress, promote: change.promote, replaces: change.replaces ?? 0 } };
}

/** Returns undefined for a kind of change that this version does not support. */
export function decodeRequest(data: Uint8Array): ClusterChange | undefined {
  const message = ChangeRequest.decode(data);
  const { raiseLevel, user } = message;
  if (raiseLevel) return { kind: 'raiseLevel', level: raiseLevel };
  const change = changeOf(message);
  return change && user ? { ...change, user } : change;
}

function changeOf({ add, promote, remove, describe, setReadReplica }: ChangeRequest): MemberChangeRequest | undefined {
  if (add) {
    const { name, clientAddress, peerAddress } = add;
    const replaces = add.replaces === 0 ? undefined : (add.replaces as MemberId);
    return { kind: 'add', name, clientAddress, peerAddress, promote: add.promote, replaces };
  }
  if (describe) {
    const { id, name, clientAddress, peerAddress } = describe;
    return { kind: 'describe', id: id as MemberId, ...nonEmpty({ name, clientAddress, peerAddress }) };
  }
  if (setReadReplica)
    return { kind: 'setReadReplica', id: setReadReplica.id as MemberId, enabled: setReadReplica.readReplica };
  if (promote) return { kind: 'promote', id: promote as MemberId };
  return remove ? { kind: 'remove', id: remove as MemberId } : undefined;
}

/** Drops the empty fields. */
function nonEmpty(fields: { readonly [name in keyof Description]-?: string }): Description {
  const { name, clientAddress, peerAddress } = fields;
  return {
    ...(name !== '' && { name }),
    ...(clientAddress !== '' && { clientAddress }),
    ...(peerAddress !== '' && { peerAddress }),
  };
}

export function encodeResponse({ refused, why, index }: ChangeResponse): Uint8Array {
  return ChangeResponseMessage.encode({ refused: refused ?? '', why, index });
}

export function decodeResponse(data: Uint8Array): ChangeResponse {
  const { refused, why, index } = ChangeResponseMessage.decode(data);
  return { refused: refused === '' ? undefined : (refused as ClusterChangeRejection), why, index };
}

/** Returns the ID of the affected member if the membership already reflects the change. */
export function changedMember(
  change: MemberChangeRequest,
  { voters, outgoing, records = [], removed = [] }: Membership,
): MemberId | undefined {
  if (outgoing.length > 0) return undefined;
  if (change.kind === 'promote') return voters.includes(change.id) ? change.id : undefined;
  if (change.kind === 'remove') return removed.includes(change.id) ? change.id : undefined;
  if (change.kind === 'setReadReplica')
    return records.find(({ id, readReplica = false }) => id === change.id && readReplica === change.enabled)?.id;
  if (change.kind === 'describe') {
    const record = records.find(({ id }) => id === change.id);
    return record && isDescribed(record, change) ? change.id : undefined;
  }
  return records.find((record) => isSame(record, change))?.id;
}

function isDescribed(record: MemberRecord, { name, clientAddress, peerAddress }: Description): boolean {
  return (
    (name ?? record.name) === record.name &&
    (clientAddress ?? record.clientAddress) === record.clientAddress &&
    (peerAddress ?? record.peerAddress) === record.peerAddress
  );
}

function isSame(record: MemberRecord, change: MemberChangeRequest & { kind: 'add' }): boolean {
  const { name, clientAddress, peerAddress, replaces } = change;
  return (
    record.id !== replaces &&
    record.name === name &&
    record.clientAddress === clientAddress &&
    record.peerAddress === peerAddress
  );
}

/** Handles a membership change request on the leader. */
export function decideMemberChange(raft: Raft, clusterId: ClusterId, change: MemberChangeRequest): ChangeResponse {
  const { membership, membershipIndex, role, id, term, lastIndex } = raft.status();
  if (role !== 'leader') return { refused: 'notLeader', why: 'this member is not the leader', index: 0 };
  // A log that an earlier version began may lack the initial members. A change before they are added would omit them.
  if (membership.records === undefined)
    return { refused: 'inProgress', why: 'the initial membership is not in the log yet', index: 0 };
  if (changedMember(change, membership) !== undefined) return { refused: undefined, why: '', index: membershipIndex };
  // Joint consensus is still in progress, possibly for this very change, so the requester should retry.
  if (membership.outgoing.length > 0)
    return { refused: 'inProgress', why: 'another membership change is in progress', index: 0 };
  if (change.kind === 'add') {
    const unstarted = unstartedAt(change, membership);
    const rejection = conflict(change, membership, unstarted?.id);
    if (rejection) return { ...rejection, index: 0 };
    const { name, clientAddress, peerAddress, promote, replaces } = change;
    // A member that was added without a name is now joining. Fill in its name and addresses, but keep its ID and
    // options.
    if (unstarted) {
      const { id: same } = unstarted;
      return responseOf(
        raft.changeMembership({ kind: 'describe', id: same, name, clientAddress, peerAddress }, change.user),
      );
    }
    const fresh = newMemberId(clusterId, name, `${term}/${lastIndex + 1}`);
    return responseOf(
      raft.changeMembership(
        {
          kind: 'add',
          record: { id: fresh, name, clientAddress, peerAddress, promote, replaces },
        },
        change.user,
      ),
    );
  }
  if (change.kind === 'remove' && change.id === id && membership.voters.length > 1) {
    // Transfer leadership and let the next leader remove this member, which avoids an election timeout.
    raft.transferLeadership(undefined);
    return { refused: 'notLeader', why: 'the leader is transferring leadership before it is removed', index: 0 };
  }
  if (change.kind !== 'describe') return responseOf(raft.changeMembership(change, change.user));
  const record = membership.records.find((each) => each.id === change.id);
  if (!record) return { refused: 'unknownMember', why: 'the cluster has no such member', index: 0 };
  const rejection = duplicateOf(change, membership.records, record.id);
  if (rejection) return { ...rejection, index: 0 };
  const { name, clientAddress, peerAddress } = { ...record, ...change };
  return responseOf(
    raft.changeMembership({ kind: 'describe', id: change.id, name, clientAddress, peerAddress }, change.user),
  );
}

/**
 * Finds the unnamed learner at this peer address. It has never been started, so a new process can safely take its ID.
 */
function unstartedAt(
  { name, peerAddress, replaces }: MemberChangeRequest & { kind: 'add' },
  { learners, records = [] }: Membership,
): MemberRecord | undefined {
  if (name === '' || replaces !== undefined) return undefined;
  return records.find(
    (record) => record.name === '' && record.peerAddress === peerAddress && learners.includes(record.id),
  );
}

/** @param self the existing member that the change applies to, if any */
function conflict(
  change: MemberChangeRequest & { kind: 'add' },
  { voters, records = [] }: Membership,
  self: MemberId | undefined,
): { refused: ClusterChangeRejection; why: string } | undefined {
  const { replaces } = change;
  if (replaces !== undefined && !voters.includes(replaces))
    return { refused: 'unknownMember', why: 'the member to replace is not a voter of the cluster' };
  return duplicateOf(change, records, self ?? replaces);
}

/** Returns a rejection if another member already uses the name or one of the addresses. */
function duplicateOf(
  { name, clientAddress, peerAddress }: Description,
  records: readonly MemberRecord[],
  except: MemberId | undefined,
): { refused: ClusterChangeRejection; why: string } | undefined {
  for (const record of records) {
    if (record.id === except) continue;
    if (name && record.name.toLowerCase() === name.toLowerCase())
      return {
        refused: 'exists',
        why: `the cluster already has a member named ${record.name}, with different addresses`,
      };
    for (const address of [clientAddress, peerAddress])
      if (address && (record.clientAddress === address || record.peerAddress === address))
        return { refused: 'exists', why: `${address} is already used by ${nameOf(record)}` };
  }
  return undefined;
}

function nameOf({ id, name }: MemberRecord): string {
  return name === '' ? `member ${id.toString(16)}, which has not been started yet` : `member ${name}`;
}

function responseOf({ index: at, refused, why }: ReturnType<Raft['changeMembership']>): ChangeResponse {
  return { refused, why, index: at ?? index(0) };
}

/** Returns a 48-bit ID that no earlier member had, because the hash includes the log position of the change. */
function newMemberId(clusterId: ClusterId, name: string, position: string): MemberId {
  const hash = createHash('sha256').update(`member\0${clusterId}\0${name}\0${position}`, 'utf8').digest();
  return (hash.readUIntBE(0, 6) || 1) as MemberId;
}
