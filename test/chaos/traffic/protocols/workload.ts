/** The interface of each protocol's workload. Every method rejects if the outcome is unknown. */
import type { Protocol } from '../../protocol-history.js';

export interface Register {
  readonly name: string;
  /** '' deletes. */
  write(value: string): Promise<void>;
  /** Returns '' if there is nothing. */
  read(): Promise<string>;
}

export interface Workload {
  readonly protocol: Protocol;
  readonly registers: readonly Register[];
  /** Runs `work` if it gets the lock. Returns whether the lock was certainly held throughout. */
  withLock?(work: () => Promise<void>): Promise<boolean>;
}
