/** The types of a consumer's failure, shared by the comparisons and the investigation. */
import type { Outcome, Reference } from './comparison.js';
import type { ExaminedConsumer } from './consumer-health.js';

/** A consumer that has got worse since the canaries got the release. */
export interface Failure {
  readonly consumer: ExaminedConsumer;
  /** May quote a program or a server. */
  readonly why: string;
  /** False if the failure may be chance, or that of another instance. */
  readonly isCertain: boolean;
  readonly seenIn: 'health' | 'requests' | 'metrics' | 'service' | 'degradation' | 'peers';
  /** For a comparison of requests: what got worse, compared with what, and for how long before it counted. */
  readonly outcome?: Outcome | 'silence' | undefined;
  readonly reference?: Reference | undefined;
  readonly lastedMs?: number | undefined;
  readonly silence?: Silence | undefined;
}

export interface Silence {
  /** True if the canary lost its requests as soon as it got the release. */
  readonly isPrompt: boolean;
  /** True if its callers may have moved to other instances of their own accord. */
  readonly mayBeChance: boolean;
}

/** A former canary that has lost its callers, or whose degradation has outlasted a suspension. */
export interface SetAside extends Pick<Failure, 'silence'> {
  readonly name: string;
  readonly service: string;
}
