/** The parts of a plan. */
import type { ResourceRef } from '../../core/model/ownership.js';
import { sha256 } from '../../terminal/folder/comparison.js';
import { difference, diffLines } from '../../terminal/output/diff-text.js';
import type { Step } from './resource-kind.js';

export interface Change extends ResourceRef {
  /** A release is aborted, and a proposal withdrawn, if its content is no longer wanted. */
  readonly action: 'create' | 'update' | 'delete' | 'abort' | 'withdraw';
  readonly notes: readonly string[];
  /** Unified hunks. They never contain a secret. */
  readonly diff: readonly string[];
  /** Changes if the resource, the wanted content or the way to publish it changes. It does not depend on a secret. */
  readonly fingerprint: string;
  /** Set if the change has been submitted, and needs no further request. */
  readonly pending?: Pending | undefined;
  /** True if the change cannot be submitted until a release or proposal has ended. */
  readonly deferred?: boolean | undefined;
}

/** A release or proposal that has not ended. */
export interface Pending {
  readonly kind: 'release' | 'proposal';
  readonly namespace: string;
  readonly id: number;
}

export interface PlannedStep extends Step {
  /** Names what the step changes, for the progress and for errors. */
  readonly subject: string;
  /** Steps of the same kind in different lanes run concurrently. Steps without a lane run one at a time. */
  readonly lane?: { readonly kind: string; readonly name: string };
  /** Returns the release or proposal that the step has started, if any. */
  run(): Promise<Pending | undefined>;
}

export function idOf({ kind, name }: ResourceRef): string {
  return `${kind} ${name}`;
}

export function actionOf(exists: boolean, isWanted: boolean): Change['action'] {
  return exists ? (isWanted ? 'update' : 'delete') : 'create';
}

export function fingerprintOf(...parts: readonly unknown[]): string {
  return sha256(Buffer.from(JSON.stringify(parts)));
}

export function hunksOf(before: Uint8Array | undefined, after: Uint8Array | undefined): string[] {
  return diffLines(difference(before, after));
}
