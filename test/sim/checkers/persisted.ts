import type { Index } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';

/**
 * Returns the last index that the Raft core knows to be on disk. Returns undefined during a snapshot installation, when
 * the core no longer relies on the old log.
 */
export function persistedBy({ state: { log } }: Raft): Index | undefined {
  return log.persisted >= log.startIndex ? log.persisted : undefined;
}
