/**
 * The member list and its addresses. The list comes from the settings until the cluster is bootstrapped, and from the
 * log after that. An address in the local settings overrides the one in the log, because networks can look different
 * from different hosts. A joining member uses the list from its join response until it appears in the log.
 */
import { createHash } from 'node:crypto';
import type { MemberId } from '../../base/ids.js';
import type { MemberRecord, Membership, MembershipChange } from '../../core/raft/types.js';
import { noMembers } from '../../wire/proto/membership.js';
import type { PeerAddress } from '../transport/transport.js';
import type { MemberInfo } from '../types.js';

export class Members {
  /** The membership at the applied index. It is part of the replicated state. */
  applied: Membership;
  /** The latest membership in the log, which is the one that Raft uses. */
  private effective: Membership = noMembers;
  private infos: readonly MemberInfo[];
  private infosHash: number;

  /**
   * @param initial the members from the settings or from the join response
   * @param bootstraps true if `initial` comes from the settings
   */
  constructor(
    private readonly self: MemberId,
    applied: Membership | undefined,
    private readonly initial: readonly MemberInfo[],
    private readonly bootstraps: boolean,
  ) {
    this.applied = applied ?? noMembers;
    this.infos = initial;
    this.infosHash = hashOf(initial);
  }

  get list(): readonly MemberInfo[] {
    return this.infos;
  }

  get hash(): number {
    return this.infosHash;
  }

  /** Returns whether the membership changed. */
  setEffective(membership: Membership): boolean {
    if (membership === this.effective) return false;
    this.effective = membership;
    if (membership.records) {
      const { learners, records } = membership;
      this.infos = records.map((record) => {
        const { id, name, clientAddress, peerAddress } = this.resolve(record, records);
        const learner = learners.includes(id);
        return {
          id,
          name,
          clientAddress,
          peerAddress,
          learner,
          ...(learner && record.readReplica && { readReplica: true }),
        };
      });
      this.infosHash = hashOf(this.infos);
    }
    return true;
  }

  get isRemoved(): boolean {
    return this.applied.removed?.includes(this.self) ?? false;
  }

  /**
   * The peers to connect to, including those whose removal is not applied yet. Undefined before the bootstrap, when the
   * transport uses the initial list.
   */
  get peers(): readonly PeerAddress[] | undefined {
    if (!this.effective.records && !this.applied.records) return undefined;
    const peers = new Map<MemberId, PeerAddress>();
    const resolve = [...(this.applied.records ?? []), ...(this.effective.records ?? [])];
    // A joining member replays old memberships first. Until one includes it, keep the peers from the join response,
    // which include the leader.
    const fromJoin = resolve.some(({ id }) => id === this.self) ? [] : this.initial;
    for (const record of [...fromJoin, ...resolve]) {
      const { id, name, peerAddress } = this.resolve(record, resolve);
      if (id !== this.self) peers.set(id, { id, name: name === '' ? peerAddress : name, address: peerAddress });
    }
    return [...peers.values()];
  }

  /** Returns a member's details from the settings or the join response, falling back to the log. */
  private resolve(record: MemberInfo, records: readonly MemberInfo[]): MemberInfo {
    if (!this.bootstraps && records.some(({ id }) => id === this.self)) return record;
    return this.initial.find(({ id }) => id === record.id) ?? record;
  }

  /** Returns the change that completes a membership from an earlier version or a backup, if it needs one. */
  completion(): MembershipChange | undefined {
    const { records, historyId } = this.effective;
    if (!records) return this.bootstraps ? { kind: 'bootstrap', records: initialRecords(this.initial) } : undefined;
    return historyId === undefined ? { kind: 'identify' } : undefined;
  }
}

/** Returns the records of a new cluster's members, ordered by ID. */
export function initialRecords(members: readonly MemberInfo[]): readonly MemberRecord[] {
  return members
    .map(({ id, name, clientAddress, peerAddress }) => {
      return { id, name, clientAddress, peerAddress, promote: false, replaces: undefined };
    })
    .sort((a, b) => a.id - b.id);
}

/**
 * Hashes the member IDs regardless of order; IDs are never reused. The hash also changes when an unstarted member
 * starts, because clients can connect to it from then on.
 */
function hashOf(members: readonly MemberInfo[]): number {
  const ids = members.map(({ id, name }) => (name === '' ? -id : id)).sort((a, b) => a - b);
  // The hash is never 0, because 0 in a response means that it has no membership hash.
  return createHash('sha256').update(ids.join()).digest().readUInt32LE() || 1;
}
