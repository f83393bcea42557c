/** The thresholds of self-preservation. The state machine uses them, so changing a result requires a feature level. */

export interface SelfPreservationSettings {
  readonly off: boolean;
  readonly percent: number;
  readonly atLeast: number;
  readonly windowMs: number;
  readonly holdMs: number;
}

/** Returns true if self-preservation triggers when `ended` out of `all` instances have expired. */
export function wouldTrigger({ off, percent, atLeast }: SelfPreservationSettings, ended: number, all: number): boolean {
  return !off && ended >= atLeast && ended * 100 > percent * all;
}

/** Returns true if enough instances are alive again to end self-preservation. */
export function hasRecovered({ percent }: SelfPreservationSettings, alive: number, all: number): boolean {
  return alive * 100 >= (100 - percent) * all;
}
