/** A mutant is a small edit that introduces a classic bug, with the checks that must detect it. */
import type { Workload } from '../workloads.js';

/** `find` occurs exactly once in the file. */
export interface Edit {
  /** Relative to the project root. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

export interface Mutant {
  readonly name: string;
  /** What the mutated code does wrong, in one sentence. */
  readonly plants: string;
  /** The rule that the mutant breaks, with its source or a known occurrence of the bug. */
  readonly why: string;
  /** Several edits are needed if the code enforces the rule in several places. */
  readonly edits: readonly Edit[];
  /** The mutant survives unless it is detected within this many seeds. */
  readonly seeds: number;
  /** Skip the seeds that lack one of these workloads. They still count toward `seeds`. */
  readonly with?: readonly Workload[];
  /** Run the simulator with authentication instead of without. */
  readonly users?: true;
  /** Run the fleet simulator instead of the cluster's. */
  readonly fleet?: true;
  /** Run the client's simulator instead of the cluster's. */
  readonly client?: true;
  /** Run the fleet's or the client's stored scenarios whose title contains this text. */
  readonly stored?: string;
  /** One of these checkers must detect the mutant. If undefined, any checker may. */
  readonly expect?: readonly string[];
  /** For a mutant that the simulator cannot detect: the unit test file that must fail instead, and the reason. */
  readonly unit?: { readonly test: string; readonly because: string };
}
