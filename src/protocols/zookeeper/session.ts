import { createHash, randomBytes } from 'node:crypto';
import { QuorateError } from '../../base/errors.js';
import { type LeaseId, MEMBER, type Principal } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { PASSWORD_BYTES } from '../../foreign/zookeeper/records.js';
import type { Replica } from '../../replica/types.js';
import { submitAsMember } from '../../replica/writes/submit.js';
import type { KeepAliveBatcher } from '../../server/grpc/keep-alive.js';

/**
 * A ZooKeeper session, as held by one connection.
 *
 * A client assumes that it holds its locks until it has heard nothing for two thirds of its session timeout. So the
 * server may only send to it during the first third after a confirmed renewal, measured from when the renewal was
 * requested. The client then always gives up before its lease can expire.
 *
 * A watch event restarts the client's timer too, so an event for a quiet client may need a renewal of its own. See
 * extend().
 */
export class Session {
  readonly timeoutMs: number;
  /**
   * The session's epoch (see SessionState). 0 means a *local* session, known only to this connection. Callers without
   * permissions get one, because they must not write to the Raft log.
   */
  epoch = 0;
  /** The user that this connection has recorded as the session's owner. */
  private owner: Principal | undefined;
  private renewedAt = performance.now();
  /** When the renewal in flight was requested. */
  private renewingSince: number | undefined;
  private heardAt = this.renewedAt;
  private sentAt = this.renewedAt;
  /** True if the lease was renewed for a watch event, and the client has sent nothing since. */
  private isExtended = false;
  /**
   * The amount by which the lease TTL exceeds the session timeout. Half of this time lets several requests share one
   * lease renewal, and the other half is a safety margin.
   */
  private readonly slackMs: number;

  constructor(
    private readonly replica: Replica,
    private readonly renewals: KeepAliveBatcher,
    requestedMs: number,
    readonly id = newId(),
    readonly password: Buffer = randomBytes(PASSWORD_BYTES),
  ) {
    this.timeoutMs = Math.min(Math.max(requestedMs, limits.zookeeperMinTimeoutMs), limits.zookeeperMaxTimeoutMs);
    this.slackMs = Math.min(Math.floor(this.timeoutMs / 6), limits.zookeeperSlackMs);
  }

  get isLocal(): boolean {
    return this.epoch === 0;
  }

  /** Whether the session has expired or moved to another connection. */
  isLost(now: number): boolean {
    if (!this.isLocal && this.replica.machine.sessionOf(this.id)?.epoch !== this.epoch) return true;
    return now - this.renewedAt > this.timeoutMs + this.slackMs;
  }

  /**
   * Whether a renewal is overdue, which suggests that this member is partitioned. On its own, the client would fail
   * over too late to keep its session.
   */
  isStalled(now: number): boolean {
    return now - (this.renewingSince ?? now) > this.timeoutMs / 3;
  }

  /**
   * Whether only extend() keeps the session alive, although its client has been silent for the timeout and has had the
   * time to give up its locks since the last event. The caller should end it.
   */
  isAbandoned(now: number): boolean {
    const { heardAt, sentAt, timeoutMs, slackMs } = this;
    return this.isExtended && now > Math.max(heardAt + timeoutMs, sentAt + (2 * timeoutMs) / 3) + slackMs;
  }

  maySendReply(now: number): boolean {
    return now - this.renewedAt < this.timeoutMs / 3 + this.slackMs / 2;
  }

  /**
   * A session without ephemeral nodes holds no lock, so its events need no renewal. Its client can only come to believe
   * in a lock through a reply.
   */
  maySendEvents(now: number): boolean {
    return !this.replica.machine.leaseHasKeys(this.id) || (this.maySendReply(now) && !this.isSilent(now));
  }

  onSent(now: number): void {
    this.sentAt = now;
  }

  /** Records activity from the client. Returns the renewal's promise if this call starts one. */
  touch(now: number): Promise<void> | undefined {
    this.heardAt = now;
    this.isExtended = false;
    if (this.isLocal) this.renewedAt = now;
    return this.renewingSince !== undefined || now - this.renewedAt < this.slackMs / 2 ? undefined : this.renew(now);
  }

  /**
   * Renews the lease so that events can be sent, unless the client has been silent for its timeout: events must not
   * keep a dead client's locks forever. Returns the renewal's promise if this call starts one.
   */
  extend(now: number): Promise<void> | undefined {
    if (this.renewingSince !== undefined || this.isSilent(now)) return undefined;
    this.isExtended = true;
    return this.renew(now);
  }

  private isSilent(now: number): boolean {
    return now - this.heardAt >= this.timeoutMs;
  }

  private renew(now: number): Promise<void> {
    this.renewingSince = now;
    return this.renewals.renew(this.id, MEMBER).then((isAlive) => {
      this.renewingSince = undefined;
      if (isAlive) this.renewedAt = now;
    });
  }

  /** Whether the logged-in user has yet to be recorded as the session's owner. */
  hasNewOwner(user: Principal | undefined): boolean {
    return user !== undefined && user !== this.owner;
  }

  /** Replicates a local session to the cluster, or records its new owner. */
  async establish(user: Principal | undefined): Promise<void> {
    try {
      await this.replicate(this.epoch, this.timeoutMs + this.slackMs, this.hasNewOwner(user) ? user : undefined);
    } catch (error) {
      if (!(error instanceof QuorateError) || error.reason !== 'NO_SPACE' || this.replica.machine.znodes.isActive)
        throw error;
      const reason = "the cluster's first ZooKeeper session must index all keys that are valid znode paths";
      throw new QuorateError(error.reason, `${reason}; ${error.message}`, error.metadata);
    }
  }

  /**
   * Takes the session over from its previous connection. This member must have caught up first. Resolves to false if
   * the session has expired or the password is wrong.
   */
  async takeOver(): Promise<boolean> {
    const known = this.replica.machine.sessionOf(this.id);
    if (known?.passwordHash !== this.passwordHash) return false;
    await this.replicate(known.epoch, this.timeoutMs + this.slackMs);
    return true;
  }

  async end(): Promise<void> {
    const { epoch } = this;
    // Reset the epoch first, so that isLost() does not treat the session's removal as an expiry.
    this.epoch = 0;
    if (epoch > 0) await this.replicate(epoch, 0);
  }

  private get passwordHash(): string {
    return createHash('sha256').update(this.password).digest('base64');
  }

  private async replicate(epoch: number, ttlMs: number, owner?: Principal): Promise<void> {
    const { id, passwordHash } = this;
    const requestedAt = performance.now();
    const command = {
      kind: 'znodeSession',
      id,
      epoch,
      ttlMs,
      passwordHash,
      ...(owner !== undefined && { owner }),
    } as const;
    const { error } = await submitAsMember(this.replica, command, {
      deadlineMs: requestedAt + limits.zookeeperWaitMs,
      // The epoch must change together with the state, or isLost() could see a session that was taken over.
      done: (submission) => {
        if (submission.error) return;
        if (ttlMs > 0 && (epoch === 0 || owner === undefined)) this.epoch = epoch + 1;
        this.owner = owner;
        this.renewedAt = requestedAt;
      },
    });
    if (error) throw error;
  }
}

/** Returns a random positive 64-bit session ID. */
function newId(): LeaseId {
  return ((randomBytes(8).readBigUInt64BE() >> 1n) | 1n).toString(16) as LeaseId;
}
