/** An address, its connections, and its state. Every response and failure is evidence for that state. */
import { QuorateError, type Reason } from '../../base/errors.js';
import type { ResponseHeader } from '../../wire/proto/gen/quorate.js';
import { failureOf } from '../errors.js';
import type { Tuning } from '../options.js';
import { clusterOf, otherClusterText } from './known-cluster.js';
import { Subchannel } from './subchannel.js';
import type { Transport } from './transport.js';
import type { ProbeResult, Verification } from './verification.js';

/**
 * - `unknown`: there is no recent evidence.
 * - `good`: a member with a quorum has responded.
 * - `stale`: a member without a quorum has responded.
 * - `down`: the connection has failed, or the member is stuck, stopping or without usable data.
 * - `foreign`: the address is a learned one, and leads to another cluster.
 */
export type EndpointState = 'unknown' | 'good' | 'stale' | 'down' | 'foreign';

export interface EndpointHost {
  readonly tuning: Tuning;
  open(): Transport;
  onHeader(header: ResponseHeader, previous: ResponseHeader | undefined): void;
  /** Called for all evidence, except while a good endpoint stays good. */
  onChange(): void;
}

/** The errors that concern a member or its connection, and not one request. */
const downReasons = new Set<Reason>([
  'UNREACHABLE',
  'DEADLINE_EXCEEDED',
  'CONNECTION_REJECTED',
  'MEMBER_STOPPING',
  'MEMBER_STARTING',
  'MEMBER_DIFFERS',
]);
/** A probe that waits this much longer than a round trip, or than the longest usual one, opens a second connection. */
const spareAfterMs = 400;
const maxRoundTripMs = 600;
const never = Number.NEGATIVE_INFINITY;

export class Endpoint {
  state: EndpointState = 'unknown';
  /** When the last evidence for the state arrived. All times are by performance.now(). */
  checkedAt = never;
  /** When a member last responded here, and when its data was last current. */
  heardAt = never;
  currentAt = never;
  /** Why the endpoint is down. */
  failure: QuorateError | undefined;
  /** The cluster that last responded here, even if only to a probe (known-cluster.ts). */
  cluster: string | undefined;
  private header: ResponseHeader | undefined;
  private roundTripMs = maxRoundTripMs;
  private opened: Subchannel | undefined;
  /** A second connection. It takes the calls while the main one is congested, or replaces it if it finds a better member. */
  private spare: Subchannel | undefined;
  private spareAt = never;
  /** The two subchannels are reused, because closing a transport would cancel its calls. */
  private readonly subchannels: Subchannel[] = [];

  constructor(
    readonly address: string,
    private readonly verification: Verification,
    private readonly host: EndpointHost,
  ) {}

  /** The connection for watches, large bulk writes, and calls that must reach the same member as those. */
  get main(): Subchannel {
    this.opened ??= this.open();
    return this.opened;
  }

  /** The connection for other calls and for keep-alives. */
  get quickest(): Subchannel {
    return this.spare && this.isCongested && this.isUsable(this.spare.result) ? this.spare : this.main;
  }

  get hasResponded(): boolean {
    return this.heardAt !== never;
  }

  /** True if the same member last responded at both, as at a host name and at its own address. */
  sharesMemberWith(other: Endpoint): boolean {
    return other !== this && Boolean(this.header?.memberId) && this.header?.memberId === other.header?.memberId;
  }

  get hasSpare(): boolean {
    return this.spare !== undefined;
  }

  get isCongested(): boolean {
    return performance.now() - (this.opened?.congestedAt ?? never) < this.host.tuning.hedgeAfterMs;
  }

  /**
   * @param sentAt when the request was sent
   * @param ageMs overrides the header's age. An age in the header that is as short as an election leaves the endpoint good.
   */
  onResponse(header: ResponseHeader | null | undefined, sentAt: number, ageMs?: number): void {
    const [now, previous] = [performance.now(), this.header];
    this.heardAt = now;
    this.roundTripMs = Math.min(this.roundTripMs, now - sentAt);
    if (header) {
      this.header = header;
      this.host.onHeader(header, previous);
    }
    const staleMs = ageMs ?? header?.staleMs ?? 0;
    const limitMs = ageMs === undefined ? this.host.tuning.leaderContactLimitMs : 0;
    this.currentAt = now - staleMs;
    if (this.state === 'good' && staleMs <= limitMs) return;
    // A stuck member may still complete the requests that came before the failed one.
    if (this.state !== 'down' || sentAt >= this.checkedAt) this.setState(staleMs > 0 ? 'stale' : 'good');
  }

