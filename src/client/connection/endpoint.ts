/** A member's address and a lazily opened channel to it. */

import type { SentMetadata } from '../../net/grpc/call-headers.js';
import type { ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { Method } from '../../wire/proto/schema.js';
import type { Transport } from './transport.js';

export class Endpoint {
  /** True once a member has responded at this address. */
  hasResponded = false;
  /** When the last response arrived, by performance.now(). Undefined if its connection has been given up. */
  heardAt: number | undefined;
  lastHeader: ResponseHeader | undefined;
  /** The cluster that last responded here, even if only to a probe (known-cluster.ts). */
  cluster: string | undefined;
  /** True while a learned address is known to lead to another cluster. Failover then skips it. */
  isForeign = false;
  /** When the newest call that has had its response was sent, by performance.now(). */
  private answeredCallAt = 0;
  private opened: Transport | undefined;
  /** The transport that replace() has left, whose calls may still finish. */
  private previous: Transport | undefined;
  /** The number of shutdown requests in flight, which close() waits for. */
  private finalRequests = 0;
  private onFinalRequestsDone: () => void = () => {};

  constructor(
    readonly address: string,
    /** The endpoint's index in the ring. */
    public position: number,
    /** Opens a further transport to the address. */
    readonly open: () => Transport,
  ) {}

  get transport(): Transport {
    this.opened ??= this.open();
    return this.opened;
  }

  /** True if a large response was still arriving within the last `ms`. See `Transport.receivingAt`. */
  isReceiving(ms: number): boolean {
    const receivingAt = this.opened?.receivingAt ?? 0;
    return receivingAt > 0 && performance.now() - receivingAt < ms;
  }

  noteResponse(sentAt: number): void {
    this.answeredCallAt = Math.max(this.answeredCallAt, sentAt);
  }

  /**
   * True if the response to a request may be queued behind a large one. It is not if a call that was sent clearly later has
   * had its response. The member then withholds this one, for example because it is cut off and serves only stale reads.
   * @param sentAt by performance.now()
   * @param timeoutMs the time after which the response is overdue
   */
  mayHaveQueued(sentAt: number, timeoutMs: number): boolean {
    return this.isReceiving(timeoutMs) && this.answeredCallAt < sentAt + timeoutMs / 2;
  }

  /** Sends new calls through another transport. */
  replace(transport: Transport): void {
    this.previous?.close();
    this.previous = this.opened;
    this.previous?.disconnect();
    this.opened = transport;
  }

  /** Sends a shutdown request, such as a watch's last report, that close() waits for. The response is ignored. */
  sendFinal<Res extends object>(
    method: Method<object, object, object, Res>,
    request: Buffer,
    metadata: SentMetadata,
    deadline: number,
  ): void {
    this.finalRequests++;
    this.transport.unary(method, request, metadata, deadline, () => {
      this.finalRequests--;
      if (this.finalRequests === 0) this.onFinalRequestsDone();
    });
  }

  /** Closes the channel. Returns a promise if it must first wait for shutdown requests in flight. */
  close(): Promise<void> | undefined {
    const { opened } = this;
    this.opened = undefined;
    this.previous?.close();
    this.previous = undefined;
    if (this.finalRequests === 0) {
      opened?.close();
      return undefined;
    }
    return new Promise((resolve) => {
      this.onFinalRequestsDone = () => {
        opened?.close();
        resolve();
      };
    });
  }
}
