/** Caches what the protocols derive from stored records. All caches share `limits.instanceCacheBytes`. */
import { processMemory } from '../../base/memory/process-memory.js';

export const entryOverheadBytes = 160;

/** The caches are emptied when they are full, which is cheaper than tracking use. */
const resets: (() => void)[] = [];
let cachedBytes = 0;

/**
 * Sources are compared by identity: the state machine's value cache returns the same object until a record changes.
 * Create a cache at the top level of a module, because it is never released.
 */
export class DerivedCache<Source extends object, Value> {
  private values = new WeakMap<Source, Value>();

  constructor() {
    resets.push(() => {
      this.values = new WeakMap();
    });
  }

  get(source: Source): Value | undefined {
    return this.values.get(source);
  }

  /** @param bytes an estimate of the memory that the value takes */
  set(source: Source, value: Value, bytes: number): void {
    makeRoom(bytes);
    this.values.set(source, value);
  }
}

/** Returns a function that derives a value once per source, with a DerivedCache of its own. */
export function cachedPer<Source extends object, Value extends object | string>(
  derive: (source: Source) => Value,
  bytesOf: (value: Value, source: Source) => number,
): (source: Source) => Value {
  const cache = new DerivedCache<Source, Value>();
  return (source) => {
    const known = cache.get(source);
    if (known !== undefined) return known;
    const value = derive(source);
    cache.set(source, value, bytesOf(value, source));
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
