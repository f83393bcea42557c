/** One member's address and the channel to it, opened when it is first needed. */

import type { SentMetadata } from '../net/grpc/call-headers.js';
import type { Method } from '../wire/proto/schema.js';
import type { Transport } from './transport.js';

export class Endpoint {
  private opened: Transport | undefined;
  /** Last words that are on their way. */
  private farewells = 0;
  private onLastWord: () => void = () => {};

  constructor(
    readonly address: string,
    /** In the ring. */
    public position: number,
    private readonly open: (address: string) => Transport,
  ) {}

  get transport(): Transport {
    this.opened ??= this.open(this.address);
    return this.opened;
  }

  /** Sends something that is still to arrive when the client is closed at once; nobody hears of the answer. */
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

  /** The promise is for last words that are on their way. */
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
