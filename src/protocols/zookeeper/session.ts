import { createHash, randomBytes } from 'node:crypto';
import { QuorateError } from '../../base/errors.js';
import { type LeaseId, MEMBER, type Principal } from '../../base/ids.js';
import { since } from '../../base/levels.js';
import { limits } from '../../base/limits.js';
import { asError } from '../../core/machine/failure.js';
import type { OutcomeCallback, Replica } from '../../replica/types.js';
import type { KeepAliveBatcher } from '../../server/grpc/keep-alive.js';
import { PASSWORD_BYTES } from './jute/records.js';

/**
 * A session as one connection holds it.
 *
 * A client believes in its locks until it has heard nothing for two thirds of its timeout. So it may only be sent something in the first third after a
 * renewal that the cluster has confirmed, counted from when that was asked for: then it has given up before its lease can end.
 */
export class Session {
  readonly timeoutMs: number;
  /** See SessionState. 0: it is *local*, known to this connection alone, since strangers must not write to the log. */
  epoch = 0;
  /** The user that this connection has recorded as the session's owner. */
  private owner: Principal | undefined;
  private renewedAt = performance.now();
  /** When the renewal that is under way was asked for. */
  private renewingSince: number | undefined;
  /** Its lease is so much longer than its timeout. One half lets requests share a renewal, the other is a margin. */
  private readonly slackMs: number;

  constructor(
    private readonly replica: Replica,
    private readonly renewals: KeepAliveBatcher,
    wishedMs: number,
    readonly id = newId(),
    readonly password: Buffer = randomBytes(PASSWORD_BYTES),
  ) {
    this.timeoutMs = Math.min(Math.max(wishedMs, limits.zookeeperMinTimeoutMs), limits.zookeeperMaxTimeoutMs);
    this.slackMs = Math.min(Math.floor(this.timeoutMs / 6), limits.zookeeperSlackMs);
  }

  get isLocal(): boolean {
    return this.epoch === 0;
  }

  /** It has expired, or moved to another connection. */
  isLost(now: number): boolean {
    if (!this.isLocal && this.replica.machine.sessionOf(this.id)?.epoch !== this.epoch) return true;
    return now - this.renewedAt > this.timeoutMs + this.slackMs;
  }

  /** This member may be cut off. Left to itself, the client would try another one only when it is too late for its session. */
  isStalled(now: number): boolean {
    return now - (this.renewingSince ?? now) > this.timeoutMs / 3;
  }

  maySend(now: number): boolean {
    return now - this.renewedAt < this.timeoutMs / 3 + this.slackMs / 2;
  }

  /** The client was heard. @returns the renewal, if this begins one */
  touch(now: number): Promise<void> | undefined {
    if (this.isLocal) this.renewedAt = now;
    if (this.renewingSince !== undefined || now - this.renewedAt < this.slackMs / 2) return undefined;
    this.renewingSince = now;
    return this.renewals.renew(this.id, MEMBER).then((isAlive) => {
      this.renewingSince = undefined;
      if (isAlive) this.renewedAt = now;
    });
  }

  /** Whether a user has logged in whom the cluster does not yet have as the session's owner. */
  hasNewOwner(user: Principal | undefined): boolean {
    return user !== undefined && user !== this.owner && this.replica.machine.level >= since.leaseOwners;
  }

  /** Makes a local session known to the cluster, or records a new owner. */
  async establish(user: Principal | undefined): Promise<void> {
    try {
      await this.replicate(this.epoch, this.timeoutMs + this.slackMs, this.hasNewOwner(user) ? user : undefined);
    } catch (error) {
      if (!(error instanceof QuorateError) || error.reason !== 'NO_SPACE' || this.replica.machine.znodes.isActive)
        throw error;
      const why = "the cluster's first ZooKeeper session builds an index of all keys that are paths";
      throw new QuorateError(error.reason, `${why}; ${error.message}`, error.metadata);
    }
  }

  /** Takes it from the connection that had it; this member must have caught up. Resolves with false if it is gone, or the password is wrong. */
  async takeOver(): Promise<boolean> {
    const known = this.replica.machine.sessionOf(this.id);
    if (known?.passwordHash !== this.passwordHash) return false;
    await this.replicate(known.epoch, this.timeoutMs + this.slackMs);
    return true;
  }

  async end(): Promise<void> {
    const { epoch } = this;
    // From here on its absence is no loss.
    this.epoch = 0;
    if (epoch > 0) await this.replicate(epoch, 0);
  }

  private get passwordHash(): string {
    return createHash('sha256').update(this.password).digest('base64');
  }

  private replicate(epoch: number, ttlMs: number, owner?: Principal): Promise<void> {
    const { id, passwordHash } = this;
    const askedAt = performance.now();
    return new Promise((resolve, reject) => {
      const done: OutcomeCallback = (error, outcome) => {
        const failure = outcome?.result.kind === 'error' ? asError(outcome.result) : error;
        if (failure) return reject(failure);
        if (ttlMs > 0 && (epoch === 0 || owner === undefined)) this.epoch = epoch + 1;
        this.owner = owner;
        this.renewedAt = askedAt;
        resolve();
      };
      const command = {
        kind: 'znodeSession',
        id,
        epoch,
        ttlMs,
        passwordHash,
        ...(owner !== undefined && { owner }),
      } as const;
      this.replica.submit(command, '', askedAt + limits.zookeeperWaitMs, done, undefined, MEMBER);
    });
  }
}

/** Positive and never 0. */
function newId(): LeaseId {
  return ((randomBytes(8).readBigUInt64BE() >> 1n) | 1n).toString(16) as LeaseId;
}
