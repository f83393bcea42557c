import { useLayoutEffect, useMemo } from 'preact/hooks';
import { contentTypeFor } from '../../base/documents/content-type.js';
import type { Subscribers } from '../../wire/http/subscribers.js';
import { useWrite } from '../data/use-write.js';
import { hrefWith, navigate, pageLocation, setQuery } from '../frame/router.js';
import { useParameter } from '../ui/filters.js';
import { Notice, WriteFailure } from '../ui/notice.js';
import { Conflict, conflictTitle } from './conflict.js';
import { useDelivery } from './delivery.js';
import { type Draft, dropDraft, isPublishedAs, keepDraft, useDiscarding, useDraft } from './drafts.js';
import { Editor, Reader } from './editor.js';
import { type DocumentName, documentHref } from './names.js';
import { useMayPublish } from './permissions.js';
import { Review } from './review.js';
import { useDraftValidation } from './validation.js';
import { editable, exists, type Versions } from './versions.js';

interface Props {
  readonly name: DocumentName;
  readonly versions: Versions;
  readonly subscribers: Subscribers | undefined;
}

/**
 * The editing flow: the editor, then the review, with conflict resolution in between if someone else published first.
 */
export function Editing({ name, versions: { newest: whole, kept, next }, subscribers }: Props) {
  const newest = useMemo(() => editable(whole), [whole]);
  const contentType = kept.find(exists)?.contentType ?? contentTypeFor(name.key);
  const draft = useDraft(name, newest, contentType);
  const discarding = useDiscarding(draft);
  const verdict = useDraftValidation(draft);
  const mayPublish = useMayPublish(name);
  const delivery = useDelivery({ namespace: name.namespace, keys: [name.key] }, draft.plan, (plan) =>
    keepDraft({ ...draft, plan }),
  );
  const write = useWrite();
  const inReview = useParameter('view') === 'review';
  const newer = newest?.revision === draft.base?.revision ? undefined : newest;
  const isPublished = isPublishedAs(draft, newest);

  useLayoutEffect(() => {
    // The event stream may report the new version before the write's response arrives, or instead of it.
    if (isPublished && newer) finish(draft);
    else if (isPublished && inReview) setQuery({ view: undefined });
  }, [isPublished, inReview]);
  // Clear the error when the draft changes, because Retry would send the earlier one.
  useLayoutEffect(write.clear, [draft.content, draft.base, draft.secret]);

  const publish = () =>
    write.run(async (requestId) => finish(draft, await delivery.sendDrafts([draft], draft.comment, requestId)));

  if (!mayPublish) return <Reader name={name} version={whole} />;
  // The browser's Back button must not open the editor while the text is being published.
  if (!inReview && !write.busy)
    return (
      <>
        {newer && (
          <Notice tone="warn" title={conflictTitle(newer)}>
            Your edits are preserved. <a href={hrefWith({ view: 'review' })}>Compare changes</a>
          </Notice>
        )}
        {!newer && <WriteFailure whether="the change was submitted" of={write} />}
        <Editor draft={draft} verdict={verdict} discarding={discarding} />
      </>
    );
  if (newer && !write.locked)
    return <Conflict draft={draft} newest={newer} reason={write.error?.reason} onDiscard={discarding.discard} />;
  return (
    <Review
      draft={draft}
      version={next}
      delivery={delivery}
      verdict={verdict}
      subscribers={subscribers}
      write={write}
      onPublish={publish}
    />
  );
}

function finish(draft: Draft, next = hrefWith({ view: 'history' })): void {
  const { path, query } = pageLocation.value;
  if (path === documentHref(draft.name) && query.get('view') === 'review') navigate(next, { replace: true });
  dropDraft(draft);
}
