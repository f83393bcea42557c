/** Measures this process's memory, and collects its garbage on demand. */
import { readFileSync } from 'node:fs';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export interface MemoryGauges {
  /** Excludes mapped files, which the kernel drops when it needs room. Undefined except on Linux. */
  unreclaimableBytes(): number | undefined;
  /** The sizes of the heap's objects and of their buffers, including garbage. */
  v8(): { heapBytes: number; externalBytes: number };
  /** Runs a full garbage collection. */
  collect(): void;
  /** Calls `listener` soon after each full collection. */
  onCollected(listener: () => void): void;
}

/** @param status the text of /proc/PID/status */
export function unreclaimableBytesIn(status: string): number | undefined {
  const kibibytes = /^RssAnon:\s+(\d+) kB$/m.exec(status)?.[1];
  return kibibytes === undefined ? undefined : Number(kibibytes) * 1024;
}

export class ProcessGauges implements MemoryGauges {
  private hasStatus = true;
  private gc: (() => void) | undefined;
  private registry: FinalizationRegistry<undefined> | undefined;

  unreclaimableBytes(): number | undefined {
    try {
      return this.hasStatus ? unreclaimableBytesIn(readFileSync('/proc/self/status', 'latin1')) : undefined;
    } catch (error) {
      // Other errors pass, such as a lack of file descriptors.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') this.hasStatus = false;
      return undefined;
    }
  }

  v8(): { heapBytes: number; externalBytes: number } {
    const { used_heap_size: heapBytes, external_memory: externalBytes } = getHeapStatistics();
    return { heapBytes, externalBytes };
  }

  collect(): void {
    this.gc ??= exposeGc();
    this.gc();
  }

  onCollected(listener: () => void): void {
    // Only a full collection finalizes the object.
    const arm = (): void => this.registry?.register({}, undefined);
    this.registry = new FinalizationRegistry(() => {
      arm();
      listener();
    });
    arm();
  }
}

/** The flag affects only new contexts. It is reset because V8 rejects code that was cached under other flags. */
function exposeGc(): () => void {
  if (globalThis.gc) return globalThis.gc;
  setFlagsFromString('--expose-gc');
  const gc = runInNewContext('gc') as () => void;
  setFlagsFromString('--no-expose-gc');
  return gc;
}