  /** @param error DEADLINE_EXCEEDED if a response is overdue */
  onFailure(error: QuorateError): void {
    const { reason } = error;
    // A member without a quorum lets requests time out.
    const isExpected = this.state === 'stale' && performance.now() - this.heardAt < this.host.tuning.watchQuietMs;
    if (this.state === 'foreign' || (reason === 'DEADLINE_EXCEEDED' && isExpected)) return;
    if (reason === 'NO_QUORUM') this.setState('stale');
    else if (downReasons.has(reason)) this.setState('down', error);
  }

  /** Discards the evidence so far, without moving the client. */
  resetState(): void {
    this.state = 'unknown';
  }

  /** Call this repeatedly while a call or keep-alive is late. If a probe is late too, it opens the second connection. */
  openSpareIfCongested(): void {
    const { probedAt, congestedAt } = this.main;
    const isLate = probedAt !== undefined && congestedAt - probedAt >= spareAfterMs + this.roundTripMs;
    if (isLate && this.openSpare()) this.host.onChange();
  }

  /**
   * Opens the second connection, and returns whether it has. Behind a load balancer, which sends new connections to ready
   * members but closes no old ones, it may find a better member.
   */
  openSpare(): boolean {
    const now = performance.now();
    const isBusy = this.quickest === this.spare || this.spare?.probedAt !== undefined;
    if (!this.opened?.isConnected || isBusy || now - this.spareAt < this.host.tuning.deniedMs) return false;
    this.closeSpare();
    [this.spare, this.spareAt] = [this.open(), now];
    this.spare.probe();
    return true;
  }

  /** Call this repeatedly while there is a second connection. It is closed once it has no purpose. */
  closeSpareIfUnused(): void {
    this.main.observe();
    const isOpening =
      this.spare?.probedAt !== undefined && performance.now() - this.spareAt < this.host.tuning.watchQuietMs;
    if (!this.isCongested && !isOpening) this.closeSpare();
  }

  /** Gives up the probe, and lets the connection close once its calls have ended. */
  disconnect(): void {
    this.opened?.disconnect();
  }

  close(): void {
    for (const subchannel of this.subchannels) subchannel.close();
    this.spare = undefined;
  }

  private open(): Subchannel {
    const unused = this.subchannels.find((each) => each !== this.opened);
    if (unused) return unused;
    const subchannel: Subchannel = new Subchannel(this.host.open(), this.verification, (result, sentAt) => {
      if (subchannel === this.opened) this.onProbed(result, sentAt);
      else if (subchannel === this.spare) this.onSpareProbed(result);
    });
    this.subchannels.push(subchannel);
    return subchannel;
  }

  private closeSpare(): void {
    this.spare?.disconnect();
    this.spare = undefined;
  }

  private isUsable(result: ProbeResult | undefined): boolean {
    return result !== undefined && !result.header?.staleMs && !this.problemWith(result);
  }

  /** Ignores errors that concern only the probe. A call gets its own error in that case. */
  private problemWith(result: ProbeResult): QuorateError | undefined {
    const rejection = this.verification.rejectionOf(result);
    const failure = rejection ?? result.failure;
    const error = failure && failureOf(failure, this.address).error;
    return rejection || (error && downReasons.has(error.reason)) ? error : undefined;
  }

  private onProbed(result: ProbeResult, sentAt: number): void {
    const { header } = result;
    if (header?.clusterId) this.cluster = clusterOf(header);
    const problem = this.problemWith(result);
    if (!problem) this.onResponse(header, sentAt);
    else this.setState(problem.message.endsWith(otherClusterText) ? 'foreign' : 'down', problem);
  }

  /** A failure says nothing about the endpoint, because a member may limit the connections of a client. */
  private onSpareProbed(result: ProbeResult): void {
    const { header } = result;
    if (this.state === 'good' || this.state === 'unknown' || !header || !this.isUsable(result)) return;
    if (header.memberId && header.memberId === this.header?.memberId) return;
    [this.opened, this.spare] = [this.spare, this.opened];
    this.closeSpare();
    this.onResponse(header, performance.now());
  }

  private setState(state: EndpointState, failure?: QuorateError): void {
    [this.state, this.failure, this.checkedAt] = [state, failure, performance.now()];
    this.host.onChange();
  }
}

export const timedOut = (text: string): QuorateError => new QuorateError('DEADLINE_EXCEEDED', text);
