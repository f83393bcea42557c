/**
 * Translates release state changes into document changes for a consumer's watch. The translation is stateless, so a
 * watch can resume on any member.
 */
import type { Revision } from '../../base/ids.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { KeyChange } from '../../core/machine/types.js';
import { configKey, historyKey, parseHistoryKey } from '../../core/model/config-keys.js';
import type { Consumer } from '../../core/model/consumer.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { isOpen, parseRelease, RELEASE_ROOT, type Release, releasePrefix } from '../../core/model/releases/release.js';
import { enteredAt, membership } from './rank.js';
import { choose, concerns, type DocumentReadScope, type ServedVersion } from './served-version.js';

/**
 * A synthetic history record for a document version that a release delivers or reverts. It is added to a revision's
 * changes, so that it is conflated like a real change.
 */
export interface ServedRecord extends KeyVersion {
  readonly given?: ServedVersion;
}

interface Move {
  readonly release: Release;
  readonly record: KeyVersion;
}

interface Moves {
  readonly all: readonly Move[];
  /**
   * Translated changes, keyed by the IDs of the releases that a consumer enters or leaves. Streams that share an array
   * also share its encoding.
   */
  readonly changes: Map<string, readonly KeyChange[]>;
}

/**
 * Caches each revision's release state changes, keyed by its changes array. The WatchHub passes the same array to all
 * watchers of equal ranges.
 */
const knownMoves = new WeakMap<readonly KeyChange[], Moves>();

/**
 * Returns a revision's changes plus the documents that a release delivers to this consumer or reverts. Returns
 * undefined if those documents have been compacted.
 */
export function withReleaseChanges(
  machine: StateMachine,
  reading: DocumentReadScope,
  revision: Revision,
  changes: readonly KeyChange[],
): readonly KeyChange[] | undefined {
  const { consumer } = reading;
  if (!consumer) return changes;
  const moves = movesIn(changes);
  if (moves.all.length === 0) return changes;
  const relevant = moves.all.filter(
    ({ release }) => concerns(release, reading) && affectsConsumer(release, consumer, revision),
  );
  if (relevant.length === 0) return changes;
  const isCompacted = ({ namespace, versions }: Release): boolean =>
    versions.some(({ key }) => revision < machine.compactedIn(configKey(namespace, key)));
  if (relevant.some(({ release }) => isCompacted(release))) return undefined;
  // The cache key includes whether the consumer is a canary, because one revision can add one consumer to a release and
  // remove another.
  const name = relevant.map(({ release }) => `${release.id} ${enteredAt(release, consumer) !== undefined}`).join();
  const result = moves.changes.get(name) ?? mergeChanges(changes, servedRecords(relevant, machine, reading, consumer));
  moves.changes.set(name, result);
  return result;
}

/**
 * Whether a consumer's watch can resume after this revision. It cannot if the releases that the consumer has received
 * differ from those that select it, for example because its attributes have changed.
 */
export function canResume(machine: StateMachine, reading: DocumentReadScope, after: Revision): boolean {
  const { consumer } = reading;
  if (!consumer || after === 0) return true;
  if (after < machine.compactedIn(releasePrefix(reading.namespace))) return false;
  return machine.releases
    .openAt(reading.namespace, after)
    .filter((release) => concerns(release, reading))
    .every((release) => (enteredAt(release, consumer) !== undefined) === consumer.holds.includes(release.id));
}

function movesIn(changes: readonly KeyChange[]): Moves {
  let moves = knownMoves.get(changes);
  if (!moves) {
    const all = changes
      .filter(({ current }) => !current.deleted && current.key.startsWith(RELEASE_ROOT))
      .map(({ current }) => ({ release: parseRelease(current.value), record: current }))
      // A redaction rewrites a release that has ended, without moving it.
      .filter(({ release, record }) => isOpen(release) || release.movedAt === record.modRevision);
    moves = { all, changes: new Map() };
    knownMoves.set(changes, moves);
  }
  return moves;
}

/** Returns true if this release change affects the consumer. A promotion arrives as an ordinary publication instead. */
function affectsConsumer(release: Release, consumer: Consumer, revision: Revision): boolean {
  if (release.state === 'FOR_ALL') return false;
  const { enteredAt: entered, removedAt } = membership(release, consumer);
  return isOpen(release) ? (entered ?? removedAt) === revision : entered !== undefined;
}

/**
 * Returns the synthetic records for the document versions that a consumer is now served. There is one per document,
 * even if one release supersedes another in the same revision.
 */
function servedRecords(moves: readonly Move[], machine: StateMachine, reading: DocumentReadScope, consumer: Consumer) {
  const { namespace, selects } = reading;
  const records = new Map<string, ServedRecord>();
  for (const { release, record } of moves) {
    for (const { key, version } of release.versions) {
      // Skip a document without release state: the same revision published a new stable version, which is delivered as
      // an ordinary change.
      const canaryState = selects(key) && machine.releases.canaryState(namespace, key, record.modRevision);
      if (!canaryState) continue;
      const given = choose(canaryState, consumer);
      records.set(key, { ...record, key: historyKey(namespace, key, version), value: given.value, given });
    }
  }
  return records;
}

function mergeChanges(changes: readonly KeyChange[], given: ReadonlyMap<string, ServedRecord>): KeyChange[] {
  const others = changes.filter(({ current }) => !given.has(parseHistoryKey(current.key)?.key ?? ''));
  return [...others, ...[...given.values()].map((current) => ({ current, previous: undefined }))];
}
