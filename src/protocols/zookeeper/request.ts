/** Types of decoded ZooKeeper requests. */

import type { RequiredPermission } from '../../core/model/grant.js';
import type { ZnodeCode, ZnodeOperation } from '../../core/model/znode.js';
import type { Caller } from '../../server/call/caller.js';

/** A request that is served from the member's local state. */
export interface Read {
  readonly kind: 'read';
  /** Returns the required permissions. Called only if authentication or auditing is enabled. */
  needs(caller: Caller): readonly RequiredPermission[];
  /** Sends the events that must precede the reply. */
  before?(): void;
  /** Returns the reply's code, and writes its body if the code is ok. */
  writeReply(): ZnodeCode;
}

export interface Write {
  readonly kind: 'write';
  readonly isMulti: boolean;
  readonly operations: readonly ZnodeOperation[];
  /** The opcode of each operation, which determines the format of its reply. */
  readonly ops: readonly number[];
  /** An upper bound on the write's size in the Raft log. */
  readonly bytes: number;
}

export type Body =
  | Read
  | Write
  /** A request whose reply code is already known after decoding. */
  | { readonly kind: 'settled'; readonly code: ZnodeCode }
  | { readonly kind: 'sync'; readonly path: string }
  | { readonly kind: 'auth'; readonly scheme: string; readonly secret: Buffer }
  | { readonly kind: 'sasl'; readonly token: Buffer }
  | { readonly kind: 'close' | 'unknown' };

export interface Request<Of extends Body = Body> {
  readonly xid: number;
  readonly op: number;
  readonly body: Of;
  readonly receivedAt: number;
  /** True once the member has caught up for this request, after which a denial is final. */
  hasCaughtUp: boolean;
}
