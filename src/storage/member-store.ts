/** Opens a member's store, and handles a corrupt or lost data directory. */
import type { Log } from '../base/log.js';
import { CorruptDirectory } from './corruption.js';
import { LevelStore } from './leveldb.js';
import type { VerifiedDatabase } from './leveldb-files/open-files.js';
import { lossOf, quarantine, restoreAuditLog } from './lost-data.js';
import type { Identity, StoredState, StoreOptions } from './store.js';

export interface OpenedStore {
  readonly store: LevelStore;
  readonly stored: StoredState;
}

interface OpenOptions extends StoreOptions {
  readonly verified: Promise<VerifiedDatabase>;
  /** True if the settings list other members, which have a copy of this member's data. */
  readonly hasOthers: boolean;
  readonly log: Log;
}

/**
 * Opens the data directory. A corrupt directory is moved aside, and the member starts empty in recovery mode. It must
 * not start as a new member, or a cluster in which all members did so could bootstrap again with no data.
 * @throws FatalError if the store cannot be opened either way
 */
export async function openStore(
  directory: string,
  identity: Identity,
  { verified, hasOthers, log, ...options }: OpenOptions,
): Promise<OpenedStore> {
  const lost = hasOthers ? await lossOf(directory) : undefined;
  const store = new LevelStore(directory, { ...options, verified, lost });
  try {
    return { store, stored: await store.open(async (found) => (hasJoinedAs(identity, found) ? found : identity)) };
  } catch (error) {
    if (!(error instanceof CorruptDirectory)) throw error;
    if (!hasOthers) throw error.withAdvice(rescueAdvice(directory));
    const aside = await quarantine(error, identity.memberName);
    log.warn(
      { directory: aside },
      `${error.what}: moved the data directory to ${aside}; ${identity.memberName} will start empty, and catch up from the others or, if it once joined the cluster, log how to replace it; delete ${aside} once it has recovered`,
    );
  }
  const emptyStore = new LevelStore(directory, { ...options, lost: await lossOf(directory) });
  const stored = await emptyStore.open(identity);
  await restoreAuditLog(directory);
  return { store: emptyStore, stored };
}

/** A listed member that has joined or was replaced has another ID than the one that its name gives. */
function hasJoinedAs({ clusterId, memberName }: Identity, found: Identity | undefined): found is Identity {
  return found?.clusterId === clusterId && found.memberName === memberName;
}

function rescueAdvice(directory: string): string {
  return `the settings list no other member with a copy of this data, so keep the directory: "quorate data check ${directory}" reports what is intact, and "quorate data rescue ${directory} FILE" saves that as a backup from which a new cluster can be restored; if other members have joined since, they have all the data: run "quorate cluster replace" against them instead`;
}
