/** What the moves of releases mean to the watch of a consumer. It remembers nothing, so it can resume anywhere. */
import type { Revision } from '../../../base/ids.js';
import type { Machine } from '../../../core/machine/machine.js';
import type { Change } from '../../../core/machine/types.js';
import { historyKey, parseHistoryKey } from '../../../core/model/config-keys.js';
import type { Consumer } from '../../../core/model/consumer.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { isOpen, parseRelease, RELEASE_ROOT, type Release } from '../../../core/model/release.js';
import { choose, concerns, type Given, type Reading } from './given.js';
import { enteredAt, membership } from './place.js';

/** Stands among the changes of a revision like a new history record, and so is conflated like one. */
export interface GivenRecord extends KeyVersion {
  readonly given?: Given;
}

interface Move {
  readonly release: Release;
  readonly record: KeyVersion;
}

interface Moves {
  readonly all: readonly Move[];
  /** By the ids of the releases that come to a consumer or leave it. Streams share encodings where they share such an array. */
  readonly changes: Map<string, readonly Change[]>;
}

/** By the array of changes that the hub shares between watchers of equal ranges. */
const knownMoves = new WeakMap<readonly Change[], Moves>();

/** The changes of a revision, with the documents that a release gives to the consumer or puts back. Undefined: those are compacted. */
export function withMoves(
  machine: Machine,
  reading: Reading,
  revision: Revision,
  changes: readonly Change[],
): readonly Change[] | undefined {
  const { consumer } = reading;
  if (!consumer) return changes;
  const moves = movesIn(changes);
  if (moves.all.length === 0) return changes;
  const felt = moves.all.filter(({ release }) => concerns(release, reading) && isFelt(release, consumer, revision));
  if (felt.length === 0) return changes;
  if (revision < machine.compactedRevision) return undefined;
  // One revision may give a release to one consumer and take it from another.
  const name = felt.map(({ release }) => `${release.id} ${enteredAt(release, consumer) !== undefined}`).join();
  const result = moves.changes.get(name) ?? joined(changes, givenBy(felt, machine, reading, consumer));
  moves.changes.set(name, result);
  return result;
}

/** False: its facts have changed, and put it into a release that it was never sent, or in the place of a replaced canary. */
export function canResume(machine: Machine, reading: Reading, after: Revision): boolean {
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

/** One that is for all comes as an ordinary publication. */
function isFelt(release: Release, consumer: Consumer, revision: Revision): boolean {
  if (release.state === 'FOR_ALL') return false;
  const { enteredAt: entered, removedAt } = membership(release, consumer);
  return isOpen(release) ? (entered ?? removedAt) === revision : entered !== undefined;
}

/** By the key of the document: one release may take the place of another in the same revision. */
function givenBy(moves: readonly Move[], machine: Machine, reading: Reading, consumer: Consumer) {
  const { namespace, selects } = reading;
  const records = new Map<string, GivenRecord>();
  for (const { release, record } of moves) {
    for (const { key, version } of release.versions) {
      // It has none when the same revision publishes it for all.
      const standing = selects(key) && machine.releases.standing(namespace, key, record.modRevision);
      if (!standing) continue;
      const given = choose(standing, consumer);
      records.set(key, { ...record, key: historyKey(namespace, key, version), value: given.value, given });
    }
  }
  return records;
}

function joined(changes: readonly Change[], given: ReadonlyMap<string, GivenRecord>): Change[] {
  const others = changes.filter(({ current }) => !given.has(parseHistoryKey(current.key)?.key ?? ''));
  return [...others, ...[...given.values()].map((current) => ({ current, previous: undefined }))];
}
