import { setLongTimeout } from '../../../base/timers.js';

/** Time and chance, which tests make themselves. */
export interface Clock {
  /** Milliseconds of a clock that never goes back. */
  now(): number;
  /** Milliseconds since 1970. */
  wallMs(): number;
  /** Runs the callback after so many milliseconds; returns what takes that back. */
  after(milliseconds: number, callback: () => void): () => void;
  /** In [0, 1). */
  random(): number;
}

export const systemClock: Clock = {
  now: () => performance.now(),
  wallMs: () => Date.now(),
  after: (milliseconds, callback) => {
    const timer = setLongTimeout(callback, milliseconds);
    return () => timer.cancel();
  },
  random: Math.random,
};
