import type { Key, Revision } from '../../base/ids.js';
import { prefixEnd } from '../../base/ranges.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { KeyPages } from './key-pages.js';

/** The part of a request that a scan needs. */
interface Reader {
  readonly revision: Revision;
  inTurns(step: (machine: StateMachine) => boolean): void;
}

/** The batch read per step. A request runs as many steps per event loop turn as its time slice allows. */
const page = { keysOnly: false, pageKeys: 100, pageBytes: 128 * 1024 };

/**
 * Visits all keys with a prefix at one revision, yielding to the event loop as needed.
 * @param visit returns false to stop before this key
 * @param from the revision to read and the key to start after; by default, all keys at the current revision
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
