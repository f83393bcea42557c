/**
 * Unpublished edits. They survive navigation and session expiry, but not closing the tab. Nothing is written to browser
 * storage, because configuration may contain secrets.
 */

import { useState } from 'preact/hooks';
import { setLeaveWarning } from '../data/leave-warning.js';
import { useSession } from '../data/session.js';
import { Store, useStore } from '../data/store.js';
import { hexOf } from '../text/bytes.js';
import { type Content, isSame, noContent } from './content.js';
import { type DocumentName, fullName } from './names.js';
import type { Plan } from './plan.js';
import { conditionOf, exists, type Version } from './versions.js';

export interface Draft {
  readonly name: DocumentName;
  /** The draft's owner. Other users who log in to this tab do not see it. */
  readonly user: string | undefined;
  /** The latest version when editing began. */
  readonly base: Version | undefined;
  /** The content whose encoding and line endings are preserved: `base`, or an uploaded file. */
  readonly original: Content;
  readonly content: Content;
  readonly contentType: string;
  readonly comment: string;
  /** Publishes the draft as a secret, even if `base` is not one. */
  readonly secret?: boolean;
  readonly plan?: Plan;
}

export const drafts = new Store<readonly Draft[]>([]);
drafts.subscribe(({ length }) => setLeaveWarning(drafts, length > 0));

export function useDrafts(): Draft[] {
  const { user } = useSession();
  return useStore(drafts).filter((draft) => draft.user === undefined || draft.user === user);
}

/** Returns the document's draft, or an unchanged draft if editing has not started. */
export function useDraft(name: DocumentName, newest: Version | undefined, contentType: string): Draft {
  const { user } = useSession();
  const content = newest?.content ?? noContent;
  const begun = useDrafts().find((draft) => fullName(draft.name) === fullName(name));
  return { name, user, base: newest, original: content, content, comment: '', ...begun, contentType };
}

/** Returns true if the version already has the draft's content. */
export function isPublishedAs({ content, secret }: Draft, version: Version | undefined): boolean {
  if (secret && !version?.secret) return false;
  return version !== undefined && exists(version) && isSame(content, version.content);
}

export function isSecret({ secret, base }: Draft): boolean {
  return Boolean(secret || base?.content.hidden === 'secret');
}

/** Returns the request fields for validating or publishing a draft. */
export function putOf({ content, contentType, base }: Draft) {
  return { value: { hex: hexOf(content.bytes) }, contentType, part: base?.own && ('own' as const) };
}

/** Returns the change that publishes a draft, provided that its base is still the latest version. */
export function changeOf(draft: Draft) {
  return { ...putOf(draft), secret: isSecret(draft), ifVersion: conditionOf(draft.base) };
}

export function keepDraft(draft: Draft): void {
  const isBlank =
    !exists(draft.base) && draft.content.bytes.length === 0 && draft.comment === '' && !draft.secret && !draft.plan;
  drafts.set(isBlank || isPublishedAs(draft, draft.base) ? othersThan(draft) : [...othersThan(draft), draft]);
}

/** Discards a draft, unless the user has edited it further since this copy was taken. */
export function dropDraft({ name, content }: Draft): void {
  drafts.set(drafts.value.filter((other) => other.content !== content || fullName(other.name) !== fullName(name)));
}

export interface Discarding {
  discard(): void;
  /** Brings the discarded draft back. Undefined if there is none. */
  readonly restore: (() => void) | undefined;
}

export function useDiscarding(draft: Draft): Discarding {
  const [discarded, setDiscarded] = useState<Draft>();
  return {
    discard() {
      dropDraft(draft);
      setDiscarded(draft);
    },
    restore: discarded && (() => keepDraft(discarded)),
  };
}

export function hasDraft(draft: Draft): boolean {
  return othersThan(draft).length < drafts.value.length;
}

function othersThan({ name, user }: Draft): Draft[] {
  return drafts.value.filter((other) => other.user !== user || fullName(other.name) !== fullName(name));
}
