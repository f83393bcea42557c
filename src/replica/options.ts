/** The dependencies of a replica, supplied by the member process (member.ts) or by the simulator. */

import type { Log } from '../base/log.js';
import type { Random } from '../base/random.js';
import type { Cpu } from '../base/system/cpu.js';
import type { BoundsAt } from '../core/machine/bounds.js';
import type { Command } from '../core/machine/commands/all.js';
import type { Identity, Store, StoredState } from '../storage/store.js';
import type { ReplicaBounds } from './bounds.js';
import type { DiskSettings } from './monitor/disk-thresholds.js';
import type { ReconnectOptions } from './reconnect-window.js';
import type { Transport } from './transport/transport.js';
import type { MemberInfo } from './types.js';

/** Clocks and scheduling, injected so that the simulator can control them. */
export interface Scheduler {
  /** Monotonic milliseconds (performance.now). */
  now(): number;
  /** Unix time in milliseconds (Date.now). */
  wall(): number;
  /** Runs the callback after pending I/O events have been handled (setImmediate). */
  defer(callback: () => void): void;
  /** Runs the callback after the responses so far have been written to their sockets (process.nextTick). */
  afterResponses(callback: () => void): void;
  /** Runs the callback after a delay, and returns a function that cancels it. Defaults to the runtime's timers. */
  readonly after?: (milliseconds: number, callback: () => void) => () => void;
}

export interface ReplicaOptions {
  readonly identity: Identity;
  /** The initial members, from the settings or the join response. The membership in the log takes precedence. */
  readonly members: readonly MemberInfo[];
  /** Whether `members` are the initial voters of a new cluster. False for a joining member. */
  readonly bootstraps?: boolean;
  /**
   * Set if a new cluster must start with authentication enabled (membership/founding.ts). Returns the command for that.
   * @throws FatalError if root's password is unknown
   */
  readonly enableAuth?: (() => Command) | undefined;
  /**
   * True if one parent process starts all members, so that a sole member can campaign at once. Otherwise it waits for its
   * election timer, because its data may be lost or outdated, and members that it does not know of need time to connect.
   */
  readonly isLocalCluster?: boolean;
  readonly incarnation: number;
  readonly store: Store;
  /** The result of store.open(). */
  readonly stored: StoredState;
  readonly transport: Transport;
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  readonly electionTicks: number;
  /** Age at which revisions are compacted. Undefined disables automatic compaction. */
  readonly retentionMs: number | undefined;
  /** Maximum size of the Raft log retained for lagging members. */
  readonly keepLogBytes: number;
  readonly reconnect?: ReconnectOptions;
  /** This member's memory quota, in estimated bytes (core/machine/footprint.ts). Undefined means unlimited. */
  readonly quotaBytes?: number | undefined;
  /** The maximum data size that this member's heap can hold. */
  readonly maxBytes?: number | undefined;
  /** Enables the monitoring of free disk space (disk-space.ts). */
  readonly disk?: DiskSettings | undefined;
  /** Enables the measuring of waits for a CPU (cpu-wait.ts), which then do not count as the disk's time. */
  readonly cpu?: Cpu;
  /** Compares the wall clock with the peers', and corrects it (wall-clocks.ts). */
  readonly comparesClocks?: boolean;
  readonly random: Random;
  readonly scheduler: Scheduler;
  /** For tests only: smaller limits, and the feature levels and limits of other versions (base/levels.ts). */
  readonly bounds?: ReplicaBounds;
  readonly minLevel?: number;
  readonly knownLevel?: number;
  readonly boundsAt?: BoundsAt;
  /** Called on every tick. While it returns false, peers run this member's health checks. */
  readonly isReadyForWork?: () => boolean;
  readonly log: Log;
  /** Called on an error that must stop the member. */
  readonly onFatal: (error: unknown) => void;
  /**
   * Called when this member has lost data and no intact majority remains to recover from; `others` have also lost data.
   * It is called repeatedly until the member stops.
   */
  readonly onUnrecoverable?: (others: readonly string[]) => void;
  /** Called, possibly more than once, when this member has been removed from the cluster and should stop. */
  readonly onRemoved?: () => void;
}

/** Returns the election timeout. */
export function electionMsOf({ electionTicks, tickMs }: Pick<ReplicaOptions, 'electionTicks' | 'tickMs'>): number {
  return electionTicks * tickMs;
}
