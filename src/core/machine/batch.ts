/** The input of the state machine: a committed log entry, decoded. */

import type { ClusterTime, Index, MemberId, Principal, Term } from '../../base/ids.js';
import type { MembershipNote } from '../model/change-entry.js';
import type { EraStart } from '../model/era.js';
import type { Command } from './commands/all.js';

/** A decoded command with its client-chosen request id ('' = none). */
export interface CommandRequest {
  readonly command: Command;
  readonly requestId: string;
  /** A hash of the request's operation and targets. A retry must have the same one, if both requests have one. */
  readonly fingerprint?: number | undefined;
  /** Undefined for an anonymous caller. */
  readonly principal?: Principal | undefined;
}

/**
 * Consecutive commands from one incarnation of a member's process. Request i has the sequence number firstSequence + i.
 */
export interface CommandRun {
  readonly member: MemberId;
  readonly incarnation: number;
  readonly firstSequence: number;
  readonly requests: readonly CommandRequest[];
}

/** The leader's notice that a member cannot keep up with new connections, or recently could not. */
export interface OverloadNotice {
  /** When a member was last overloaded, or 0 if the notice is only about a backlog. */
  readonly lastAt: ClusterTime;
  /** A member that is not overloaded has yet to serve connections that arrived from then on. From feature level 22. */
  readonly waitingSince?: ClusterTime;
  /** The members that are serving their clients, and since when they have done so without interruption. */
  readonly steady: readonly { readonly member: MemberId; readonly since: ClusterTime }[];
}

/** A decoded committed entry. A no-op or membership entry has no commands and repeats the previous entry's clock. */
export interface Batch {
  readonly index: Index;
  readonly term: Term;
  /** The cluster clock advances to this time. It never moves backward. */
  readonly clock: ClusterTime;
  /**
   * The leader's wall-clock time when it created the entry, in Unix milliseconds, or 0 if unknown. Used for displayed
   * timestamps and to check token expiry and the window for rollbacks without review.
   */
  readonly wallMs: number;
  readonly runs: readonly CommandRun[];
  readonly overload?: OverloadNotice | undefined;
  /** True while the leader cannot reach a member that may be running, and shortly afterward. */
  readonly partitioned?: true | undefined;
  /** Raises the cluster's feature level from this entry on. A lower level is ignored. */
  readonly level?: number;
  readonly era?: EraStart | undefined;
  readonly membership?: MembershipNote | undefined;
}
