/** The input of the state machine: a committed log entry, decoded. */
import type { ClusterTime, Index, MemberId, Principal, Term } from '../../base/ids.js';
import type { Command } from './commands/all.js';

/** A decoded command with its client-chosen request id ('' = none). */
export interface Request {
  readonly command: Command;
  readonly requestId: string;
  /** Undefined: a caller without a name. */
  readonly principal?: Principal | undefined;
}

/** Consecutive commands of one origin; request i has sequence firstSequence + i. */
export interface Run {
  readonly member: MemberId;
  readonly incarnation: number;
  readonly firstSequence: number;
  readonly requests: readonly Request[];
}

/** A committed entry, decoded. A no-op or membership entry has no runs and the clock of its predecessor. */
export interface Batch {
  readonly index: Index;
  readonly term: Term;
  /** The machine's clock becomes max(its clock, this). */
  readonly clock: ClusterTime;
  /** Wall-clock time of the leader that made it, milliseconds since 1970, for people to read; 0: not known. Nothing is decided by it but whether a token has ended. */
  readonly wallMs: number;
  readonly runs: readonly Run[];
  /** The level of the cluster from this entry on, unless it is higher already. */
  readonly level?: number;
}
