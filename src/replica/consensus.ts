/** Owns the Raft core, and keeps a member that may have lost its data from voting until it has caught up. */
import type { Index, MemberId } from '../base/ids.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import { allMembers } from '../core/raft/membership.js';
import type { Raft } from '../core/raft/raft.js';
import type { RaftMessage, RaftStatus, Ready } from '../core/raft/types.js';
import { FirstContact } from './membership/first-contact.js';
import { OwnHistory } from './membership/own-history.js';
import { RecoveryWatch } from './membership/recovery-watch.js';
import { electionMsOf, type ReplicaOptions } from './options.js';
import { createRaft } from './raft-setup.js';
import { provesCluster } from './transport/bootstrap-gate.js';
import type { PeerStatus } from './transport/transport.js';

/** Number of election timeouts for which a member that has lost data waits for an intact majority. */
const giveUpElections = 5;

export class Consensus {
  readonly raft: Raft;
  readonly history: OwnHistory;
  private cachedStatus: RaftStatus;
  private readonly firstContact: FirstContact;
  private readonly recovery: RecoveryWatch;

  constructor(
    private readonly options: ReplicaOptions,
    nameOf: (id: MemberId) => string,
    machine: () => StateMachine,
  ) {
    this.raft = createRaft(options);
    this.history = new OwnHistory(this.raft, machine, options.transport);
    this.cachedStatus = this.raft.status();
    this.firstContact = new FirstContact(options.stored.fresh);
    this.recovery = new RecoveryWatch({
      log: options.log,
      giveUpMs: giveUpElections * electionMsOf(options),
      silenceTicks: 2 * options.electionTicks,
      nameOf,
      isConnected: (id) => options.transport.isConnected(id),
      onUnrecoverable: (others) => options.onUnrecoverable?.(others),
    });
  }

  /** The status at the last change that Raft reported. Unlike `raft.status()`, it allocates nothing, but can lag. */
  get status(): RaftStatus {
    return this.cachedStatus;
  }

  refreshStatus(): RaftStatus {
    const before = this.cachedStatus;
    this.cachedStatus = this.raft.status();
    this.recovery.onStatus(before, this.cachedStatus);
    return this.cachedStatus;
  }

  /** Returns true until a member that has lost data has applied everything that it may have served before. */
  isRecovering(applied: Index): boolean {
    return this.recovery.isBehind(this.cachedStatus, applied);
  }

  /**
   * Returns true if the peer's messages must be ignored, because its handshake has not been seen yet. Without a log,
   * only this member's own connection shows that a caller is the peer that it knows under that ID.
   */
  isStranger(peer: MemberId): boolean {
    return this.raft.lastIndex === 0 && !this.options.transport.isConnected(peer);
  }

  onHandshake(peer: MemberId, status: PeerStatus): void {
    if (this.firstContact.onConnected(peer, provesCluster(status)) && !this.cachedStatus.recovering) {
      this.options.log.info({}, 'empty data directory in an existing cluster: catching up before voting');
      this.discardUncommittedLog();
    }
    this.recovery.onConnected(peer, status);
  }

  /** Called when a peer rejects this member's log, which is uncommitted, because another history has committed. */
  onOtherHistory(): void {
    this.options.log.info({}, 'the cluster was bootstrapped without this member: catching up before voting');
    this.discardUncommittedLog();
  }

  private discardUncommittedLog(): void {
    // A leader's entries can have arrived earlier in this turn.
    if (this.raft.status().commit > 0) return;
    this.raft.discardUncommittedLog();
    this.cachedStatus = { ...this.cachedStatus, recovering: true };
    this.history.announce();
    this.options.transport.onRecovering?.();
  }

  /** Skips the first election timeout once every peer has connected, unless Raft is paused at that moment. */
  campaignOnceConnected(isPaused: boolean): void {
    const peers = allMembers(this.cachedStatus.membership).filter((id) => id !== this.options.identity.memberId);
    if (this.firstContact.completes(peers) && !isPaused) this.raft.campaignEarly();
  }

  step(message: RaftMessage): void {
    if (this.cachedStatus.recovering) this.recovery.onMessage(message);
    this.raft.step(message);
    this.history.announce();
  }

  /** Takes Raft's pending output. */
  ready(): Ready {
    this.history.announce();
    const ready = this.raft.ready();
    this.firstContact.onReady(ready);
    return ready;
  }

  checkRecovery(now: number): void {
    if (this.cachedStatus.recovering) this.recovery.tick(now, this.raft.status());
  }
}
