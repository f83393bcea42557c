import type { FatalError } from '../../base/errors.js';
import { LevelStore } from '../../storage/leveldb.js';
import type { Identity, Store } from '../../storage/store.js';

/** Opens a new data directory, runs `work` and closes the directory. @throws FatalError if it cannot be written */
export async function withStore<T>(
  directory: string,
  identity: Identity,
  work: (store: Store) => Promise<T>,
): Promise<T> {
  let failed: (error: FatalError) => void = () => {};
  const failure = new Promise<never>((_resolve, reject) => {
    failed = reject;
  });
  failure.catch(() => {});
  // No member has run on this directory. A clock of 0 makes it count as older than any other data directory of the same
  // member (replica/transport/runs.ts).
  const store = new LevelStore(directory, { onFatal: failed, now: () => 0 });
  const worked = store.open(identity).then(() => work(store));
  try {
    return await Promise.race([worked, failure]);
  } finally {
    await store.close().catch(() => undefined);
  }
}
