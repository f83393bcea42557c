/**
 * Coordinates membership for a replica: pending change requests, the leader's decisions, and the transport's peer list.
 */
import type { QuorateError } from '../../base/errors.js';
import type { MemberId } from '../../base/ids.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Raft } from '../../core/raft/raft.js';
import type { Entry, Membership } from '../../core/raft/types.js';
import { membershipCodec } from '../../wire/proto/membership.js';
import { electionMsOf, type ReplicaOptions } from '../options.js';
import type { ChangeMessage } from '../transport/transport.js';
import type { MemberChangeRequest, MemberInfo } from '../types.js';
import {
  type ChangeResponse,
  type ClusterChange,
  changedMember,
  decideMemberChange,
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
} from './change-request.js';
import { Founding } from './founding.js';
import { Members } from './members.js';
import { type AppliedMembership, PendingChanges } from './pending-changes.js';
import { LevelUpgrade } from './upgrade.js';

export class Peers {
  private readonly members: Members;
  private readonly changes: PendingChanges;
  /** Tracks the members' supported feature levels and upgrades the cluster. */
  readonly upgrade: LevelUpgrade;
  readonly founding: Founding;

  constructor(
    private readonly options: ReplicaOptions,
    effective: Membership,
  ) {
    const { identity, stored, members, bootstraps } = options;
    this.members = new Members(identity.memberId, stored.machine?.membership, members, bootstraps !== false);
    this.members.setEffective(effective);
    this.changes = new PendingChanges(electionMsOf(options));
    this.founding = new Founding(options, () => this.applied);
    this.upgrade = new LevelUpgrade(options, this.founding, (id) => this.nameOf(id));
  }

  get list(): readonly MemberInfo[] {
    return this.members.list;
  }

  get hash(): number {
    return this.members.hash;
  }

  /** The membership at the applied index. */
  get applied(): Membership {
    return this.members.applied;
  }

  /** True while any change request is pending. */
  get isBusy(): boolean {
    return !this.changes.isEmpty;
  }

  nameOf(id: MemberId): string | undefined {
    return this.list.find((member) => member.id === id)?.name;
  }

  /** True if at least one peer is reachable. */
  get hasConnectedPeer(): boolean {
    const { identity, transport } = this.options;
    return this.list.some(({ id }) => id !== identity.memberId && transport.isConnected(id));
  }

  /** Requests a membership change. Resolves once it is applied on this member. */
  add(change: MemberChangeRequest, deadline: number, now: number, isAbandoned?: () => boolean): Promise<MemberId> {
    return this.changes.add(change, ({ membership }) => changedMember(change, membership), deadline, now, isAbandoned);
  }

  /** Requests an upgrade to the highest feature level that any member supports. */
  raiseLevel(
    raft: Raft,
    machine: StateMachine,
    deadline: number,
    now: number,
    isAbandoned?: () => boolean,
  ): Promise<number> {
    const target = this.upgrade.target(raft, machine);
    const resultOf = ({ level }: AppliedMembership): number | undefined => (level >= target ? level : undefined);
    return this.changes.add({ kind: 'raiseLevel', level: target }, resultOf, deadline, now, isAbandoned);
  }

  /** Sends the due change requests to the leader, which may be this member. */
  sendRequests(raft: Raft, machine: StateMachine, now: number): void {
    const { leader, id: from } = raft.status();
    if (leader === undefined || !this.isBusy) return;
    const { transport } = this.options;
    for (const { token, change } of this.changes.due(now)) {
      const own = this.decide(raft, machine, change);
      // Reject an unsupported feature level locally instead of asking the leader, whose version may be too old to
      // respond.
      if (leader === from || own.refused === 'levelNotKnown') this.changes.onResponse(token, own, now);
      else transport.send({ kind: 'change', from, to: leader, token, isResponse: false, data: encodeRequest(change) });
    }
    const { appliedIndex: index, level } = machine;
    this.changes.onApplied({ index, membership: this.applied, level });
  }

  /** Handles a change request or response from a peer. */
  onMessage(
    raft: Raft,
    machine: StateMachine,
    { from, to, token, isResponse, data }: ChangeMessage,
    now: number,
  ): void {
    if (isResponse) {
      this.changes.onResponse(token, decodeResponse(data), now);
      return;
    }
    const change = decodeRequest(data);
    if (!change) return;
    const reply = encodeResponse(this.decide(raft, machine, change));
    this.options.transport.send({ kind: 'change', from: to, to: from, token, isResponse: true, data: reply });
  }

  private decide(raft: Raft, machine: StateMachine, change: ClusterChange): ChangeResponse {
    if (change.kind === 'raiseLevel') return this.upgrade.decide(raft, machine, change.level);
    return decideMemberChange(raft, this.options.identity.clusterId, change);
  }

  /** Resends pending requests after a leader change. */
  onLeader(): void {
    this.changes.resendAll();
  }

  /** On the leader, adds the initial members and the history ID to a log that began without them. */
  complete(raft: Raft): void {
    const change = this.members.completion();
    if (change) raft.changeMembership(change);
  }

  /** Sets the latest membership in the log. */
  setEffective(membership: Membership): void {
    if (this.members.setEffective(membership)) this.propagate();
  }

  /** Sets the applied membership, from a log entry or a Raft snapshot. */
  setApplied(membership: Membership): void {
    this.members.applied = membership;
    this.propagate();
  }

  /** Called just before an entry is applied. */
  onEntry(entry: Entry): void {
    if (entry.kind === 'membership') this.members.applied = membershipCodec.decode(entry.data);
  }

  /** Updates the transport's peer list, and calls onRemoved if this member has been removed. */
  propagate(): void {
    const { peers, applied, isRemoved } = this.members;
    if (peers) this.options.transport.setPeers(peers, applied.removed ?? []);
    if (isRemoved) this.options.onRemoved?.();
  }

  expire(now: number): void {
    this.changes.expire(now);
  }

  failAll(error: QuorateError): void {
    this.changes.failAll(error);
  }
}
