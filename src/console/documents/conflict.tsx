import { useMemo } from 'preact/hooks';
import { byline } from '../../base/documents/provenance.js';
import { hrefWith, navigate } from '../frame/router.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Section } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { Notice } from '../ui/notice.js';
import { type Content, noContent, secretContent, withText } from './content.js';
import { type Change, Diff, useChange } from './diff.js';
import { type Draft, isSecret, keepDraft } from './drafts.js';
import { applied } from './edits.js';
import { mergeText, type TextMerge } from './merge.js';
import { type Format, formatOf } from './syntax.js';
import { useParser } from './validation.js';
import type { Version } from './versions.js';

/** `after` is the result if the user's side wins each conflict, and `marked` has both sides between markers. */
type Merge = Change & Omit<TextMerge, 'marked'> & { readonly marked: Content };

interface Props {
  readonly draft: Draft;
  readonly newest: Version;
  /** The error reason, if a publication has failed because of the conflict. */
  readonly reason: string | undefined;
  readonly onDiscard: () => void;
}

export function conflictTitle({ author, user, deleted, version }: Version): string {
  return `${byline({ author, user }) || 'Someone'} ${deleted ? 'deleted the document' : `published version ${version}`} while you were editing`;
}

/** Resolves an edit conflict. Continuing publishes nothing; it opens a review against the newer version. */
export function Conflict({ draft, newest, reason, onDiscard }: Props) {
  const before = draft.base?.content ?? noContent;
  const isOnlyOne = draft.base ? newest.version === draft.base.version + 1 : newest.first;
  const other = (isOnlyOne && byline(newest)) || 'others';
  const mine = useChange(before, isSecret(draft) ? secretContent : draft.content, 'you');
  const theirs = useChange(before, newest.content, other);
  const both = useMerge(mine, newest.deleted ? undefined : theirs, formatOf(draft.name.key, draft.contentType));
  if (both === 'loading') return <Loading what="the changes" />;
  const mergesCleanly = both?.overruled.length === 0;

  const rebase = (content: Content) =>
    keepDraft({ ...draft, base: newest, original: content, content, secret: isSecret(draft) });
  const toEditor = (step: () => void) => {
    step();
    navigate(hrefWith({ view: undefined }), { replace: true });
  };
  const isMarked = both && !mergesCleanly;
  const actions = (
    <>
      {isMarked && (
        <Button kind="main" onClick={() => toEditor(() => rebase(both.marked))}>
          Resolve in the editor
        </Button>
      )}
      <Button kind={isMarked ? undefined : 'main'} onClick={() => rebase(both?.after ?? draft.content)}>
        {mergesCleanly ? `Merge my changes into version ${newest.version}` : 'Keep my changes'}
      </Button>
      <Button onClick={() => toEditor(onDiscard)}>Discard my changes</Button>
    </>
  );
  return (
    <>
      <Notice reveal tone="warn" title={conflictTitle(newest)} reason={reason} actions={actions}>
        Your changes were not published. {describeMerge(both, other)}
      </Notice>
      {mergesCleanly ? (
        <Side title="Merged changes" of={both} />
      ) : (
        <>
          <Side title="Your changes" of={mine} />
          {!newest.deleted && <Side title={`Changes by ${other}`} of={theirs} />}
        </>
      )}
    </>
  );
}

export function Side({ title, of }: { title: string; of: Change }) {
  return (
    <Section title={title}>
      <Diff label={`${title}, line by line`} of={of} />
    </Section>
  );
}

/** Merges two changes line by line. Returns undefined if they cannot be merged as text. */
export function useMerge(
  mine: Change,
  theirs: Change | undefined,
  format: Format | undefined,
): Merge | 'loading' | undefined {
  // Text without a declared format is often JSON.
  const loaded = useParser(format ?? 'JSON');
  return useMemo(() => {
    const { before } = mine;
    if (!before.text || mine.edits.length === 0 || theirs?.after.text === undefined || theirs.after.hidden)
      return undefined;
    if (!loaded) return 'loading';
    const parser = format || !loaded.parser?.check?.(before.text) ? loaded.parser : undefined;
    const merge = mergeText(before.text, mine.edits, theirs.edits, parser);
    const encoded = (text: string) => withText(theirs.after, text);
    return (
      merge && { ...merge, before, after: encoded(applied(before.text, merge.edits)), marked: encoded(merge.marked) }
    );
  }, [mine, theirs, loaded]);
}

/** Completes "You and they …". */
export function describeConflict({ repeated }: Merge): string {
  return repeated.length > 0 ? `both added ${list(repeated, 3)}` : 'changed the same or adjacent lines';
}

function describeMerge(both: Merge | undefined, other: string): string {
  if (!both) return 'If you keep your changes, your text replaces the whole document. You can review it first.';
  if (both.overruled.length === 0) return `You and ${other} changed different lines, so the changes can be merged.`;
  const lost = both.overruled.map(({ from, to }) =>
    to > from + 1 ? `lines ${from + 1} to ${to}` : `line ${from + 1}`,
  );
  return `You and ${other} ${describeConflict(both)}. The editor shows both texts for you to combine. If you keep your changes, their change at ${list(lost)} is dropped and the rest is merged.`;
}
