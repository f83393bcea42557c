import type { KeyVersion } from '../../../core/model/key-version.js';
import type { Newest } from '../../../server/registry/mirror.js';

/** So many instances may wait, in twice as many versions: to parse them holds the event loop for some milliseconds. */
export const mostUnparsed = 1_024;

interface Noted {
  readonly version: KeyVersion;
  readonly newest: Newest;
}

/**
 * Versions of instances that nobody has looked at yet: one that changes again and again between two looks is parsed once. To parse each would add a fifteenth to
 * its write, and even a map by key a hundredth.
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
