/** Determines the history that this member belongs to, and tells the transport when that changes. */
import type { MemberId } from '../../base/ids.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Raft } from '../../core/raft/raft.js';
import {
  type ClusterHistory,
  committedHistory,
  historyText,
  isCommitted,
  pendingHistory,
} from '../transport/history.js';
import type { Transport } from '../transport/transport.js';

export class OwnHistory {
  /** A member without data belongs to its leader's history, so that it cannot follow two clusters at once. */
  private followed: { readonly leader: MemberId; readonly history: ClusterHistory } | undefined;
  private announced = '';
  private isFinal = false;

  constructor(
    private readonly raft: Raft,
    private readonly machine: () => StateMachine,
    private readonly transport: Pick<Transport, 'statusOf' | 'onHistoryChanged'>,
  ) {}

  /** Undefined if this member has no log and no leader. */
  get current(): ClusterHistory | undefined {
    const { raft } = this;
    const { commit, leader, membership } = raft.status();
    if (commit > 0) return committedHistory(raft.committedMembership, this.machine().era);
    if (this.followed?.leader !== leader) {
      const history = leader === undefined ? undefined : this.transport.statusOf(leader)?.history;
      this.followed = leader !== undefined && isCommitted(history) ? { leader, history } : undefined;
    }
    const { firstTerm } = raft;
    return this.followed?.history ?? (firstTerm === undefined ? undefined : pendingHistory(membership, firstTerm));
  }

  /** Call it after Raft has taken an input, and before its next input or output. */
  announce(): void {
    if (this.isFinal) return;
    this.isFinal = this.raft.committedMembership.historyId !== undefined;
    const text = historyText(this.current);
    if (text === this.announced) return;
    this.announced = text;
    this.transport.onHistoryChanged?.();
  }
}
