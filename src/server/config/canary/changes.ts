/**
 * Translates release state changes into document changes for a consumer's watch. The translation is stateless, so a
 * watch can resume on any member.
 */
import type { Revision } from '../../../base/ids.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { Change } from '../../../core/machine/types.js';
import { historyKey, parseHistoryKey } from '../../../core/model/config-keys.js';
import type { Consumer } from '../../../core/model/consumer.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { isOpen, parseRelease, RELEASE_ROOT, type Release } from '../../../core/model/release.js';
import { enteredAt, membership } from './rank.js';
import { choose, concerns, type DocumentReadScope, type ServedVersion } from './served-version.js';

/** A synthetic history record added to a revision's changes, so that it is conflated like a real one. */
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
  readonly changes: Map<string, readonly Change[]>;
}

/** Cache keyed by the changes array, which the hub shares among watchers of equal ranges. */
const knownMoves = new WeakMap<readonly Change[], Moves>();

/**
 * Returns a revision's changes plus the documents that a release delivers to this consumer or reverts. Returns
 * undefined if those documents have been compacted.
 */
export function withReleaseChanges(
  machine: StateMachine,
  reading: DocumentReadScope,
  revision: Revision,
  changes: readonly Change[],
): readonly Change[] | undefined {
  const { consumer } = reading;
  if (!consumer) return changes;
  const moves = movesIn(changes);
  if (moves.all.length === 0) return changes;
  const relevant = moves.all.filter(
    ({ release }) => concerns(release, reading) && affectsConsumer(release, consumer, revision),
  );
  if (relevant.length === 0) return changes;
  if (revision < machine.compactedRevision) return undefined;
  // One revision can add one consumer to a release and remove another.
  const name = relevant.map(({ release }) => `${release.id} ${enteredAt(release, consumer) !== undefined}`).join();
  const result = moves.changes.get(name) ?? mergeChanges(changes, servedRecords(relevant, machine, reading, consumer));
  moves.changes.set(name, result);
  return result;
}

/**
 * Returns false if the releases that the consumer holds do not match its membership, for example because its attributes
 * have changed and now put it in a release that it never received.
 */
export function canResume(machine: StateMachine, reading: DocumentReadScope, after: Revision): boolean {
  const { consumer } = reading;
  if (!consumer || after === 0) return true;
  if (after < machine.compactedRevision) return false;
  return machine.releases
    .openAt(reading.namespace, after)
    .filter((release) => concerns(release, reading))
    .every((release) => (enteredAt(release, consumer) !== undefined) === consumer.holds.includes(release.id));
}

function movesIn(changes: readonly Change[]): Moves {
  let moves = knownMoves.get(changes);
  if (!moves) {
    const all = changes
      .filter(({ current }) => !current.deleted && current.key.startsWith(RELEASE_ROOT))
      .map(({ current }) => ({ release: parseRelease(current.value), record: current }));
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

/** Returns records by document key, because one release can supersede another in the same revision. */
function servedRecords(moves: readonly Move[], machine: StateMachine, reading: DocumentReadScope, consumer: Consumer) {
  const { namespace, selects } = reading;
  const records = new Map<string, ServedRecord>();
  for (const { release, record } of moves) {
    for (const { key, version } of release.versions) {
      // The document has no release state if the same revision publishes a new stable version.
      const canaryState = selects(key) && machine.releases.canaryState(namespace, key, record.modRevision);
      if (!canaryState) continue;
      const given = choose(canaryState, consumer);
      records.set(key, { ...record, key: historyKey(namespace, key, version), value: given.value, given });
    }
  }
  return records;
}

function mergeChanges(changes: readonly Change[], given: ReadonlyMap<string, ServedRecord>): Change[] {
  const others = changes.filter(({ current }) => !given.has(parseHistoryKey(current.key)?.key ?? ''));
  return [...others, ...[...given.values()].map((current) => ({ current, previous: undefined }))];
}
