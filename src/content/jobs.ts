/** The request and response types of the worker thread that parses, merges and validates documents. */

import type { MergeRules } from '../base/documents/merge-rules.js';
import type { Reason } from '../base/errors.js';

export interface JobDocument {
  /** The name to use in error messages. */
  readonly name: string;
  /** The key's file extension determines the format if the content type does not. */
  readonly key: string;
  readonly contentType: string;
  readonly value: Uint8Array;
  /** If true, error messages must not quote the content. */
  readonly confidential: boolean;
  /** The merge rules of a layered document. Undefined means `patch`. */
  readonly merge?: MergeRules | undefined;
  /** True if the own values are not new: the document is merged again, or an earlier version is restored. */
  readonly isStored?: boolean | undefined;
  /** The stable version that this one replaces. It shows whether a write causes a defect, or only keeps it. */
  readonly previous?: PreviousVersion | undefined;
}

export interface PreviousVersion {
  readonly value: Uint8Array;
  readonly contentType: string;
  readonly layers: readonly string[];
}

export interface JobSchema {
  readonly name: string;
  readonly text: string;
}

export interface Candidate extends JobDocument {
  /**
   * The layers to merge, as names of earlier documents in the job. If set, `value` holds only this document's
   * own values.
   */
  readonly layers?: readonly string[] | undefined;
  /** If undefined, not even the syntax is checked. */
  readonly schemas?: readonly JobSchema[] | undefined;
}

export interface MergeResult {
  readonly value: Uint8Array;
  readonly own: string;
  readonly removed: string[];
  /**
   * For a document merged with JSON Merge Patch: the properties that Spring would resolve differently if it read the
   * layers as separate files.
   */
  readonly springDiffers: string[];
  /** JSON Pointers to the YAML keys that JSON Merge Patch turned into strings. */
  readonly quotedKeys: string[];
}

/** A document version with the layer versions that it was merged from, recursively. */
export interface Lineage extends JobDocument {
  readonly version: number;
  readonly source?: { readonly own: string; readonly layers: readonly Lineage[] } | undefined;
}

export interface Origin {
  readonly path: string;
  readonly value: string;
  readonly name: string;
  readonly version: number;
}

export interface JobError {
  readonly reason: Reason;
  readonly message: string;
  readonly metadata: Readonly<Record<string, string>>;
}

export interface Jobs {
  /**
   * Merges and validates the documents.
   * @returns the merge results of the layered documents, by name
   */
  publication(documents: readonly Candidate[]): Map<string, MergeResult>;
  /** Validates each document individually, without merging. */
  refusals(documents: ReadonlyMap<number, Candidate>): Map<number, JobError>;
  /** @returns an error message for each document that violates the schema */
  misfits(job: { readonly schema: JobSchema; readonly documents: readonly JobDocument[] }): string[];
  origins(document: Lineage): Origin[];
}

export type JobKind = keyof Jobs;
export type JobInput<Kind extends JobKind> = Parameters<Jobs[Kind]>[0];
export type JobOutput<Kind extends JobKind> = ReturnType<Jobs[Kind]>;

export interface JobRequest<Kind extends JobKind> {
  readonly kind: Kind;
  readonly input: JobInput<Kind>;
  readonly timeoutMs?: number;
}

export type JobResponse<Kind extends JobKind> = { readonly output: JobOutput<Kind> } | JobError;
