/**
 * Reports a consumer's applied revision, rejected documents and request counts to the member that serves its config
 * watch.
 */

import { isDeepStrictEqual } from 'node:util';
import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { type CallCounts, sumOfCounts } from '../../base/documents/outcomes.js';
import { limits } from '../../base/limits.js';
import { errorMessage } from '../../base/thrown.js';
import { ExitCause } from '../../wire/proto/gen/quorate/v1/ExitCause.js';
import {
  configService,
  type HeldBack,
  type ReportPace,
  type ReportRequestIn,
  type ReportResponse,
} from '../../wire/proto/gen/quorate.js';
import type { Connection } from '../connection/connection.js';
import type { Endpoint } from '../connection/endpoint.js';
import type { Feedback } from '../watch/resumable-watch.js';
import type { ConsumerIdentity } from './consumer.js';
import type { ProcessExit } from './exit.js';
import { type CountedRequest, maxCount, RequestTally } from './request-tally.js';

const procedure = { method: configService.report, convert: ({ known }: ReportResponse): boolean => known };
const unpaced: ReportPace = { spreadMs: 0, everyMs: 0 };
const causes = { orderly: ExitCause.EXIT_ORDERLY, crash: ExitCause.EXIT_CRASH, unknown: ExitCause.EXIT_UNKNOWN };

export class Reporter implements Feedback {
  /** True if the watch request told the member to expect reports from this consumer. */
  isOn = false;
  /** Why the process ends, in place of what the client was closed with. */
  exit: ProcessExit | undefined;
  /**
   * Canary analysis queries the members at slightly different times. Without an overlap, it could find the end of the old
   * stream but not the new one, which looks like a crash.
   */
  readonly overlapMs = limits.peerQueryMs;
  /** The member to report to. Undefined while disconnected or if the member does not accept reports. */
  private endpoint: Endpoint | undefined;
  private pace = unpaced;
  /** The revision of the last snapshot or change, and when the consumer first had unapplied changes. */
  private latestRevision = 0;
  private behindSinceMs = 0;
  private resumedAfter = 0;
  private appliedRevision = 0;
  private tookMs = 0;
  private heldBack: HeldBack[] = [];
  private tally = new RequestTally();
  /** True once the program has counted requests itself. Its own definition of an error then applies. */
  private isCountedByProgram = false;
  /** The application's request and error counts from before the last config change was applied. */
  private earlier: CallCounts | undefined;
  private soon: Timer | undefined;
  private counting: Timer | undefined;

  constructor(
    private readonly connection: Connection,
    readonly subscriber: string,
    private readonly consumer: ConsumerIdentity,
  ) {}

  onOpened(endpoint: Endpoint, after: number | undefined): void {
    if (this.isOn) this.endpoint = endpoint;
    this.resumedAfter = after ?? 0;
    // A watch that starts with a snapshot resets the revisions, because a restored cluster may be at a lower one.
    if (after === undefined) [this.appliedRevision, this.latestRevision] = [0, 0];
    else this.sendSoon();
  }

  onLost(): void {
    this.endpoint = undefined;
    this.stopTimers();
  }

  onPace(pace: ReportPace | null): void {
    this.pace = pace ?? unpaced;
  }

  onReceived(revision: number): void {
    if (this.appliedRevision >= this.latestRevision) this.behindSinceMs = performance.now();
    this.latestRevision = revision;
  }

  /** Sets the rejected documents, and reports them if they have changed. */
  setRejected(heldBack: HeldBack[]): void {
    if (!isDeepStrictEqual(heldBack, this.heldBack)) this.sendSoon();
    this.heldBack = heldBack;
  }

  onApplied(revision: number): void {
    if (this.appliedRevision >= this.latestRevision) return;
    this.appliedRevision = Math.min(revision, this.latestRevision);
    const sum = sumOfCounts([this.takeTally(), ...(this.earlier ? [this.earlier] : [])]);
    if (sum.calls <= maxCount) this.earlier = sum;
    this.tookMs = Math.floor(performance.now() - this.behindSinceMs);
    this.sendSoon();
  }

  count(calls: number, errors: number): void {
    this.isCountedByProgram = true;
    this.nextCounts()?.add(calls, errors);
  }

  countAutomatically(request: CountedRequest): void {
    if (!this.isCountedByProgram) this.nextCounts()?.addRequest(request);
  }

  /** Reports how the watch ends, best effort. Without it, canary analysis treats the end of the watch as a crash. */
  leave(previous?: Endpoint): void {
    const { consumer } = this;
    consumer.counters.delete(this);
    if (!this.endpoint) return;
    const exit = this.exit ?? consumer.exit;
    const ending = {
      leaving: exit?.cause !== 'crash',
      exitCause: exit && causes[exit.cause],
      exitReason: exit?.reason,
    };
    const request = { ...this.takeReport(), ...ending };
    for (const endpoint of [this.endpoint, previous])
      if (endpoint) this.connection.sendFinal(procedure, request, endpoint);
    this.onLost();
  }

  sendSoon(): void {
    if (this.soon || !this.endpoint) return;
    const { tuning, random } = this.connection;
    this.soon = setLongTimeout(() => this.send(), tuning.acknowledgeMs + random() * this.pace.spreadMs).unref();
  }

  /** Schedules a report and returns its counts, or undefined if no member takes any. */
  private nextCounts(): RequestTally | undefined {
    if (this.pace.everyMs === 0 || !this.endpoint) return undefined;
    this.sendCountsLater();
    return this.tally;
  }

  private takeTally(): CallCounts {
    const { tally } = this;
    this.tally = new RequestTally();
    return tally;
  }

  private sendCountsLater(): void {
    this.counting ??= setLongTimeout(() => this.send(), this.pace.everyMs).unref();
  }

  private send(): void {
    const { endpoint } = this;
    this.stopTimers();
    if (!endpoint) return;
    this.connection.unary(procedure, this.takeReport(), {}, endpoint).then(
      // Retry if the member does not know the watch, because the report may have arrived first.
      (known) => known || this.sendSoon(),
      (error: unknown) => {
        this.connection.log.debug({ error: errorMessage(error) }, 'failed to send a watch report');
        this.sendSoon();
      },
    );
    if (this.tally.calls > 0) this.sendCountsLater();
  }

  /** Builds the next report. Counts are sent at most once, because losing some does not change the error rate. */
  private takeReport(): ReportRequestIn {
    const { subscriber, appliedRevision, heldBack } = this;
    // The member attributes a report's counts to the previously reported revision. Requests served since a config
    // change therefore wait for the next report.
    const { calls, errors, outcomes } = this.earlier ?? this.takeTally();
    this.earlier = undefined;
    // A consumer that has applied every change is also current up to the revision that the watch resumed after.
    const revision =
      appliedRevision >= this.latestRevision ? Math.max(appliedRevision, this.resumedAfter) : appliedRevision;
    const { instances } = this.consumer;
    const counts = { calls, errors, outcomes: outcomes && { ...outcomes, durations: [...outcomes.durations] } };
    return { subscriber, revision, heldBack, ...counts, instances, tookMs: Math.min(this.tookMs, maxCount) };
  }

  private stopTimers(): void {
    this.soon?.cancel();
    this.counting?.cancel();
    this.soon = undefined;
    this.counting = undefined;
  }
}
