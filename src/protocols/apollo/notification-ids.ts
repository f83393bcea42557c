/**
 * A notification ID holds the revision of a namespace's last change and the tag of the client's label (labels.ts). It
 * derives from replicated state, so a client can continue on any member.
 *
 * Some clients keep the ID in a signed 32-bit integer, which leaves 21 bits for a revision that may have 43. The
 * revision therefore wraps around, and IDs are compared only for equality.
 */
import type { StateMachine } from '../../core/machine/state-machine.js';
import { historyKey } from '../../core/model/config-keys.js';
import { tagRange } from './labels.js';

/** Revisions below this one are used as they are. */
const firstWrapped = 2 ** 21;
/** A wrapped revision shares its bits with a count of versions, so that successive versions never have the same ID. */
const versionRange = 8;
/** The largest prime that fits, so that no round number of revisions leads back to the same ID. */
const period = 262_139;

/** The last change of a namespace. */
export interface LastChange {
  /** 0 if none of its documents has ever existed. */
  readonly revision: number;
  /** The 21 bits that stand for the change in an ID. */
  readonly wrapped: number;
}

export function lastChangeOf(machine: StateMachine, namespace: string, keys: readonly string[]): LastChange {
  const revision = Math.max(0, ...keys.map((key) => changedAt(machine, namespace, key)));
  if (revision < firstWrapped) return { revision, wrapped: revision };
  const versions = keys.reduce((sum, key) => sum + machine.documents.lastVersion(namespace, key), 0);
  return { revision, wrapped: (1 + (revision % period)) * versionRange + (versions % versionRange) };
}

export function idOf({ wrapped }: LastChange, tag: number): number {
  return wrapped * tagRange + tag;
}

/** Returns the revision that a client was notified of, 0 if there has been no change, or undefined if it is unknown. */
export function notifiedRevision(id: number, change: LastChange): number | undefined {
  const { revision } = change;
  if (id === idOf(change, id % tagRange)) return revision;
  // Once revisions have wrapped around, an outdated ID may stand for many.
  if (revision >= firstWrapped) return undefined;
  const notified = Math.max(0, Math.floor(id / tagRange));
  return notified <= revision && (notified > 0 || revision === 0) ? notified : undefined;
}

/**
 * Returns the revision at which a document last changed for any client, without reading its value. Every transition of
 * a release counts, because this member may not know the label that decides whether the client is a canary.
 */
function changedAt(machine: StateMachine, namespace: string, key: string): number {
  const version = machine.documents.lastVersion(namespace, key);
  if (version === 0) return 0;
  const release = machine.releases.ofVersion(namespace, key, version);
  const written = machine.lastChange({ key: historyKey(namespace, key, version), end: undefined });
  return Math.max(written, release?.movedAt ?? 0, release?.admissions.at(-1)?.revision ?? 0);
}
