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
  /** Called when another connection has become the main one. */
  onReconnected(): void;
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
  /** Both are reused, because a closed transport cancels its calls. */
  private readonly subchannels: Subchannel[] = [];

  constructor(
    readonly address: string,
    private readonly verification: Verification,
    private readonly host: EndpointHost,
  ) {}

  /** The connection for watches, bulk writes, and calls that must reach the same member as those. */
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
   * @param ageMs the age of the member's data. Unless this is given, one as short as an election leaves it good.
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
    if (this.state !== 'down' || sentAt >= this.checkedAt) this.become(staleMs > 0 ? 'stale' : 'good');
  }

  /** @param error DEADLINE_EXCEEDED if a response is overdue */
  onFailure(error: QuorateError): void {
    const { reason } = error;
    // A member without a quorum lets requests time out.
    const isExpected = this.state === 'stale' && performance.now() - this.heardAt < this.host.tuning.watchQuietMs;
    if (this.state === 'foreign' || (reason === 'DEADLINE_EXCEEDED' && isExpected)) return;
    if (reason === 'NO_QUORUM') this.become('stale');
    else if (downReasons.has(reason)) this.become('down', error);
  }

  /** Discards the evidence so far, without moving the client. */
  doubt(): void {
    this.state = 'unknown';
  }

  /** Call this repeatedly while a call or keep-alive is late. If a probe is late too, it opens the second connection. */
  relieve(): void {
    const { probedAt, congestedAt } = this.main;
    if (probedAt !== undefined && congestedAt - probedAt >= spareAfterMs + this.roundTripMs) this.openSpare();
  }

  /** Looks for a better member behind a load balancer, which sends new connections to ready members, but closes no old ones. */
  redial(): void {
    this.openSpare((spare, result) => {
      const { header } = result;
      if (this.state === 'good' || !header || !this.isUsable(result)) return;
      if (header.memberId && header.memberId === this.header?.memberId) return;
      this.spare = this.opened;
      this.opened = spare;
      this.closeSpare();
      this.onResponse(header, performance.now());
      this.host.onReconnected();
    });
  }

  /** Call this repeatedly while there is a second connection. It is closed once it has no purpose. */
  tend(): void {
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
    });
    this.subchannels.push(subchannel);
    return subchannel;
  }

  /** Its failure says nothing about the endpoint, because a member may limit the connections of a client. */
  private openSpare(done?: (spare: Subchannel, result: ProbeResult) => void): void {
    const now = performance.now();
    if (!this.opened?.isConnected || this.quickest !== this.opened || now - this.spareAt < this.host.tuning.deniedMs)
      return;
    if (this.spare?.probedAt !== undefined) return;
    this.closeSpare();
    const spare = this.open();
    [this.spare, this.spareAt] = [spare, now];
    spare.probe();
    if (done) spare.probe((result) => done(spare, result));
    else this.host.onChange();
  }

  private closeSpare(): void {
    this.spare?.disconnect();
    this.spare = undefined;
  }

  private isUsable(result: ProbeResult | undefined): boolean {
    return result !== undefined && !result.header?.staleMs && !this.problemWith(result);
  }

  /** Whatever else rejects the probe will explain that to a call too. */
  private problemWith(result: ProbeResult): QuorateError | undefined {
    const objection = this.verification.objection(result);
    const failure = objection ?? result.failure;
    const error = failure && failureOf(failure, this.address).error;
    return objection || (error && downReasons.has(error.reason)) ? error : undefined;
  }

  private onProbed(result: ProbeResult, sentAt: number): void {
    const { header } = result;
    if (header?.clusterId) this.cluster = clusterOf(header);
    const problem = this.problemWith(result);
    if (!problem) this.onResponse(header, sentAt);
    else this.become(problem.message.endsWith(otherClusterText) ? 'foreign' : 'down', problem);
  }

  private become(state: EndpointState, failure?: QuorateError): void {
    [this.state, this.failure, this.checkedAt] = [state, failure, performance.now()];
    this.host.onChange();
  }
}

export const timedOut = (text: string): QuorateError => new QuorateError('DEADLINE_EXCEEDED', text);
