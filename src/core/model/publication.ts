/** A publication is an atomic set of document changes, in its log form: merged, validated and with final values. */
import type { Revision } from '../../base/ids.js';
import { need, type RequiredPermission } from './grant.js';
import type { LayeredSource } from './layers.js';

export interface ConfigContent {
  readonly value: Uint8Array;
  readonly contentType: string;
  readonly sha256: string;
  /** For a layered document, the layers and own values that the value was merged from. */
  readonly source?: LayeredSource | undefined;
}

export interface ConfigChange {
  readonly namespace: string;
  readonly key: string;
  readonly content: ConfigContent | 'delete';
  readonly ifVersion: number | undefined;
  /** Set if the document changes only because one of its layers does. Derived changes come last. */
  readonly derived?: true | undefined;
  /** If set, an existing document keeps its content type, and a new document gets this one. */
  readonly defaultType?: string | undefined;
  /** Set in a rollback: the version that is restored, or 0 for the time before the document's first version. */
  readonly restores?: number | undefined;
  /** The origin of a change that was copied from another namespace. It is audited, but not replicated. */
  readonly copiedFrom?: string | undefined;
}

interface Documents {
  readonly contentTypes: { of(namespace: string, key: string): string | undefined };
}

/** Fills in the document's existing content type. Returns the same object if the type is already correct. */
export function withKeptType<Change extends ConfigChange>(change: Change, documents: Documents): Change {
  const { namespace, key, content, defaultType } = change;
  if (defaultType === undefined || content === 'delete') return change;
  const contentType = documents.contentTypes.of(namespace, key) ?? defaultType;
  return contentType === content.contentType ? change : { ...change, content: { ...content, contentType } };
}

export function withKeptTypes<Changes extends Publication>(publication: Changes, documents: Documents): Changes {
  const changes = publication.changes.map((change) => withKeptType(change, documents));
  return changes.every((change, at) => change === publication.changes[at]) ? publication : { ...publication, changes };
}

export interface ConfigPrecondition {
  readonly namespace: string;
  readonly key: string;
  readonly version: number;
}

/** Flags that force a publication past conflicts with releases. */
export interface ForceFlags {
  /** Abort any open releases of the changed documents. */
  readonly replace?: boolean | undefined;
  /** Allow content that canary analysis has rolled back before. */
  readonly again?: boolean | undefined;
}

/** Omits flags that are false, to keep commands small. */
export function forceFlagsOf({ replace, again }: ForceFlags): ForceFlags {
  return { replace: replace || undefined, again: again || undefined };
}

export interface Publication extends ForceFlags {
  readonly changes: readonly ConfigChange[];
  readonly preconditions: readonly ConfigPrecondition[];
  /** The revision whose schemas and layers were used to prepare the publication. Undefined if none applied. */
  readonly preparedAt?: Revision | undefined;
  /** The open releases that a rollback aborts in the same revision. */
  readonly aborts?: readonly { readonly namespace: string; readonly id: number }[] | undefined;
}

/** The metadata that a caller states for the version history. */
export interface VersionLabel {
  readonly author: string;
  readonly comment: string;
  readonly publishedAtMs: number;
  readonly commit?: string | undefined;
}

/**
 * Returns the permissions that a publication requires. Derived changes require none, because a document that uses a
 * layer has opted in to its changes.
 */
export function requiredPermissions({ changes, preconditions }: Publication): RequiredPermission[] {
  return [
    ...changes.filter(({ derived }) => !derived).map(({ namespace, key }) => need.document('write', namespace, key)),
    ...preconditions.map(({ namespace, key }) => need.document('read', namespace, key)),
  ];
}
