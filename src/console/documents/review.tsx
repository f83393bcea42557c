import { useEffect, useRef } from 'preact/hooks';
import type { Subscribers } from '../../wire/http/subscribers.js';
import type { Write } from '../data/use-write.js';
import { hrefWith } from '../frame/router.js';
import { count, list } from '../text/words.js';
import { Notice, WriteFailure } from '../ui/notice.js';
import { WriteButton, WriteFields } from '../ui/write-form.js';
import { Comment } from './comment.js';
import { noContent, secretContent } from './content.js';
import { type Delivery, publishLabels } from './delivery.js';
import { Diff, useChange } from './diff.js';
import { type Draft, isSecret, keepDraft, useDrafts } from './drafts.js';
import { MergeEffects, useDryRun } from './dry-run.js';
import { changedLines } from './edits.js';
import { draftsHref } from './names.js';
import { audience } from './subscribers.js';
import { blockingReason, type Validation } from './validation.js';
import { exists } from './versions.js';

interface Props {
  readonly draft: Draft;
  /** The version number that the change will get. */
  readonly version: number;
  readonly delivery: Delivery;
  readonly verdict: Validation | undefined;
  readonly subscribers: Subscribers | undefined;
  readonly write: Write;
  readonly onPublish: () => void;
}

/** Shows the diff and the affected consumers before publishing. */
export function Review({ draft, version, delivery, verdict, subscribers, write, onPublish }: Props) {
  const { name, base } = draft;
  const others = useDrafts().flatMap((each) =>
    each.name.namespace === name.namespace && each.name.key !== name.key ? each.name.key : [],
  );
  const change = useChange(base?.content ?? noContent, isSecret(draft) ? secretContent : draft.content);
  const lines = exists(base) ? changedLines(change.edits) : 0;
  const whole = exists(base) ? 'The content changes' : 'New document';
  const { merged, refusal } = useDryRun(draft);
  const mistake = verdict?.state === 'invalid' ? verdict.text : refusal?.message;
  const words = delivery.labels ?? publishLabels(version, audience(subscribers, lines > 1 ? 'them' : 'it'));
  const comment = useRef<HTMLInputElement>(null);
  useEffect(() => {
    // A long diff stays in view until the user types.
    if (!document.activeElement?.matches('input')) comment.current?.focus({ preventScroll: true });
  }, []);
  const submit = (event: Event) => {
    event.preventDefault();
    onPublish();
  };
  return (
    <>
      <div class="title">
        <h2>{lines > 0 ? count(lines, 'line changed', 'lines changed') : whole}</h2>
        <span class="quiet">{words.outlook}</span>
      </div>
      <Diff label="Changes" of={change} />
      <MergeEffects name={name} merged={merged} />
      {draft.secret && exists(base) && !base?.secret && (
        <p class="hint">Older versions stay readable until an administrator redacts them in the history.</p>
      )}
      {others.length > 0 && (
        <p class="hint breaks">
          You also have unpublished changes to {list(others, 3)}.{' '}
          <a href={draftsHref(name.namespace)}>Review them together</a>
        </p>
      )}
      <form class="review" onSubmit={submit}>
        <WriteFields of={write}>
          <Comment inputRef={comment} value={draft.comment} onChange={(comment) => keepDraft({ ...draft, comment })} />
          {delivery.fields}
        </WriteFields>
        {mistake && !write.error && (
          <Notice tone="bad" title="This change cannot be published" reason={refusal?.reason}>
            {mistake}
          </Notice>
        )}
        <WriteFailure whether={words.whether} of={write} />
        <div class="actions field">
          <WriteButton
            of={write}
            submit
            busy={words.busy}
            disabled={blockingReason(verdict) ?? mistake ?? delivery.problem}
          >
            {words.button}
          </WriteButton>
          {!write.busy && (
            <a class="button" href={hrefWith({ view: undefined })}>
              Back to editor
            </a>
          )}
        </div>
      </form>
    </>
  );
}
