/**
 * Records the revisions that an import from ZooKeeper skipped. Each version of the key is the first revision after a
 * gap, and its value is the last revision before it, in decimal. Repair uses this to tell such a gap from lost data.
 */
import type { Key } from '../../base/ids.js';

export const SKIPPED_REVISIONS_RECORD = '/quorate/skipped-revisions' as Key;
