/** Unsaved edits of raw keys. Like document drafts, they survive navigation and session expiry, but not the tab. */

import { setLeaveWarning } from '../data/leave-warning.js';
import { useSession } from '../data/session.js';
import { Store, useStore } from '../data/store.js';
import type { Content } from '../documents/content.js';

/** A key's value at the revision that an edit is based on. Revision 0 stands for a missing key. */
export interface KeyBase {
  readonly revision: number;
  readonly content: Content;
}

export interface KeyDraft {
  readonly base: KeyBase;
  /** The content whose encoding and line endings are preserved: that of `base`, or an uploaded file. */
  readonly original: Content;
  readonly content: Content;
}

const drafts = new Store<ReadonlyMap<string, KeyDraft>>(new Map());
drafts.subscribe(({ size }) => setLeaveWarning(drafts, size > 0));

/** Returns the current user's draft with this name, and a function that replaces or discards it. */
export function useKeyDraft(name: string): [KeyDraft | undefined, (draft: KeyDraft | undefined) => void] {
  const id = JSON.stringify([useSession().user, name]);
  const keep = (draft: KeyDraft | undefined) => {
    const all = new Map(drafts.value);
    if (draft) all.set(id, draft);
    else all.delete(id);
    drafts.set(all);
  };
  return [useStore(drafts).get(id), keep];
}

export function draftOf(base: KeyBase, content = base.content): KeyDraft {
  return { base, original: content, content };
}
