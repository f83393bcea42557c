/**
 * The table of conditions: the lasting states that an operator must know about. Views render it, and work out none of
 * them for themselves.
 */
import { type ClusterCondition, type Occurrence, type Severity, severities } from './condition.js';
import {
  type ClientCertificateFacts,
  expiringClientCertificates,
  expiringTokens,
  type TokenFacts,
} from './credentials.js';

/** The observations from which conditions are found. A caller gets only those that it may see (server/conditions). */
export interface Facts {
  /** For administrators, and for the user whose tokens they are. */
  readonly tokens: readonly TokenFacts[];
  /** For administrators, and for the user whom they name. */
  readonly clientCertificates: readonly ClientCertificateFacts[];
}

export type Source = keyof Facts;

interface ConditionType {
  readonly severity: Severity;
  readonly source: Source;
  readonly find: (facts: Partial<Facts>, nowMs: number) => readonly Occurrence[];
}

function row<S extends Source>(
  severity: Severity,
  source: S,
  find: (facts: Facts[S], nowMs: number) => readonly Occurrence[],
): ConditionType {
  return {
    severity,
    source,
    find(all, nowMs) {
      const facts: Facts[S] | undefined = all[source];
      return facts ? find(facts, nowMs) : [];
    },
  };
}

export const conditionTypes = {
  token: row('warning', 'tokens', expiringTokens),
  'client-certificate': row('warning', 'clientCertificates', expiringClientCertificates),
};

export type ConditionKind = keyof typeof conditionTypes;

/** Members may be newer than the CLI. */
export function isKnownKind(kind: string): kind is ConditionKind {
  return Object.hasOwn(conditionTypes, kind);
}

/** Returns the conditions that follow from the given facts, most severe first. */
export function findConditions(facts: Partial<Facts>, nowMs: number): ClusterCondition[] {
  return bySeverity(
    Object.entries(conditionTypes).flatMap(([kind, { severity, find }]) =>
      find(facts, nowMs).map((each) => ({ kind, severity, ...each })),
    ),
  );
}

export function bySeverity(conditions: readonly ClusterCondition[]): ClusterCondition[] {
  return conditions.toSorted((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity));
}
