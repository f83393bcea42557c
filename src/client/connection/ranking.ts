/** The order in which a client prefers its endpoints. */
import type { Endpoint, EndpointState } from './endpoint.js';

export type Ranked = Pick<Endpoint, 'state' | 'hasResponded' | 'checkedAt' | 'currentAt'>;

/** A stale member still serves discovery, whereas an untried address may drop every packet. */
const ranks: Record<EndpointState, number> = { good: 0, stale: 1, unknown: 2, down: 3, foreign: 4 };
/** Ages that differ by less than this may be the same, seen over different links. */
const sameAgeMs = 500;

/** Returns the best endpoint. Among equals it returns the first, so the current one comes first. */
export function best<Each extends Ranked>(endpoints: readonly Each[]): Each | undefined {
  return endpoints.reduce<Each | undefined>(
    (chosen, each) => (!chosen || beats(each, chosen) ? each : chosen),
    undefined,
  );
}

function beats(a: Ranked, b: Ranked): boolean {
  if (a.state !== b.state) return ranks[a.state] < ranks[b.state];
  if (a.state === 'stale') return a.currentAt > b.currentAt + sameAgeMs;
  if (a.state === 'unknown') return a.hasResponded && !b.hasResponded;
  return a.state === 'down' && a.checkedAt < b.checkedAt;
}
