/**
 * The results of canary analysis. The latest one of a release is stored as JSON at
 * `/quorate/judgement/{namespace}/{id, 16 digits}`.
 */
import type { Key } from '../../../base/ids.js';
import type { RequestSummary, Sample } from '../analysis-history.js';
import { type Release, releasePath } from './release.js';

export const ANALYSIS_ROOT = '/quorate/judgement/';

export interface ConsumerCounts {
  readonly consumers: number;
  /** The number of consumers that are FAILING or have exited unexpectedly. */
  readonly failing: number;
  readonly unchecked: number;
  readonly refused: number;
  readonly calls: number;
  readonly errors: number;
}

export type RequestCounts = Pick<ConsumerCounts, 'calls' | 'errors'>;

/**
 * Measurements from before the release reached the canaries. `calls` and `errors` cover the canaries, as far as members
 * still have the data.
 */
export interface Baseline extends RequestCounts {
  /** How many of the failing canaries were already failing when they received the release. */
  readonly chosenFailing: number;
  /** How many of the failing non-canary consumers were already failing when the release started. */
  readonly restFailing: number;
}

/** The pre-release measurements, saved in the analysis result because members keep call counts for only 30 seconds. */
export interface KeptBaseline extends Baseline {
  readonly step: number;
  /** The part of `calls` and `errors` that earlier steps contributed. */
  readonly earlier: RequestCounts;
}

export interface Canary {
  readonly name: string;
  readonly health: 'rejected' | 'failing' | 'unknown' | 'unverified' | 'healthy';
}

export interface Finding {
  readonly verdict: 'GOOD' | 'BAD' | 'UNSURE';
  /** A stored message; see displayText. */
  readonly why: string;
  /** Qualifies GOOD: the step's timer runs, but no health signal confirms the release. */
  readonly unverified?: true | undefined;
}

export type Signal = 'requests' | 'metrics' | 'job runs' | 'health check';

/** The result for one service. Consumers without a service are grouped by the document that they read. */
export interface ServiceResult {
  readonly service: string;
  readonly consumers: number;
  readonly canaries: number;
  readonly health: 'failing' | 'unknown' | 'untried' | 'unverified' | 'healthy';
  /** The signals that have shown its canaries to work. */
  readonly evidence: readonly Signal[];
  readonly canaryRequests?: RequestSummary | undefined;
  readonly controlRequests?: RequestSummary | undefined;
  readonly requestsBefore?: RequestSummary | undefined;
  /** The outcomes that its consumers report. */
  readonly outcomes?: readonly ('failed' | 'refused' | 'hung' | 'duration')[] | undefined;
  /** How many of its consumers are jobs. */
  readonly jobs?: number | undefined;
}

/** The leader's decision in one round, from feature level `canaryRules` on. */
export interface Decision
  extends Finding,
    Pick<AnalysisResult, 'chosen' | 'rest' | 'baseline' | 'services' | 'memory'> {
  readonly canaries: readonly Canary[];
  /** The value of each metric condition's query, or null if it has none. */
  readonly values: readonly (number | null)[];
  /** The requests of `chosen` and `rest`, for the history. */
  readonly requests?: { readonly [group in 'chosen' | 'rest']?: RequestSummary | undefined } | undefined;
  /** The minimum duration of the step. */
  readonly leastMs: number;
  readonly action?: Action | undefined;
  /** True while the release only waits for its turn or for the end of a freeze to be retried, which is no reason to pause it. */
  readonly isQueued?: boolean | undefined;
}

export type Action =
  | { readonly kind: 'rollback' | 'suspend' | 'resume' }
  /** The ranks are selection hashes of consumer names. */
  | { readonly kind: 'withdraw' | 'retry'; readonly ranks: readonly number[] };

export interface AnalysisResult extends Finding {
  /** The canaries, and the other consumers. */
  readonly chosen: ConsumerCounts;
  readonly rest: ConsumerCounts;
  /** The number of this analysis round within the release, starting at 1. */
  readonly round: number;
  /**
   * The revision of the release's last transition at the time of the analysis. The analysis timers restart when it
   * changes.
   */
  readonly movedAt: number;
  /**
   * Bad results since the last good one. An inconclusive result, as after a leader election, does not reset the count.
   */
  readonly badInRow: number;
  readonly goodMs: number;
  readonly unsureMs: number;
  /** The time of the analysis, on the cluster clock and on the wall clock. */
  readonly clock: number;
  readonly atMs: number;
  readonly baseline?: KeptBaseline | undefined;
  readonly canaries?: readonly Canary[] | undefined;
  readonly history?: readonly Sample[] | undefined;
  readonly services?: readonly ServiceResult[] | undefined;
  /** Analysis state for the next round, also on another leader. The state machine only stores it. */
  readonly memory?: object | undefined;
}

export function analysisResultKey({ namespace, id }: Release): Key {
  return `${ANALYSIS_ROOT}${releasePath(namespace, id)}` as Key;
}
