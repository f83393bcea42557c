/** A release policy sets the defaults and rules for changing documents. It is stored in its namespace's settings. */
import type { SideEffect } from '../../../base/documents/side-effects.js';
import type { Step } from './release.js';

export interface ReleaseRules {
  /** The default steps, without the bake time. Empty if the built-in ones apply. */
  readonly steps: readonly Step[];
  /** Metric conditions that every automatic release gets. */
  readonly conditions: readonly string[];
  readonly bakeMs: number;
  readonly requireRelease: boolean;
  readonly requireSignal: boolean;
  /** A health check is not enough: every service needs requests or metrics. Implies `requireSignal`. */
  readonly requireTraffic?: true | undefined;
  readonly protectInUse: boolean;
  readonly tolerate?: readonly SideEffect[] | undefined;
}

export interface ReleasePolicy extends ReleaseRules {
  /** A key, or a prefix and `*`. */
  readonly pattern: string;
}

/** Combines the policies of documents that are released together. The strictest setting wins. */
export function strictest(all: readonly ReleaseRules[]): ReleaseRules {
  const durationOf = ({ steps }: ReleaseRules) => steps.reduce((sum, { forMs }) => sum + forMs, 0);
  return {
    steps: all.toSorted((a, b) => durationOf(b) - durationOf(a))[0]?.steps ?? [],
    conditions: [...new Set(all.flatMap(({ conditions }) => conditions))],
    bakeMs: Math.max(0, ...all.map(({ bakeMs }) => bakeMs)),
    requireRelease: all.some(({ requireRelease }) => requireRelease),
    requireSignal: all.some(({ requireSignal }) => requireSignal),
    requireTraffic: all.some(({ requireTraffic }) => requireTraffic) || undefined,
    protectInUse: all.some(({ protectInUse }) => protectInUse),
    tolerate: all[0]?.tolerate?.filter((each) => all.every(({ tolerate }) => tolerate?.includes(each))),
  };
}

/** The rules of a document that has no policy. */
export const defaultRules = strictest([]);

/** Stops changes in a whole namespace, whichever policies its documents follow. Times are Unix milliseconds. */
export interface Freeze {
  readonly reason: string;
  readonly author: string;
  readonly sinceMs: number;
  readonly untilMs: number;
}
