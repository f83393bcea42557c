import type { Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { invalidToken } from '../../../core/machine/auth/refusals.js';
import { asError } from '../../../core/machine/failure.js';
import type { Rights } from '../../../core/model/rights.js';
import type { StreamingCall } from '../../../server/call/streaming-call.js';
import { eventBytes } from './event-stream.js';
import type { News } from './news.js';
import type { Touched } from './touched.js';

/** One server-sent event stream. While the client is not reading, no events are buffered; only its revision is kept. */
export class EventReader {
  /** The changes that this reader missed. Set only while it catches up. */
  missed: Touched | undefined;
  /** Every change up to this revision has been sent. */
  told = 0;
  rights: Rights;
  private isFull = false;
  private owesReset = false;
  /** Expiry time of the session or token that opened the stream. */
  private readonly endsAtMs: number;

  constructor(
    readonly call: StreamingCall,
    private readonly follow: (after: Revision) => Touched,
  ) {
    const { proven } = call.caller.origin;
    this.endsAtMs = proven?.principal === call.caller.principal ? proven.untilMs : Number.POSITIVE_INFINITY;
    this.rights = call.rights;
    call.onDrain(() => {
      if (!this.isFull) return;
      this.isFull = false;
      this.resume(this.owesReset ? undefined : this.told);
    });
  }

  /** True if the reader is caught up and receives the shared events. */
  get isLive(): boolean {
    return !this.isFull && !this.missed;
  }

  resume(after: number | undefined): void {
    const gap = this.call.revision - (after ?? Number.NaN);
    if (!after || after < 0 || !Number.isInteger(gap) || gap < 0 || gap > limits.eventResumeRevisions) this.reset();
    else {
      this.told = after;
      if (gap > 0) this.missed = this.follow(after as Revision);
    }
  }

  reset(): void {
    const { revision } = this.call;
    this.endCatchUp();
    this.told = revision;
    this.owesReset = this.isFull;
    this.write(eventBytes('reset', { revision }, revision));
  }

  checkRights(): void {
    const before = this.rights;
    this.rights = this.call.rights;
    if (!this.rights.equals(before)) this.reset();
  }

  tell(news: News): void {
    if (this.isFull) return;
    this.told = Math.max(this.told, news.revision);
    const event = news.eventFor(this.rights);
    if (event) this.write(event);
  }

  /** @param more additional events to send with the heartbeat */
  beat(...more: readonly Buffer[]): void {
    const atMs = Date.now();
    if (atMs >= this.endsAtMs && this.call.machine.auth.enabled) this.call.stop(asError(invalidToken));
    else
      this.write(Buffer.concat([eventBytes('heartbeat', { revision: this.call.revision, atMs }, this.told), ...more]));
  }

  write(events: Buffer): void {
    if (this.isFull || this.call.write(events)) return;
    this.isFull = true;
    this.endCatchUp();
  }

  endCatchUp(): void {
    this.missed?.close();
    this.missed = undefined;
  }

  close(): void {
    this.isFull = true;
    this.owesReset = true;
    this.endCatchUp();
  }
}
