import type { Index } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';

/** The last entry that the core knows to be on disk. Undefined while an image is installed: then it counts on nothing, though the old log is still there. */
export function persistedBy({ state: { log } }: Raft): Index | undefined {
  return log.persisted >= log.startIndex ? log.persisted : undefined;
}
