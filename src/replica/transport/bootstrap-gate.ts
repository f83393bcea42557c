/**
 * Decides whether a member without data may help to start a new cluster. An empty cluster that reports itself ready is
 * worse than an outage, so the member is slow to assume that a silent peer has no data.
 */
import { namesText } from '../../base/conditions/text.js';
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import type { Handshake, RejectionDetails } from './handshake.js';
import type { PeerLink } from './peer-link.js';
import type { PeerStatus } from './transport.js';

/** Members that start together reach each other sooner, and have nothing to log. */
const noticeMs = 1_000;

type Link = Pick<PeerLink, 'name' | 'connected' | 'wasTried' | 'refusal'>;

/** A recovering member may have no log, but it has had one, or has met a member that has. */
export function provesCluster(status: PeerStatus | undefined): boolean {
  return status !== undefined && (status.bootstrapped || status.recovering);
}

export class BootstrapGate {
  private readonly callers = new Map<MemberId, Handshake>();
  private readonly timers: NodeJS.Timeout[] = [];
  private isWaiting = false;

  /** @param links a live view of the connections to the peers */
  constructor(
    private readonly links: ReadonlyMap<MemberId, Link>,
    private readonly ownStatus: () => PeerStatus,
    private readonly log: Log,
  ) {}

  /** Gives the members of an existing cluster time to show themselves. Without peers, `onAlone` ends the wait. */
  wait(onAlone: () => void): void {
    const waitMs = this.links.size === 0 ? limits.bootstrapWaitMs : limits.silentMemberWaitMs;
    this.isWaiting = true;
    const onEnd = () => {
      this.isWaiting = false;
      if (!this.isUndecided) return;
      if (this.links.size === 0) onAlone();
      this.logOutcome(waitMs);
    };
    this.timers.push(
      setTimeout(() => this.logWait(waitMs), noticeMs),
      setTimeout(onEnd, waitMs),
    );
  }

  stop(): void {
    for (const timer of this.timers) clearTimeout(timer);
  }

  /** Called for every caller from a cluster with the same name, whether or not it is accepted. */
  onCall(caller: Handshake): void {
    if (!provesCluster(caller)) this.callers.delete(caller.from);
    else if (this.callers.size < limits.members) this.callers.set(caller.from, caller);
  }

  get isOpen(): boolean {
    if (this.isWaiting && (this.links.size === 0 || this.silent.length > 0)) return false;
    const wereTried = [...this.links.values()].every(({ wasTried }) => wasTried);
    return wereTried && this.objections.size === 0 && this.witnesses.length === 0;
  }

  /** The rejections which show that a cluster exists, or that the peer means to start one without this member. */
  get objections(): ReadonlyMap<MemberId, RejectionDetails> {
    const objections = new Map<MemberId, RejectionDetails>();
    for (const [id, { refusal }] of this.links)
      if (refusal && (refusal.cause === 'sender' || provesCluster(refusal.status))) objections.set(id, refusal);
    return objections;
  }

  /** The callers that belong to a cluster, but that this member has no connection to, and so cannot catch up from. */
  get witnesses(): Handshake[] {
    return [...this.callers.values()].filter(({ from }) => !this.links.get(from)?.connected);
  }

  private get silent(): string[] {
    return [...this.links.values()].flatMap(({ name, connected, refusal }) => (connected || refusal ? [] : name));
  }

  private get isUndecided(): boolean {
    return !provesCluster(this.ownStatus());
  }

  private logWait(waitMs: number): void {
    const { silent } = this;
    if (!this.isUndecided || (this.links.size > 0 && silent.length === 0)) return;
    const whom = silent.length > 0 ? `${namesText(silent)}, which may have data,` : 'members of an existing cluster';
    this.log.info(
      { silent },
      `empty data directory: waiting up to ${waitMs / 1000} s for ${whom} before starting a new cluster`,
    );
  }

  private logOutcome(waitMs: number): void {
    const { silent, links } = this;
    // Peers that do not know this member will not send it their data. The history alarm says what to do then.
    if ([...this.objections.values()].some(({ cause }) => cause === 'sender' || cause === 'addressee')) return;
    const objecting = [...this.objections].flatMap(([id, { status }]) => (provesCluster(status) ? id : []));
    const ids = new Set([...objecting, ...this.witnesses.map(({ from }) => from)]);
    const awaited = [...ids].flatMap((id) => links.get(id)?.name ?? []);
    if (awaited.length > 0)
      this.log.warn({ awaited }, `the cluster already exists: waiting to catch up from ${namesText(awaited)}`);
    else if (silent.length > 0 && this.isOpen)
      this.log.warn(
        { silent },
        `no answer from ${namesText(silent)} for ${waitMs / 1000} s: a new cluster starts once a majority of the members is up`,
      );
  }
}
