/** Handles logins and session renewal for a stream that reconnects. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { QuorateError } from '../../base/errors.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import type { Connection } from '../connection/connection.js';
import type { Failure } from '../errors.js';
import { anonymousMetadata } from './identity.js';

/** How long a running stream waits for a late replacement of an expired JWT, and how often it looks. */
const rotationWaitMs = 10_000;
const rotationPollMs = 250;

export class StreamLogin {
  /** The credentials that the latest stream was opened with. */
  sentMetadata = anonymousMetadata;
  /** Identifies the current wait for a login, so that superseded waits are ignored. */
  private wait: object | undefined;
  /** The number of access errors since the last response. */
  private denials = 0;
  /** True once a stream has had a response. */
  private hasRun = false;
  /** The error that ended the stream, while it waits for the token file to change. */
  private expiry: QuorateError | undefined;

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
    const wait = {};
    const pending = this.expiry ? this.waitForRotation(this.expiry, wait) : identity.pending();
    if (!pending) {
      this.sentMetadata = identity.metadata;
      return this.sentMetadata;
    }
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
    if (this.denials++ > ring.size) return false;
    if (identity.renew(denial, this.sentMetadata)) return true;
    if (!this.hasRun || denial.reason !== 'INVALID_TOKEN' || !identity.awaitsRotation) return false;
    this.hasRun = false;
    this.expiry = denial;
    return true;
  }

  /** After a timeout, the stream is opened with the old JWT, and fails as usual. */
  private async waitForRotation(denial: QuorateError, wait: object): Promise<undefined> {
    this.expiry = undefined;
    const end = performance.now() + rotationWaitMs;
    do await sleep(rotationPollMs);
    while (this.wait === wait && performance.now() < end && !this.connection.identity.renew(denial, this.sentMetadata));
    return undefined;
  }

  /** Resets the count of access errors and abandons any wait for a login. Call it after each response and on close. */
  reset(): void {
    this.denials = 0;
    this.hasRun = true;
    this.expiry = undefined;
    this.wait = undefined;
  }
}
