/** What a member asks of the thread that parses, merges and validates, and what it is answered. */
import type { Reason } from '../../../base/errors.js';
import type { MergeRules } from '../../../base/merge-rules.js';

export interface JobDocument {
  /** As messages call it. */
  readonly name: string;
  /** Its ending tells the format where the content type does not. */
  readonly key: string;
  readonly contentType: string;
  readonly value: Uint8Array;
  /** Nothing of its content may stand in a message. */
  readonly confidential: boolean;
  /** The merge rules of a layered document. Undefined means `patch`. */
  readonly merge?: MergeRules | undefined;
}

export interface JobSchema {
  readonly name: string;
  readonly text: string;
}

export interface Candidate extends JobDocument {
  /** Names of earlier documents of the job; the value is then the own part. */
  readonly layers?: readonly string[] | undefined;
  /** Undefined: not even its form is checked. */
  readonly schemas?: readonly JobSchema[] | undefined;
}

export interface MergeResult {
  readonly value: Uint8Array;
  readonly own: string;
  readonly removed: string[];
  /** Under the patch rules: the properties that Spring would read differently from the separate files. */
  readonly springDiffers: string[];
}

/** A version with all that it was merged from. */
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

export interface Refusal {
  readonly reason: Reason;
  readonly message: string;
  readonly metadata: Readonly<Record<string, string>>;
}

export interface Jobs {
  /** @returns the layered ones by name */
  publication(documents: readonly Candidate[]): Map<string, MergeResult>;
  /** Checks each by itself, and merges none. */
  refusals(documents: ReadonlyMap<number, Candidate>): Map<number, Refusal>;
  /** @returns a sentence for each document that does not fit */
  misfits(job: { readonly schema: JobSchema; readonly documents: readonly JobDocument[] }): string[];
  origins(document: Lineage): Origin[];
}

export type JobKind = keyof Jobs;
export type JobInput<Kind extends JobKind> = Parameters<Jobs[Kind]>[0];
export type JobOutput<Kind extends JobKind> = ReturnType<Jobs[Kind]>;

export interface Question<Kind extends JobKind> {
  readonly kind: Kind;
  readonly input: JobInput<Kind>;
  readonly timeoutMs?: number;
}

export type Answer<Kind extends JobKind> = { readonly output: JobOutput<Kind> } | Refusal;
