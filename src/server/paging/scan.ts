import type { Key, Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { prefixEnd } from '../../base/ranges.js';
import type { Machine } from '../../core/machine/machine.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { KeyPages } from './key-pages.js';

/** Who reads: a call. */
interface Reader {
  readonly revision: Revision;
  inTurns(step: (machine: Machine) => boolean): void;
}

/** Read in one step; a call takes as many steps in a turn of the event loop as its time allows. */
const page = { keysOnly: false, pageKeys: 100, pageBytes: limits.pageBytes };

/**
 * Visits all keys with the prefix as of a revision, in as many turns of the event loop as it takes.
 * @param visit returns false to end before this key
 * @param from the revision, by default the current one, and the last key that is left out
 */
export function scan(
  call: Reader,
  prefix: Key,
  visit: (version: KeyVersion) => boolean | undefined,
  done: (revision: Revision) => void,
  from?: { readonly revision: Revision; readonly after: Key },
): void {
  const revision = from?.revision ?? call.revision;
  const start = from ? (`${from.after}\0` as Key) : prefix;
  const pages = new KeyPages([{ key: start, end: prefixEnd(prefix) }], revision, page);
  call.inTurns((machine) => {
    const wantsMore = pages.next(machine).every((item) => visit(item) !== false);
    if (wantsMore && !pages.done) return false;
    done(revision);
    return true;
  });
}
