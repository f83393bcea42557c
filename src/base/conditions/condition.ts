/** `planned`: an operator asked for it. `warning`: it needs attention soon. `fault`: something is broken now. */
export const severities = ['fault', 'warning', 'planned'] as const;
export type Severity = (typeof severities)[number];

/** A lasting state that an operator must know about. See ClusterCondition in cluster.proto for the fields. */
export interface ClusterCondition {
  /** A key of `conditionTypes`, or a kind that only a newer member knows. */
  readonly kind: string;
  readonly severity: Severity;
  readonly subject: string;
  readonly title: string;
  readonly message: string;
  readonly remedy: string;
  readonly namespace?: string | undefined;
  readonly id?: number | undefined;
  readonly author?: string | undefined;
  readonly reason?: string | undefined;
  readonly affected?: readonly string[] | undefined;
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

/** One occurrence of a condition. It names a severity only to deviate from that of its kind. */
export type Occurrence = Omit<ClusterCondition, 'kind' | 'severity'> & { readonly severity?: Severity };
