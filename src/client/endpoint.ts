/** A member's address and a lazily opened channel to it. */

import type { SentMetadata } from '../net/grpc/call-headers.js';
import type { Method } from '../wire/proto/schema.js';
import type { Transport } from './transport.js';

export class Endpoint {
  private opened: Transport | undefined;
  /** The number of final requests in flight. */
  private farewells = 0;
  private onLastWord: () => void = () => {};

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

  /** Sends a final request that close() waits for. The response is ignored. */
  farewell<Res extends object>(
    method: Method<object, object, object, Res>,
    request: Buffer,
    metadata: SentMetadata,
    deadline: number,
  ): void {
    this.farewells++;
    this.transport.unary(method, request, metadata, deadline, () => {
      this.farewells--;
      if (this.farewells === 0) this.onLastWord();
    });
  }

  /** Closes the channel. Returns a promise if it must first wait for final requests. */
  close(): Promise<void> | undefined {
    const { opened } = this;
    this.opened = undefined;
    if (this.farewells === 0) {
      opened?.close();
      return undefined;
    }
    return new Promise((resolve) => {
      this.onLastWord = () => {
        opened?.close();
        resolve();
      };
    });
  }
}
