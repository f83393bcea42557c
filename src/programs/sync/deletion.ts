import { ConfigClient } from '../../client/config/config.js';
import type { ConfigDocument } from '../../client/config/document.js';
import type { Connection } from '../../client/connection/connection.js';

/** A program may be waiting to start from the last good files. */
const timeoutMs = 2_000;

/**
 * Returns true if the history shows that the document was deleted after this version. A new cluster has no such history,
 * nor does one that was restored to an earlier state.
 */
export async function wasDeleted(connection: Connection, { name, version }: ConfigDocument): Promise<boolean> {
  const history = new ConfigClient(connection).history(name, { limit: 1, withoutValues: true, timeoutMs });
  // Without an answer, the safe choice is to keep the files.
  const [newest] = await history.catch(() => []);
  return newest?.deleted === true && newest.version > version;
}
