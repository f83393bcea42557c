/** How a member of the settings comes by its store, whatever has become of its data directory. */
import type { Log } from '../base/log.js';
import { DamagedDirectory } from './damage.js';
import { LevelStore } from './leveldb.js';
import type { Verified } from './leveldb-files/open-files.js';
import { lossOf, setAside, takeAuditBack } from './lost-data.js';
import type { Identity, StoredState, StoreOptions } from './store.js';

export interface OpenedStore {
  readonly store: LevelStore;
  readonly stored: StoredState;
}

interface Opening extends StoreOptions {
  readonly verified: Promise<Verified>;
  /** The settings name other members, who have its data, too. */
  readonly hasOthers: boolean;
  readonly log: Log;
}

/**
 * Opens the directory. One that cannot be used is put aside, and the member begins anew as one that has lost everything: never as one that founds a cluster, or
 * all members together could found an empty one.
 * @throws FatalError when that does not help
 */
export async function openStore(
  directory: string,
  identity: Identity,
  { verified, hasOthers, log, ...options }: Opening,
): Promise<OpenedStore> {
  const lost = hasOthers ? await lossOf(directory) : undefined;
  const store = new LevelStore(directory, { ...options, verified, lost });
  try {
    return { store, stored: await store.open(identity) };
  } catch (error) {
    if (!(error instanceof DamagedDirectory)) throw error;
    if (!hasOthers) throw error.advise(rescue(directory));
    const aside = await setAside(error);
    log.warn(
      { directory: aside },
      `${error.what}: the data directory is now ${aside}, and this member begins anew and catches up from the others; delete ${aside} when it says that it is whole again`,
    );
  }
  const anew = new LevelStore(directory, { ...options, lost: await lossOf(directory) });
  const stored = await anew.open(identity);
  await takeAuditBack(directory);
  return { store: anew, stored };
}

function rescue(directory: string): string {
  return `the settings name no other member that has what is in it, so keep it: "quorate data check ${directory}" says what is whole, and "quorate data rescue ${directory} FILE" saves that as a snapshot from which a new cluster can be restored; if others have joined this member, they have it all: replace it there ("quorate cluster replace")`;
}
