import { useMemo } from 'preact/hooks';
import { byline } from '../../base/documents/provenance.js';
import { hrefWith, navigate } from '../frame/router.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Section } from '../ui/layout.js';
import { Notice } from '../ui/notice.js';
import { noContent, secretContent, withText } from './content.js';
import { type Change, Diff, useChange } from './diff.js';
import { type Draft, dropDraft, isSecret, keepDraft } from './drafts.js';
import { applied, type Edit, merged } from './edits.js';
import type { Version } from './versions.js';

type Merge = Change & { readonly overruled: readonly Edit[] };

export function conflictTitle({ author, user, deleted, version }: Version): string {
  return `${byline({ author, user }) || 'Someone'} ${deleted ? 'deleted the document' : `published version ${version}`} while you were editing`;
}

/** Resolves an edit conflict. Continuing publishes nothing; it opens a review against the newer version. */
export function Conflict({ draft, newest, reason }: { draft: Draft; newest: Version; reason: string | undefined }) {
  const before = draft.base?.content ?? noContent;
  const isOnlyOne = draft.base ? newest.version === draft.base.version + 1 : newest.first;
  const other = (isOnlyOne && byline(newest)) || 'others';
  const mine = useChange(before, isSecret(draft) ? secretContent : draft.content, 'you');
  const theirs = useChange(before, newest.content, other);
  const both = useMemo(() => (newest.deleted ? undefined : mergeChanges(mine, theirs)), [mine, theirs, newest]);
  const mergesCleanly = both?.overruled.length === 0;

  const resolve = () => {
    const content = both?.after ?? draft.content;
    keepDraft({ ...draft, base: newest, original: content, content, secret: isSecret(draft) });
  };
  const discard = () => {
    dropDraft(draft);
    navigate(hrefWith({ view: undefined }), { replace: true });
  };
  const actions = (
    <>
      <Button kind="main" onClick={resolve}>
        {mergesCleanly ? `Merge my changes into version ${newest.version}` : 'Keep my changes'}
      </Button>
      <Button onClick={discard}>Discard my changes</Button>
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
export function mergeChanges(mine: Change, theirs: Change): Merge | undefined {
  const { before } = mine;
  if (!before.text || mine.edits.length === 0 || theirs.after.text === undefined || theirs.after.hidden)
    return undefined;
  const { edits, overruled } = merged(mine.edits, theirs.edits);
  return { before, after: withText(theirs.after, applied(before.text, edits)), edits, overruled };
}

function describeMerge(both: Merge | undefined, other: string): string {
  if (!both) return 'If you keep your changes, your text replaces the whole document. You can review it first.';
  if (both.overruled.length === 0) return `You and ${other} changed different lines, so the changes can be merged.`;
  const lost = both.overruled.map(({ from, to }) =>
    to > from + 1 ? `lines ${from + 1} to ${to}` : `line ${from + 1}`,
  );
  return `You and ${other} changed the same lines. If you keep your changes, their change at ${list(lost)} is dropped and the rest is merged. You can review the result first.`;
}
