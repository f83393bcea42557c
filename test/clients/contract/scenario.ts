import type { ExceptionName } from './exceptions.js';
import type { Stage } from './stage.js';

/** A row of the contract. */
export interface Scenario {
  readonly name: string;
  /** Quotes from the rules in docs/reference/libraries.md that it checks. */
  readonly covers: readonly string[];
  /** The exceptions whose libraries skip it. */
  readonly except?: readonly ExceptionName[];
  /** Makes it the check of an exception: only those libraries run it. */
  readonly only?: ExceptionName;
  /** Runs it with each of a library's servers, gRPC servers or HTTP clients, instead of only the first. */
  readonly each?: 'servers' | 'grpcServers' | 'callers';
  /** Limits `each` to these. */
  readonly among?: readonly string[];
  /** The last release whose libraries, or whose members, fail it. */
  readonly after?: { readonly libraries?: string; readonly members?: string };
  /** Starts it early, because it waits for more than 15 s. */
  readonly isSlow?: boolean;
  run(stage: Stage): Promise<void>;
}
