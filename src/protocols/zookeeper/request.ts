/** A request after it was decoded. */

import type { Need } from '../../core/model/grant.js';
import type { ZnodeCode, ZnodeOperation } from '../../core/model/znode.js';
import type { Caller } from '../../server/call/caller.js';

/** Is answered from what the member holds. */
export interface Read {
  readonly kind: 'read';
  /** Asked only while users or the audit are on. */
  needs(caller: Caller): readonly Need[];
  /** Sends the events that must precede the reply. */
  before?(): void;
  /** Writes the body of the reply, if it returns ok. */
  answer(): ZnodeCode;
}

export interface Write {
  readonly kind: 'write';
  readonly isMulti: boolean;
  readonly operations: readonly ZnodeOperation[];
  /** By which each of them was asked for: that decides the form of its reply. */
  readonly ops: readonly number[];
  /** What it takes in the log, at most. */
  readonly bytes: number;
}

export type Body =
  | Read
  | Write
  /** The reply is known already. */
  | { readonly kind: 'settled'; readonly code: ZnodeCode }
  | { readonly kind: 'sync'; readonly path: string }
  | { readonly kind: 'auth'; readonly scheme: string; readonly secret: Buffer }
  | { readonly kind: 'close' | 'unknown' };

export interface Request<Of extends Body = Body> {
  readonly xid: number;
  readonly body: Of;
  readonly takenAt: number;
  /** The member has caught up for it, so a denial is final. */
  hasCaughtUp: boolean;
}
