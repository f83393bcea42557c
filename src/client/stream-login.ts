/** What a stream that is opened again and again has to do with logins. */

import type { QuorateError } from '../base/errors.js';
import type { SentMetadata } from '../net/grpc/call-headers.js';
import type { Connection } from './connection.js';
import type { Failure } from './errors.js';
import { nameless } from './identity.js';

export class StreamLogin {
  /** With the stream that was opened last. */
  shown = nameless;
  /** Stands for the wait whose end counts. */
  private wait: object | undefined;
  /** Since the last answer. */
  private denials = 0;

  constructor(private readonly connection: Connection) {}

  get isWaiting(): boolean {
    return this.wait !== undefined;
  }

  /** A new session was refused, too: the member may be cut off and not know of it. */
  get doubtsMember(): boolean {
    return this.denials > 1;
  }

  /** What to open the stream with. Undefined: not yet, and `then` is called when the login is over. */
  metadata(then: (failure: Failure | undefined) => void): SentMetadata | undefined {
    if (this.wait) return undefined;
    const { identity } = this.connection;
    const pending = identity.pending();
    if (!pending) {
      this.shown = identity.metadata;
      return this.shown;
    }
    const wait = {};
    this.wait = wait;
    void pending.then((failure) => {
      if (this.wait !== wait) return;
      this.wait = undefined;
      then(failure);
    });
    return undefined;
  }

  /** Whether it is worth opening the stream again. */
  renew(denial: QuorateError): boolean {
    const { ring, identity } = this.connection;
    // One more than there are members: a stream that rests may see two sessions end.
    return this.denials++ <= ring.size && identity.renew(denial, this.shown);
  }

  /** After an answer, and after the end. */
  reset(): void {
    this.denials = 0;
    this.wait = undefined;
  }
}
