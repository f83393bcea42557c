/**
 * Marks a data directory as an outdated copy, such as one restored from a disk backup (replica/transport/runs.ts). The
 * marker is needed because the peer that detected this may be down at the next start.
 */
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { FatalError } from '../base/errors.js';
import { twoClustersGuide } from '../base/text/history-advice.js';
import { shellWord } from '../base/text/shell-word.js';
import { foreignDirectoryError, type MemberDirectory } from './corruption.js';
import type { StoredState } from './store.js';

const MARKER = 'outdated';

/**
 * Returns the Raft term and log index that the member's previous process reached, or undefined if the member is new or
 * already recovering from data loss.
 */
export function lastRunOf({ fresh, hardState, lastIndex, previousIncarnation }: StoredState) {
  if (fresh || hardState.recovering || previousIncarnation === undefined) return undefined;
  return { incarnation: previousIncarnation, term: hardState.term, index: lastIndex };
}

export function markOutdated(member: MemberDirectory, witness: string): FatalError {
  const reason = `${witness} has seen this member with newer data\n`;
  writeFileSync(path.join(member.dataDirectory, MARKER), reason, { flush: true });
  return outdated(member);
}

/** @throws FatalError with exit code DATA if the directory is marked as outdated */
export function assertNotOutdated(member: MemberDirectory): void {
  if (existsSync(path.join(member.dataDirectory, MARKER))) throw outdated(member);
}

export function notRestoredError({ name, dataDirectory }: MemberDirectory): FatalError {
  return foreignDirectoryError(
    dataDirectory,
    `is not part of the restored cluster: a majority of the members were restored together from a backup without ${name}. It may hold writes that the backup lacks, so do not delete it. To go on with the restored cluster, move it aside and restart ${name}. To go on with this data instead, save it with "quorate data rescue ${shellWord(dataDirectory)} FILE", and restore that as ${twoClustersGuide} describes`,
  );
}

function outdated({ name, dataDirectory }: MemberDirectory): FatalError {
  return foreignDirectoryError(
    dataDirectory,
    `is an outdated copy: ${name} has participated in the cluster since it was made, so voting with it would be unsafe. Restore the current directory, or move this one aside and restart ${name}. To roll the whole cluster back, use "quorate backup restore"`,
  );
}
