/**
 * A kind of resource that a directory can declare, other than a document. To add one, write a module in `kinds` and
 * list it in `kinds/all.ts`. Parsing, diffs, ownership, pruning, `describe` and the JSON Schema then follow. The
 * resources need the `admin` permission, unless `permissionFor` in core/model/ownership.ts says otherwise.
 */
import type * as z from 'zod';
import type { Cluster } from './cluster.js';
import type { SecretSource } from './fields.js';
import type { SecretValue } from './secret-value.js';

/**
 * `Spec` is an entry of the manifest. `Value` is the same in canonical form: without defaults, with sets sorted, and
 * with a SecretValue for each secret. Two values that mean the same must be deeply equal.
 */
export interface ResourceKind<Spec = unknown, Value extends object = object> {
  readonly kind: string;
  /** The top-level key of the manifest. */
  readonly section: string;
  /** Describes the section in the JSON Schema. */
  readonly description: string;
  readonly spec: z.ZodType<Spec>;
  /** The fields of an entry that hold the path of a file inside the directory. */
  readonly fileFields?: readonly string[];
  /** True for settings that cannot be deleted, only reset. The empty value then counts as absent. */
  readonly hasDefaults?: boolean;
  /** True if each name is a namespace or starts with one. */
  readonly isNamespaced?: boolean;
  /** Throws if the name is invalid, or is not in its canonical form. */
  checkName(name: string): void;
  /** Returns the names that may exist in the cluster. */
  list(cluster: Cluster, namespaces: readonly string[]): Promise<readonly string[]>;
  /** Returns the current values. It must throw rather than omit a resource that exists, and may return others too. */
  read(cluster: Cluster, names: readonly string[]): Promise<Iterable<readonly [string, Value | undefined]>>;
  /** Validates an entry as the cluster would, and returns its canonical form. */
  desired(name: string, spec: Spec, inputs: Inputs<Value>): Value;
  /** Returns the requests that make a change. A run can end after any of them, so each must leave a valid state. */
  steps(change: ResourceChange<Value>, context: StepContext): readonly Step[];
  /** Changes in different lanes are written concurrently, so their order must not matter. By default, there is one lane. */
  laneOf?(change: ResourceChange<Value>): string;
  /** Checks the rules that involve several resources. It runs whenever a plan changes any resource. */
  validate?(outcome: Outcome): AsyncIterable<Violation>;
  /** Returns warnings about changes that are valid, but may not have the intended effect. */
  warnings?(outcome: Outcome): Promise<readonly string[]>;
  /** Converts a value to a manifest entry. By default, the value is the entry. */
  describe?(name: string, value: Value, save: (file: string, text: string) => string): object;
}

export interface Inputs<Value> {
  readonly current: Value | undefined;
  secret(source: SecretSource | string): SecretValue;
  /** Reads a text file inside the directory. */
  file(path: string): string;
}

/** At most one of the values is undefined. */
export interface ResourceChange<Value> {
  readonly name: string;
  readonly current: Value | undefined;
  readonly desired: Value | undefined;
}

export interface StepContext {
  readonly cluster: Cluster;
  /** Skips the trial of changed health checks. */
  readonly force: boolean | undefined;
  /** Tells whether the cluster can validate the documents under a pattern now, which it cannot if they are changing. */
  isStable(pattern: string): boolean;
  /** The author and comment that the timeline records. */
  readonly label: { readonly author?: string | undefined; readonly comment: string };
}

/**
 * The order of an apply. `prepare` adds what documents need, `finish` sets the rules for later changes, and `remove`
 * takes permissions away, in reverse order of the kinds.
 */
export const phases = ['prepare', 'documents', 'finish', 'remove'] as const;

export interface Step {
  readonly phase: (typeof phases)[number];
  run(): Promise<unknown>;
  /** Throws the error that `run` would, without changing anything. */
  dryRun?(): Promise<unknown>;
  /** Tells whether an error may go away once the other steps of the phase have run. */
  isTooEarly?(error: unknown): boolean;
}

/** The cluster before and after a plan, including the resources that the directory does not declare. */
export interface Outcome {
  readonly cluster: Cluster;
  /** Returns the names that the directory declares. */
  declared(kind: ResourceKind): readonly string[];
  changes<Value extends object>(kind: ResourceKind<unknown, Value>): readonly ResourceChange<Value>[];
  /** @param namespace required for a namespaced kind */
  before<Value extends object>(kind: ResourceKind<unknown, Value>, namespace?: string): Promise<Map<string, Value>>;
  after<Value extends object>(kind: ResourceKind<unknown, Value>, namespace?: string): Promise<Map<string, Value>>;
}

export interface Violation {
  readonly message: string;
  /** The resource of the validating kind whose entry is at fault, if there is one. */
  readonly name?: string;
}
