/** Caches what the protocols derive from the registry's records. All caches share `limits.instanceCacheBytes`. */
import { processMemory } from '../../base/memory/process-memory.js';

export const entryOverheadBytes = 160;

/** The caches are emptied when they are full, which is cheaper than tracking use. */
const resets: (() => void)[] = [];
let cachedBytes = 0;

/**
 * Returns a function that derives a value once per source. Sources are compared by identity: the state machine's value
 * cache returns the same object until a record changes. Call this at the top level of a module.
 * @param bytesOf estimates the memory that a value takes
 */
export function cachedPer<Source extends object, Value extends object | string>(
  derive: (source: Source) => Value,
  bytesOf: (value: Value, source: Source) => number,
): (source: Source) => Value {
  let values = new WeakMap<Source, Value>();
  resets.push(() => {
    values = new WeakMap();
  });
  return (source) => {
    const known = values.get(source);
    if (known !== undefined) return known;
    const value = derive(source);
    makeRoom(bytesOf(value, source));
    values.set(source, value);
    return value;
  };
}

function makeRoom(bytes: number): void {
  if (cachedBytes >= processMemory.budget('instanceCacheBytes')) {
    for (const reset of resets) reset();
    cachedBytes = 0;
  }
  cachedBytes += bytes + entryOverheadBytes;
}
