/** Handles logins and session renewal for a stream that reconnects. */

import type { QuorateError } from '../base/errors.js';
import type { SentMetadata } from '../net/grpc/call-headers.js';
import type { Connection } from './connection.js';
import type { Failure } from './errors.js';
import { anonymousMetadata } from './identity.js';

export class StreamLogin {
  /** The credentials that the latest stream was opened with. */
  sentMetadata = anonymousMetadata;
  /** Identifies the current wait for a login, so that superseded waits are ignored. */
  private wait: object | undefined;
  /** The number of access errors since the last response. */
  private denials = 0;

  constructor(private readonly connection: Connection) {}

  get isWaiting(): boolean {
    return this.wait !== undefined;
  }

  /** True if a renewed session was also rejected. The member may be partitioned and not know the session. */
  get shouldFailOver(): boolean {
    return this.denials > 1;
  }

  /**
   * Returns the metadata to open the stream with. If a login is needed first, returns undefined and calls `then`
   * afterward.
   */
  metadata(then: (failure: Failure | undefined) => void): SentMetadata | undefined {
    if (this.wait) return undefined;
    const { identity } = this.connection;
    const pending = identity.pending();
    if (!pending) {
      this.sentMetadata = identity.metadata;
      return this.sentMetadata;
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

  /** Renews the credentials after an access error. Returns true if the stream should be reopened. */
  renew(denial: QuorateError): boolean {
    const { ring, identity } = this.connection;
    // Allow one retry per member plus one, because an idle stream may outlive two login sessions.
    return this.denials++ <= ring.size && identity.renew(denial, this.sentMetadata);
  }

  /** Resets the count of access errors and abandons any wait for a login. Call it after each response and on close. */
  reset(): void {
    this.denials = 0;
    this.wait = undefined;
  }
}
