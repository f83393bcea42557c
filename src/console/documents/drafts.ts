/**
 * Edits that are not published. They outlast other views and the end of a session, but not the tab: configuration holds secrets, so nothing is stored in the
 * browser.
 */
import { useSession } from '../data/session.js';
import { Store, useStore } from '../data/store.js';
import { hexOf } from '../text/bytes.js';
import { type Content, isSame, noContent } from './content.js';
import { type DocumentName, fullName } from './names.js';
import type { Plan } from './plan.js';
import { exists, type Version } from './versions.js';

export interface Draft {
  readonly name: DocumentName;
  /** No other user sees it. */
  readonly user: string | undefined;
  /** What was the newest when the edit began. */
  readonly base: Version | undefined;
  /** Whose encoding and line ends are kept: that of `base`, or of a file that was loaded. */
  readonly original: Content;
  readonly content: Content;
  readonly comment: string;
  /** It is to be sealed, also if `base` is not. */
  readonly secret?: boolean;
  readonly plan?: Plan;
}

export const drafts = new Store<readonly Draft[]>([]);

const askBeforeLeaving = (event: Event) => event.preventDefault();
drafts.subscribe(({ length }) => {
  if (length > 0) addEventListener('beforeunload', askBeforeLeaving);
  else removeEventListener('beforeunload', askBeforeLeaving);
});

export function useDrafts(): Draft[] {
  const { user } = useSession();
  return useStore(drafts).filter((draft) => draft.user === undefined || draft.user === user);
}

/** The edit of this document; before the first key press, one that changes nothing. */
export function useDraft(name: DocumentName, newest: Version | undefined): Draft {
  const { user } = useSession();
  const content = newest?.content ?? noContent;
  const begun = useDrafts().find((draft) => fullName(draft.name) === fullName(name));
  return begun ?? { name, user, base: newest, original: content, content, comment: '' };
}

/** Whether the version says what the draft does. */
export function isPublishedAs({ content, secret }: Draft, version: Version | undefined): boolean {
  if (secret && !version?.secret) return false;
  return version !== undefined && exists(version) && isSame(content, version.content);
}

export function isSecret({ secret, base }: Draft): boolean {
  return Boolean(secret || base?.content.hidden === 'secret');
}

/** What the member is to check or publish. */
export function putOf({ content, base }: Draft, contentType: string) {
  return { value: { hex: hexOf(content.bytes) }, contentType, part: base?.own && ('own' as const) };
}

export function keepDraft(draft: Draft): void {
  const isBlank =
    !exists(draft.base) && draft.content.bytes.length === 0 && draft.comment === '' && !draft.secret && !draft.plan;
  drafts.set(isBlank || isPublishedAs(draft, draft.base) ? othersThan(draft) : [...othersThan(draft), draft]);
}

/** What was typed since stays. */
export function dropDraft({ name, content }: Draft): void {
  drafts.set(drafts.value.filter((other) => other.content !== content || fullName(other.name) !== fullName(name)));
}

function othersThan({ name, user }: Draft): Draft[] {
  return drafts.value.filter((other) => other.user !== user || fullName(other.name) !== fullName(name));
}
