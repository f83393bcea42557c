/** The protection table as plain objects, for the client and the HTTP API. */
import type { ListProtectionResponse } from './gen/quorate.js';

export interface ProtectionRow {
  /**
   * `service`, `consumers` (those without a service), `anonymous` (readers without a consumer identity), `sync` (a
   * synced ConfigMap or Secret), `job`, or `unnamed jobs` (whose name changes with each run).
   */
  readonly kind: string;
  /** The service as `namespace/service`, a sync's or job's consumer name, or otherwise the documents' namespace. */
  readonly name: string;
  /** The number of connected readers. */
  readonly readers: number;
  /** Up to 20 of the documents that they read. */
  readonly documents: readonly string[];
  readonly documentCount: number;
  /** The release policies of those documents, as `namespace/pattern`. */
  readonly policies: readonly string[];
  /** The number of documents without a policy. */
  readonly withoutPolicy: number;
  /** The evidence that canary analysis would have: `requests`, `metrics`, `job runs` and `health check`. */
  readonly signals: readonly string[];
  /** The outcomes that they report: `failed`, `refused`, `hung` and `duration`. Absent if they report none. */
  readonly outcomes?: readonly string[];
  /** The most useful improvement. Empty if none is left. */
  readonly nextStep: string;
}

export interface Protection {
  readonly rows: readonly ProtectionRow[];
  /** Members whose readers are missing. */
  readonly silent: readonly string[];
  /** True if there are too many documents, readers or services to cover them all. */
  readonly truncated: boolean;
}

export function plainProtection({ rows, silent, truncated }: ListProtectionResponse): Protection {
  return { rows: rows.map(plainRow), silent, truncated };
}

function plainRow(row: ProtectionRow): ProtectionRow {
  const { kind, name, readers, documents, documentCount, policies, withoutPolicy, signals, nextStep, outcomes } = row;
  return {
    kind,
    name,
    readers,
    documents,
    documentCount,
    policies,
    withoutPolicy,
    signals,
    nextStep,
    ...(outcomes?.length && { outcomes }),
  };
}
