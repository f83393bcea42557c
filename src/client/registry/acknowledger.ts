/** Acknowledges applied revisions to the member that serves a registry watch, so that drains know whom to wait for. */

import { errorMessage } from '../../base/thrown.js';
import { type AcknowledgeResponse, registryService } from '../../wire/proto/gen/quorate.js';
import type { Connection } from '../connection/connection.js';
import type { Endpoint } from '../connection/endpoint.js';
import type { Feedback } from '../watch/resumable-watch.js';

const procedure = {
  method: registryService.acknowledge,
  convert: ({ known }: AcknowledgeResponse): boolean => known,
};

export class Acknowledger implements Feedback {
  /** The member that serves the watch, or undefined while disconnected. */
  private endpoint: Endpoint | undefined;
  /** The latest revision that the consumer has applied. */
  private appliedRevision = 0;
  /** The latest revision that the member has received an acknowledgment for. */
  private acknowledgedRevision = 0;
  /** The ID of the request in flight, or 0. A request to a previous member is abandoned so that it blocks nothing. */
  private call = 0;
  private calls = 0;
  private timer: NodeJS.Timeout | undefined;

  /**
   * @param hasSelector A drain of an instance that the watch does not select waits for the watch's latest change,
   * whatever that was. Such a watch therefore acknowledges every change promptly.
   */
  constructor(
    private readonly connection: Connection,
    private readonly subscriber: string,
    private readonly hasSelector: boolean,
  ) {}

  /** Called when a member starts serving the watch. That member has received no acknowledgments yet. */
  onOpened(endpoint: Endpoint, after: number | undefined): void {
    // A watch that starts with a snapshot may be on a re-created cluster, whose revisions are lower.
    if (after === undefined) this.appliedRevision = 0;
    this.endpoint = endpoint;
    this.acknowledgedRevision = 0;
    this.call = 0;
    this.sendSoon();
  }

  /** Called when the watch is disconnected. */
  onLost(): void {
    this.endpoint = undefined;
    this.stopTimer();
  }

  /** @param urgent Sends immediately, because a drain may be waiting. Otherwise acknowledgments are batched. */
  onApplied(revision: number, urgent: boolean): void {
    if (revision > this.appliedRevision) this.appliedRevision = revision;
    if (urgent) this.send();
    else if (this.hasSelector || this.acknowledgedRevision === 0) this.sendSoon();
    else if (this.mustSend) this.connection.pacer.add(this.send);
  }

  /** Reports a clean shutdown. This is best effort, because members also expire subscribers that disappear. */
  leave(): void {
    if (this.endpoint)
      this.connection.sendFinal(procedure, { subscriber: this.subscriber, leaving: true }, this.endpoint);
    this.onLost();
  }

  private get mustSend(): boolean {
    return this.call === 0 && this.endpoint !== undefined && this.appliedRevision > this.acknowledgedRevision;
  }

  private sendSoon(): void {
    if (this.mustSend) this.timer ??= setTimeout(this.send, this.connection.tuning.acknowledgeMs).unref();
  }

  private readonly send = (): void => {
    const { endpoint, appliedRevision } = this;
    this.stopTimer();
    if (!endpoint || !this.mustSend) return;
    const call = ++this.calls;
    this.call = call;
    const request = { subscriber: this.subscriber, revision: appliedRevision };
    this.connection.unary(procedure, request, {}, endpoint).then(
      (known) => this.onResponse(call, known ? appliedRevision : this.acknowledgedRevision),
      (error: unknown) => {
        this.connection.log.debug({ error: errorMessage(error) }, 'failed to send a watch acknowledgment');
        this.onResponse(call, this.acknowledgedRevision);
      },
    );
  };

  private onResponse(call: number, acknowledgedRevision: number): void {
    if (call !== this.call) return;
    this.call = 0;
    const progress = acknowledgedRevision > this.acknowledgedRevision;
    if (progress) this.acknowledgedRevision = acknowledgedRevision;
    // Send newer revisions immediately. Delay the retry if the last acknowledgment did not get through.
    if (progress && this.appliedRevision > acknowledgedRevision) this.send();
    else this.sendSoon();
  }

  private stopTimer(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    this.connection.pacer.delete(this.send);
  }
}
