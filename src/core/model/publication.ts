/** Changes of documents that take effect together, as the log has them: merged, checked, and with their final bytes. */
import type { Revision } from '../../base/ids.js';
import { type Need, need } from './grant.js';
import type { Source } from './layers.js';

export interface ConfigContent {
  readonly value: Uint8Array;
  readonly contentType: string;
  readonly sha256: string;
  /** Of a layered document: what the value was merged from. */
  readonly source?: Source | undefined;
}

export interface ConfigChange {
  readonly namespace: string;
  readonly key: string;
  readonly content: ConfigContent | 'delete';
  readonly ifVersion: number | undefined;
  /** The caller has not named it: it builds on a document that changes. Such changes come last. */
  readonly derived?: true | undefined;
  /** Set if an existing document keeps its content type. A new document gets this one. */
  readonly defaultType?: string | undefined;
}

interface Documents {
  config(namespace: string, key: string): { readonly contentType: string } | undefined;
}

/** Fills in the content type that the document keeps. Returns the same object if it is already correct. */
export function withKeptType<Change extends ConfigChange>(change: Change, documents: Documents): Change {
  const { namespace, key, content, defaultType } = change;
  if (defaultType === undefined || content === 'delete') return change;
  const contentType = documents.config(namespace, key)?.contentType ?? defaultType;
  return contentType === content.contentType ? change : { ...change, content: { ...content, contentType } };
}

export function withKeptTypes<Changes extends Publication>(publication: Changes, documents: Documents): Changes {
  return { ...publication, changes: publication.changes.map((change) => withKeptType(change, documents)) };
}

export interface ConfigPrecondition {
  readonly namespace: string;
  readonly key: string;
  readonly version: number;
}

/** What releases would refuse otherwise. */
export interface Insistence {
  /** Open releases of its documents are taken back. */
  readonly replace?: boolean | undefined;
  /** It may have contents that a guard has taken back. */
  readonly again?: boolean | undefined;
}

/** Without what is false, so that commands do not grow by it. */
export function insistenceOf({ replace, again }: Insistence): Insistence {
  return { replace: replace || undefined, again: again || undefined };
}

export interface Publication extends Insistence {
  readonly changes: readonly ConfigChange[];
  readonly preconditions: readonly ConfigPrecondition[];
  /** The revision by whose schemas and layers it was prepared. Undefined: the member knew of none that apply. */
  readonly preparedAt?: Revision | undefined;
}

/** What history says of a publication. */
export interface Label {
  readonly author: string;
  readonly comment: string;
  readonly publishedAtMs: number;
}

/** Who has built a document on a layer has agreed to follow it, so derived changes need no right. */
export function needsOf({ changes, preconditions }: Publication): Need[] {
  return [
    ...changes.filter(({ derived }) => !derived).map(({ namespace, key }) => need.document('write', namespace, key)),
    ...preconditions.map(({ namespace, key }) => need.document('read', namespace, key)),
  ];
}
