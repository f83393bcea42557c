/** A scenario is plain data, so that a failure can be stored and keeps its meaning when the generator changes. */
import { seededRandom } from '../../../src/base/random.js';

const kinds = [
  'deploy',
  'deploy',
  'crash',
  'sicken',
  'mute',
  'recover',
  'cut zone',
  'lose quorum',
  'lose disk',
  'restart',
  'repair',
  'repair',
  'backup',
  'restore',
  'stop sync',
  'start sync',
] as const;

export interface Event {
  readonly kind: (typeof kinds)[number];
  /** Defaults to the callers' region. */
  readonly region?: 'home' | 'far';
  /** The number of instances, or the zone. */
  readonly n?: number;
  /** The time until the next event. By default it is the detection time, after which the lists are checked. */
  readonly thenMs?: number;
}

export interface Scenario {
  readonly instances: { readonly home: number; readonly far: number };
  readonly hasChecks: boolean;
  readonly events: readonly Event[];
}

export function scenarioOf(seed: number): Scenario {
  const random = seededRandom(seed);
  const upTo = (max: number) => 1 + Math.floor(random() * max);
  const event = (): Event => ({
    kind: kinds[upTo(kinds.length) - 1] ?? 'repair',
    region: random() < 0.75 ? 'home' : 'far',
    n: upTo(9),
    ...(random() < 0.5 && { thenMs: 500 * upTo(12) }),
  });
  return {
    instances: { home: upTo(10), far: random() < 0.3 ? 0 : upTo(6) },
    hasChecks: random() < 0.5,
    events: [...Array.from({ length: 9 }, event), { kind: 'repair' }],
  };
}
