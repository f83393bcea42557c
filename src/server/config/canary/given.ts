/** Which version of a document a reader is given. That follows from the revision and the reader's facts alone, so all members agree. */
import type { Key, Revision } from '../../../base/ids.js';
import type { Standing } from '../../../core/machine/config/release-table.js';
import type { Machine } from '../../../core/machine/machine.js';
import { type ConfigVersion, configKey } from '../../../core/model/config-keys.js';
import type { Consumer } from '../../../core/model/consumer.js';
import { hasReplacedCanaries, isOpen, type Release } from '../../../core/model/release.js';
import { enteredAt } from './place.js';

export interface Given extends ConfigVersion {
  /** The last revision in which a release gave this version out, or put it back; undefined: its own revision. */
  readonly since?: number;
}

/** Some documents of a namespace, and who reads them. */
export interface Reading {
  readonly namespace: string;
  readonly selects: (key: string) => boolean;
  /** Undefined: it gets what is for all. */
  readonly consumer: Consumer | undefined;
}

/**
 * Undefined or a deletion: the reader has no such document.
 * @param revision undefined: now
 * @throws QuorateError REVISION_COMPACTED
 */
export function givenTo(
  machine: Machine,
  { namespace, consumer }: Omit<Reading, 'selects'>,
  key: string,
  revision?: Revision,
): Given | undefined {
  // First, as it checks the revision.
  const forAll = machine.config(namespace, key, revision);
  const standing = consumer && machine.releases.standing(namespace, key, revision);
  return consumer && standing ? choose(standing, consumer) : forAll;
}

/** `since` does not depend on which step chose the consumer, nor on whether it had what was taken back: with other facts it could fall then. */
export function choose({ release, released, base, takenBackAt }: Standing, consumer: Consumer): Given {
  const admittedAt = release.admissions.at(-1)?.revision ?? 0;
  if (isOpen(release) && enteredAt(release, consumer) !== undefined) return { ...released, since: admittedAt };
  const forAll = base ?? neverPublished(released);
  return { ...forAll, since: Math.max(forAll.revision, takenBackAt, hasReplacedCanaries(release) ? admittedAt : 0) };
}

/** What takes a new document away again. */
function neverPublished({ namespace, key }: ConfigVersion): ConfigVersion {
  const empty = { value: new Uint8Array(), contentType: '', sha256: '', author: '', comment: '', publishedAtMs: 0 };
  return { namespace, key, version: 0, revision: 0 as Revision, deleted: true, ...empty };
}

export function concerns(release: Release, { namespace, selects }: Reading): boolean {
  return release.namespace === namespace && release.versions.some(({ key }) => selects(key));
}

/** The open releases of its documents that the reader is in. */
export function releasesOf(machine: Machine, reading: Reading, revision: Revision): Release[] {
  const { namespace, consumer } = reading;
  if (!consumer) return [];
  return machine.releases
    .openAt(namespace, revision)
    .filter((release) => concerns(release, reading) && enteredAt(release, consumer) !== undefined);
}

/** A page of the keys of documents, in order. */
export interface KeyPage {
  readonly keys: readonly Key[];
  /** The last key of the page before; empty on the first. */
  readonly after: string;
  readonly more: boolean;
}

/** The page with the documents that only releases have so far, each in its place. */
export function withReleased(machine: Machine, reading: Reading, revision: Revision, page: KeyPage): readonly Key[] {
  const releases = releasesOf(machine, reading, revision);
  if (releases.length === 0) return page.keys;
  const last = page.keys.at(-1) ?? page.after;
  const released = releases
    .flatMap(({ versions }) => versions.filter(({ key }) => reading.selects(key)))
    .map(({ key }) => configKey(reading.namespace, key))
    .filter((key) => key > page.after && (!page.more || key <= last));
  return [...new Set([...page.keys, ...released])].sort();
}
