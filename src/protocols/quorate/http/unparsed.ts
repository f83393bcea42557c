import type { KeyVersion } from '../../../core/model/key-version.js';
import type { Newest } from '../../../server/registry/mirror.js';

/**
 * Maximum number of instances awaiting parsing; the queue holds up to twice as many versions. Parsing this many blocks
 * the event loop for a few milliseconds.
 */
export const mostUnparsed = 1_024;

interface Noted {
  readonly version: KeyVersion;
  readonly newest: Newest;
}

/**
 * Defers parsing of instance versions, so that an instance that changes repeatedly between two reads is parsed once.
 * Parsing every version would add about 7% to the cost of a write, and even a map by key would add 1%.
 */
export class Unparsed {
  private noted: Noted[] = [];

  constructor(private readonly parse: (version: KeyVersion) => void) {}

  add(version: KeyVersion, newest: Newest): void {
    if (this.noted.push({ version, newest }) === 2 * mostUnparsed) this.parseAllBut(mostUnparsed);
  }

  flush(): void {
    if (this.noted.length > 0) this.parseAllBut(0);
  }

  private parseAllBut(kept: number): void {
    this.noted = this.noted.filter(({ version, newest }) => version.modRevision === newest.revision);
    for (const { version } of this.noted.splice(0, this.noted.length - kept)) this.parse(version);
  }
}
