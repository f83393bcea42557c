/**
 * Decides whether a suspended release caused the harm. The first row that applies decides, in every round until the release
 * is rolled back or retried. docs/reference/canary-analysis.md shows the same rows, and a test compares them.
 */
import { present } from '../../base/assert.js';
import { limits } from '../../base/limits.js';
import type { Shutdown } from './suspects.js';

/** The results of the experiment so far. The suspects are the consumers that got worse. */
export interface Experiment {
  readonly suspendedMs: number;
  /** Whether graceful shutdowns explain all suspects. */
  readonly shutdown: Shutdown;
  /** How often the harm has come back in a retry of this step. It is 0 if the latest harm is new. */
  readonly repeats: number;
  /** `prompt`: right after the delivery or a start. `wide`: later, in several canaries that are a fifth of a service. */
  readonly onset: 'prompt' | 'wide' | 'isolated';
  /** The strongest explanation other than the release. */
  readonly alternative: 'another release' | 'already broken' | 'outage' | 'none';
  /**
   * `clear`: canaries failed beside a control group. `shared`: they have another release too. `weak`: there is no control
   * group, or the harm is of a kind that often has other causes.
   */
  readonly contrast: 'clear' | 'shared' | 'weak';
  /** The suspects' state on the stable version. `degraded again` applies to the substitutes of earlier suspects. */
  readonly recovery: 'recovered' | 'dead' | 'failing' | 'degraded again' | 'unknown';
}

interface Row {
  readonly condition: string;
  readonly verdict: 'wait' | 'retry' | 'roll back';
  applies(experiment: Experiment): boolean;
}

const { attributionMs, concurrentFailureMs, recoveryMs, maxRepeats } = limits.incidents;

export const decisionTable: readonly Row[] = [
  {
    condition: 'The suspension began less than 10 s ago, so an outage may not have shown elsewhere yet.',
    verdict: 'wait',
    applies: ({ suspendedMs }) => suspendedMs < attributionMs,
  },
  {
    condition:
      'Only Eureka instances were harmed, and one reported DOWN less than 40 s ago, as it does when it shuts down.',
    verdict: 'wait',
    applies: ({ shutdown }) => shutdown === 'possible',
  },
  {
    condition:
      'They have all deregistered since, without recovering first. Rows 2 and 3 apply at most five times in a step.',
    verdict: 'retry',
    applies: ({ shutdown }) => shutdown === 'complete',
  },
  {
    condition: 'The harm has come back in two retries.',
    verdict: 'roll back',
    applies: ({ repeats }) => repeats >= maxRepeats,
  },
  {
    condition: 'Another release may be the cause, or the canaries were already failing before this one.',
    verdict: 'retry',
    applies: ({ alternative }) => alternative === 'another release' || alternative === 'already broken',
  },
  {
    condition: 'The control group was harmed too, and the harm has not come back promptly in a retry.',
    verdict: 'retry',
    applies: ({ alternative, repeats, onset }) => alternative === 'outage' && !(repeats > 0 && onset === 'prompt'),
  },
  {
    condition:
      'Canaries failed promptly or in a retry, and either they are dead, or they have a healthy control group and are in no other release.',
    verdict: 'roll back',
    applies: ({ onset, repeats, contrast, recovery }) =>
      (onset === 'prompt' || repeats > 0) && (contrast === 'clear' || recovery === 'dead'),
  },
  {
    condition: 'The harm was prompt, wide or in a retry, and it ended within a minute of the suspension.',
    verdict: 'roll back',
    applies: ({ onset, repeats, recovery, suspendedMs }) =>
      (onset !== 'isolated' || repeats > 0) && recovery === 'recovered' && suspendedMs <= concurrentFailureMs,
  },
  {
    condition: 'One canary stayed degraded on the stable version, and now its substitute does too.',
    verdict: 'roll back',
    applies: ({ recovery }) => recovery === 'degraded again',
  },
  {
    // The retry would have to use a healthy consumer, and might break that for good too.
    condition: 'After 5 minutes, a canary is still dead, or is still failing and is in no other release.',
    verdict: 'roll back',
    applies: ({ suspendedMs, recovery, contrast }) =>
      suspendedMs >= recoveryMs && (recovery === 'dead' || (recovery === 'failing' && contrast !== 'shared')),
  },
  { condition: 'Otherwise, the harm may have been a coincidence.', verdict: 'retry', applies: () => true },
];

export function verdictOf(experiment: Experiment): Row['verdict'] {
  return present(
    decisionTable.find((row) => row.applies(experiment)),
    'the last row always applies',
  ).verdict;
}
