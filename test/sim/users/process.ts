/**
 * Unlike the replica, the client port uses global time, timers and randomness. During a run with authentication, the
 * globals are replaced with those of the member whose event is running. Such a run never yields to the real event loop,
 * so no other code sees them.
 */
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { type SimMember, wallClockBase } from '../members.js';
import type { Roster } from '../roster.js';
import type { World } from '../world.js';

class Timer {
  wanted = true;

  unref(): this {
    return this;
  }
}

export async function inSimulatedProcess<T>(world: World, roster: Roster, run: () => Promise<T>): Promise<T> {
  const random = world.random('secrets');
  const member = (): SimMember | undefined => [...roster.all].find(({ scope }) => scope === world.scope);
  const later = (callback: () => void, ms: number, repeats = false, timer = new Timer()): Timer => {
    world.after(member()?.clock.worldTime(ms) ?? ms, world.scope, () => {
      if (!timer.wanted) return;
      if (repeats) later(callback, ms, true, timer);
      callback();
    });
    return timer;
  };
  const clear = (timer: Timer | undefined): void => {
    if (timer) timer.wanted = false;
  };
  const restores = [
    replace(Date, { now: () => member()?.wallMs ?? wallClockBase + Math.floor(world.now) }),
    replace(performance, { now: () => member()?.clock.now() ?? world.now }),
    replace(globalThis, {
      setImmediate: (callback: () => void) => later(callback, 0),
      setTimeout: (callback: () => void, ms: number) => later(callback, ms),
      setInterval: (callback: () => void, ms: number) => later(callback, ms, true),
      clearImmediate: clear,
      clearTimeout: clear,
      clearInterval: clear,
    }),
    // Otherwise the run would wait forever, and the process would exit without a message.
    replace(world, { awaitTurns: () => world.violated('assertion', 'a run with authentication must not yield') }),
    replace(timers, { setTimeout: (ms: number) => new Promise<void>((resolve) => later(resolve, ms)) }),
    replace(crypto, { randomBytes: (length: number) => Buffer.from(Array.from({ length }, () => random() * 256)) }),
  ];
  syncBuiltinESMExports();
  try {
    return await run();
  } finally {
    for (const restore of restores) restore();
    syncBuiltinESMExports();
  }
}

/** Returns a function that restores the original properties. */
function replace(owner: object, properties: object): () => void {
  const real = Object.fromEntries(Object.keys(properties).map((name) => [name, Reflect.get(owner, name)]));
  Object.assign(owner, properties);
  return () => Object.assign(owner, real);
}
