/** Measures the memory of this process. Only isolated tests may import it, because it changes V8's flags. */
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collect: () => void = runInNewContext('gc');

/** Returns the size of the heap objects and buffers that survive garbage collection. */
export async function liveBytes(): Promise<number> {
  // Buffers are freed in the background. A collection first waits for the previous one's.
  for (let round = 0; round < 2; round++) {
    await setImmediate();
    collect();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
