/**
 * Decides whether a member without data may help to start a new cluster. An empty cluster that reports itself ready is
 * worse than an outage, so the member never assumes that a silent peer has no data.
 */
import { namesText } from '../../base/conditions/text.js';
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { disasterRecoveryGuide } from '../../base/text/lost-quorum.js';
import type { Handshake, RejectionDetails } from './handshake.js';
import type { PeerLink } from './peer-link.js';
import type { PeerStatus } from './transport.js';

/** Members that start together reach each other sooner, and have nothing to log. */
const noticeMs = 1_000;
/** A wait that lasts this long probably needs a person. */
const warningMs = 10_000;

type Link = Pick<PeerLink, 'name' | 'connected' | 'wasTried' | 'refusal' | 'lastStatus'>;

/** A recovering member may have no log, but it has had one, or has met a member that has. */
export function provesCluster(status: PeerStatus | undefined): boolean {
  return status !== undefined && (status.bootstrapped || status.recovering);
}

export class BootstrapGate {
  private readonly callers = new Map<MemberId, Handshake>();
  private readonly timers: NodeJS.Timeout[] = [];
  private needsAnswers = false;
  private awaitsCallers = false;
  private lastWarning: string | undefined;

  /** @param links a live view of the connections to the peers */
  constructor(
    private readonly links: ReadonlyMap<MemberId, Link>,
    private readonly ownStatus: () => PeerStatus,
    private readonly log: Log,
  ) {}

  /** Waits until every peer has said that it is empty. Without peers, waits for callers, and then calls `onAlone`. */
  wait(onAlone: () => void): void {
    this.needsAnswers = true;
    this.awaitsCallers = true;
    const onNoCallers = () => {
      this.awaitsCallers = false;
      if (this.isUndecided && this.links.size === 0) onAlone();
    };
    this.timers.push(
      setTimeout(() => this.logWait(), noticeMs),
      setTimeout(onNoCallers, limits.bootstrapWaitMs),
      setTimeout(() => this.timers.push(setInterval(() => this.warn(), noticeMs)), warningMs),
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
    if ((this.awaitsCallers && this.links.size === 0) || this.awaited.length > 0) return false;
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

  /** Names the peers that this empty member waits for, if there are any. */
  get waitMessage(): string | undefined {
    if (!this.isUndecided) return undefined;
    const { objections, witnesses, awaited, links } = this;
    // Peers that do not know this member will not send it their data. The history alarm says what to do then.
    if ([...objections.values()].some(({ cause }) => cause === 'sender' || cause === 'addressee')) return undefined;
    const holders = [...new Set([...objections.keys(), ...witnesses.map(({ from }) => from)])];
    if (holders.length === 0) return awaited.length > 0 ? awaitedMessage(namesText(awaited)) : undefined;
    const names = holders.flatMap((id) => links.get(id)?.name ?? []);
    return names.length > 0 ? `the cluster already exists: waiting to catch up from ${namesText(names)}` : undefined;
  }

  /**
   * The peers that have not told this process that they are empty. An answer outlasts its peer, which may die during the
   * first election. That is safe: a cluster that was bootstrapped since then shares a member with every majority, and
   * that member has data, or has restarted and asks again. So answers must be neither stored nor passed on.
   */
  private get awaited(): string[] {
    if (!this.needsAnswers) return [];
    return [...this.links.values()].flatMap(({ name, lastStatus }) =>
      lastStatus && !provesCluster(lastStatus) ? [] : name,
    );
  }

  private get isUndecided(): boolean {
    return !provesCluster(this.ownStatus());
  }

  private logWait(): void {
    const message =
      this.links.size === 0 && this.isUndecided
        ? `empty data directory: waiting up to ${limits.bootstrapWaitMs / 1000} s for members of an existing cluster before starting a new cluster`
        : this.waitMessage;
    if (message) this.log.info({}, message);
  }

  private warn(): void {
    if (!this.isUndecided) this.stop();
    const message = this.waitMessage;
    if (message && message !== this.lastWarning) this.log.warn({}, message);
    this.lastWarning = message;
  }
}

function awaitedMessage(names: string): string {
  return `empty data directory: waiting for ${names}, which may have data. A new cluster starts only once every listed member has reported that it is empty. Start ${names}. If that is impossible, restore a backup (${disasterRecoveryGuide}); or, for an empty cluster, list fewer members in the settings and restart the members`;
}
