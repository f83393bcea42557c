/**
 * Starts eras (core/model/era.ts).
 *
 * A fork must skip every number that an abandoned era has used, but knows nothing about them: the same backup may
 * have been restored before, or another one. Only time orders them all, so the counters jump to values that grow with
 * the wall clock, faster than a cluster uses them up.
 */

import { revision as revisionOf } from '../../base/ids.js';
import { ERA_RECORD, type Era, type EraStart, forkRevision, noEra } from '../model/era.js';
import { SKIPPED_REVISIONS_RECORD } from '../model/skipped-revisions.js';
import { RecordMap } from './auth/record-map.js';
import type { DocumentVersions } from './config/document-versions.js';
import type { Compaction } from './kv/compaction.js';
import type { Journal } from './kv/journal.js';
import type { KeySpace } from './kv/key-space.js';
import { replaySince } from './replay-levels.js';

/** The parts of the state machine that a fork needs. */
interface Forked {
  readonly keys: KeySpace;
  readonly compaction: Compaction;
  readonly documents: DocumentVersions;
  readonly level: number;
}

interface Counter {
  /** The highest average rate of use at which no number is used twice. */
  readonly perSecond: number;
  /** The highest value that the clock can set. It leaves room to count on. */
  readonly max: number;
  /** The jump of a counter that is already ahead of the clock. */
  readonly margin: number;
}

/** 2026-01-01. From then on, both counters last for 27 years. */
const EPOCH_MS = 1_767_225_600_000;
/** Revisions stay below 2^43, which leaves ten spare bits in a safe integer. */
const revisions: Counter = { perSecond: 10_000, max: 2 ** 43 - 2 ** 37, margin: 1_000_000_000 };
/** Versions have ten digits in history keys. */
const versions: Counter = { perSecond: 10, max: 9_000_000_000, margin: 1_000_000 };
const MAX_GAPS = 32;

export class EraTable {
  current = noEra;
  private readonly records: RecordMap<Era>;

  constructor(journal: Journal) {
    this.records = new RecordMap<Era>(journal, ERA_RECORD, (_before, after = noEra) => {
      this.current = after;
    });
  }

  /**
   * A cluster's first era keeps its numbers. Any other is a fork, after a restore or accepted data loss.
   * @returns true for a fork
   */
  start(parts: Forked, { id, atMs, followsLoss }: EraStart, term: number): boolean {
    const { current } = this;
    const isFork = current.isRestored || followsLoss;
    const { gaps, versionFloor } = isFork ? fork(parts, current, atMs) : current;
    const { isDrill, restoreId } = current;
    this.records.set('', { id, startedAtMs: atMs, term, gaps, versionFloor, isDrill, restoreId });
    return isFork;
  }

  /** Restores a record from a snapshot. Ignores other records. */
  load(name: string, json: string): void {
    this.records.load(name, json);
  }
}

/** Skips ahead and compacts, so that every watch that resumes from before the fork resyncs or fails. */
function fork({ keys, compaction, documents, level }: Forked, from: Era, atMs: number) {
  const after = keys.revision;
  // An import from ZooKeeper may have moved the revision far ahead of the clock.
  const imported = keys.index.get(SKIPPED_REVISIONS_RECORD)?.modRevision ?? 0;
  keys.revision = revisionOf(skip(revisions, after, atMs, imported));
  compaction.begin(keys.revision);
  const versionFloor = skip(versions, Math.max(from.versionFloor, documents.highestVersion()), atMs);
  const gap = { after, before: keys.revision, ...(level >= replaySince.restoreInPlace && { versionFloor }) };
  return { gaps: [...from.gaps, gap].slice(-MAX_GAPS), versionFloor };
}

function skip({ perSecond, max, margin }: Counter, used: number, atMs: number, offset = 0): number {
  const byClock = Math.min(max, offset + Math.floor(((atMs - EPOCH_MS) / 1_000) * perSecond));
  return byClock > used ? byClock : used + margin;
}

/**
 * Returns the number that a new version must exceed. Something that was created after the last fork counts from 1,
 * because programs rely on that.
 * @param writtenAt the revision of the previous version, or undefined if there is none
 */
export function floorOfNextVersion(era: Era, level: number, writtenAt: number | undefined): number {
  const isInherited = writtenAt !== undefined && writtenAt < forkRevision(era);
  return isInherited || level < replaySince.restoreInPlace ? era.versionFloor : 0;
}
