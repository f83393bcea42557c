import type { KeyVersion } from '../../core/model/key-version.js';
import type { Newest } from './mirror.js';

/**
 * Maximum number of instances awaiting parsing; the queue holds up to twice as many versions. Parsing this many blocks
 * the event loop for a few milliseconds.
 */
export const maxUnparsed = 1_024;

interface Queued {
  readonly version: KeyVersion;
  readonly newest: Newest;
}

/**
 * Defers parsing of instance versions, so that an instance that changes repeatedly between two reads is parsed once.
 * Parsing every version would add about 7% to the cost of a write. Versions are kept in a plain queue, because even a
 * map by key would add 1%.
 */
export class Unparsed {
  private queue: Queued[] = [];

  constructor(private readonly parse: (version: KeyVersion) => void) {}

  add(version: KeyVersion, newest: Newest): void {
    if (this.queue.push({ version, newest }) === 2 * maxUnparsed) this.parseAllBut(maxUnparsed);
  }

  flush(): void {
    if (this.queue.length > 0) this.parseAllBut(0);
  }

  private parseAllBut(kept: number): void {
    this.queue = this.queue.filter(({ version, newest }) => version.modRevision === newest.revision);
    for (const { version } of this.queue.splice(0, this.queue.length - kept)) this.parse(version);
  }
}
