import { inspect } from 'node:util';

/** Keeps what an object holds out of inspect() and JSON: calls under way have sessions and passwords in them, and people log their clients. */
export function opaque<T extends object>(holder: T): T {
  const name = { value: () => `[${holder.constructor.name}]` };
  return Object.defineProperties(holder, { [inspect.custom]: name, toJSON: name });
}
