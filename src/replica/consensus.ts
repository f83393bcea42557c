/** Owns the Raft core, and keeps a member that may have lost its data from voting until it has caught up. */
import type { Index, MemberId } from '../base/ids.js';
import { allMembers } from '../core/raft/membership.js';
import type { Raft } from '../core/raft/raft.js';
import type { RaftMessage, RaftStatus, Ready } from '../core/raft/types.js';
import { FirstContact } from './membership/first-contact.js';
import { RecoveryWatch } from './membership/recovery-watch.js';
import { electionMsOf, type ReplicaOptions } from './options.js';
import { createRaft } from './raft-setup.js';
import type { PeerStatus } from './transport/transport.js';

/** Number of election timeouts for which a member that has lost data waits for an intact majority. */
const giveUpElections = 5;

export class Consensus {
  private core: Raft;
  private cachedStatus: RaftStatus;
  private readonly firstContact: FirstContact;
  private readonly recovery: RecoveryWatch;

  constructor(
    private readonly options: ReplicaOptions,
    nameOf: (id: MemberId) => string,
  ) {
    this.core = createRaft(options, options.stored.hardState);
    this.cachedStatus = this.core.status();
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

  /** Do not keep a reference across events, because onHandshake() may replace the core. */
  get raft(): Raft {
    return this.core;
  }

  /** The status at the last change that Raft reported. Unlike `raft.status()`, it allocates nothing, but can lag. */
  get status(): RaftStatus {
    return this.cachedStatus;
  }

  refreshStatus(): RaftStatus {
    const before = this.cachedStatus;
    this.cachedStatus = this.core.status();
    this.recovery.onStatus(before, this.cachedStatus);
    return this.cachedStatus;
  }

  /** Returns true until a member that has lost data has applied everything that it may have served before. */
  isRecovering(applied: Index): boolean {
    return this.recovery.isBehind(this.cachedStatus, applied);
  }

  /** Returns true if the peer's messages must be ignored, because its handshake has not been seen yet. */
  isStranger(peer: MemberId): boolean {
    return this.firstContact.isStranger(peer);
  }

  onHandshake(peer: MemberId, status: PeerStatus): void {
    if (this.firstContact.onConnected(peer, status.bootstrapped) && !this.cachedStatus.recovering) {
      this.options.log.info({}, 'empty data directory in an existing cluster: catching up before voting');
      this.core = createRaft(this.options, { ...this.options.stored.hardState, recovering: true });
      this.cachedStatus = this.core.status();
    }
    this.recovery.onConnected(peer, status);
  }

  /** Skips the first election timeout once every peer has connected, unless Raft is paused at that moment. */
  campaignOnceConnected(isPaused: boolean): void {
    const peers = allMembers(this.cachedStatus.membership).filter((id) => id !== this.options.identity.memberId);
    if (this.firstContact.completes(peers) && !isPaused) this.core.campaignEarly();
  }

  step(message: RaftMessage): void {
    if (this.cachedStatus.recovering) this.recovery.onMessage(message);
    this.core.step(message);
  }

  /** Takes Raft's pending output. */
  ready(): Ready {
    const ready = this.core.ready();
    this.firstContact.onReady(ready);
    return ready;
  }

  checkRecovery(now: number): void {
    if (this.cachedStatus.recovering) this.recovery.tick(now, this.core.status());
  }
}
