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
  /** Runs it with each server of a library, or with one that only some have, and not with the default. */
  readonly servers?: 'all' | 'wsgiref';
  /** The last release whose libraries, or whose members, fail it. */
  readonly after?: { readonly libraries?: string; readonly members?: string };
  /** Starts it early, because it waits for more than 15 s. */
  readonly isSlow?: boolean;
  run(stage: Stage): Promise<void>;
}
