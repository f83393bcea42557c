/** A member's address and a lazily opened channel to it. */

import type { SentMetadata } from '../../net/grpc/call-headers.js';
import type { Method } from '../../wire/proto/schema.js';
import type { Transport } from './transport.js';

export class Endpoint {
  /** True once a member has responded at this address. */
  hasResponded = false;
  private opened: Transport | undefined;
  /** The number of shutdown requests in flight, which close() waits for. */
  private finalRequests = 0;
  private onFinalRequestsDone: () => void = () => {};

  constructor(
    readonly address: string,
    /** The endpoint's index in the ring. */
    public position: number,
    private readonly open: (address: string) => Transport,
  ) {}

  get transport(): Transport {
    this.opened ??= this.open(this.address);
    return this.opened;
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
