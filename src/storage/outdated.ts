/** A data directory that is an old copy (replica/transport/runs.ts). It is marked: at its next start the member that knew better may be away. */
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { FatalError } from '../base/errors.js';
import { foreign } from './damage.js';
import type { StoredState } from './store.js';

const MARK = 'outdated';

/** Where the run before this one ended. Undefined: the member knows that it may have forgotten something, and recovers. */
export function lastRunOf({ fresh, hardState, lastIndex, previousIncarnation }: StoredState) {
  if (fresh || hardState.recovering || previousIncarnation === undefined) return undefined;
  return { incarnation: previousIncarnation, term: hardState.term, index: lastIndex };
}

export function markOutdated(directory: string, witness: string): FatalError {
  const why = `${witness} has seen this member with newer data\n`;
  writeFileSync(path.join(directory, MARK), why, { flush: true });
  return outdated(directory);
}

/** @throws FatalError DATA */
export function refuseOutdated(directory: string): void {
  if (existsSync(path.join(directory, MARK))) throw outdated(directory);
}

function outdated(directory: string): FatalError {
  return foreign(
    directory,
    'is an old copy: this member has taken part in the cluster since, and must not vote as if it had not. Put the current directory back, or move this one away and start the member again. To take the whole cluster back in time, use "quorate snapshot restore"',
  );
}
