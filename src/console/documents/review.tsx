import { useEffect, useRef } from 'preact/hooks';
import type { Subscribers } from '../../api/subscribers.js';
import type { Write } from '../data/use-write.js';
import { hrefWith } from '../frame/router.js';
import { count } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Notice, WriteFailure } from '../ui/notice.js';
import { Comment } from './comment.js';
import { noContent } from './content.js';
import { Diff, useChange } from './diff.js';
import { type Draft, keepDraft } from './drafts.js';
import { changedLines } from './edits.js';
import { audience } from './subscribers.js';
import { objection, type Verdict } from './verdict.js';
import { exists } from './versions.js';

interface Props {
  readonly draft: Draft;
  readonly verdict: Verdict | undefined;
  readonly subscribers: Subscribers | undefined;
  readonly write: Write;
  readonly onPublish: () => void;
}

/** What will change, and for whom. */
export function Review({ draft, verdict, subscribers, write, onPublish }: Props) {
  const { base } = draft;
  const change = useChange(base?.content ?? noContent, draft.content);
  const lines = exists(base) ? changedLines(change.edits) : 0;
  const whole = exists(base) ? 'The bytes change' : 'A new document';
  const version = (base?.version ?? 0) + 1;
  // Past the tree, but not into the comment: an Enter that is kept down would publish.
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    if (!document.activeElement?.matches('input')) heading.current?.focus();
  }, []);
  const submit = (event: Event) => {
    event.preventDefault();
    onPublish();
  };
  return (
    <>
      <div class="title">
        <h2 ref={heading} tabIndex={-1}>
          {lines > 0 ? count(lines, 'line changes', 'lines change') : whole}
        </h2>
        <span class="quiet">{audience(subscribers, lines > 1 ? 'them' : 'it')}</span>
      </div>
      <Diff label="Changes" of={change} />
      <form class="review" onSubmit={submit}>
        <Comment value={draft.comment} onChange={(comment) => keepDraft({ ...draft, comment })} />
        {verdict?.state === 'invalid' && (
          <Notice tone="bad" title="This cannot be published">
            {verdict.text}
          </Notice>
        )}
        <WriteFailure whether={`version ${version} was published`} of={write} />
        <div class="actions field">
          <Button
            kind="main"
            submit
            writes
            busy={write.busy && 'Publishing…'}
            disabled={write.error?.outcomeUnknown ? 'It may be published already: ask again' : objection(verdict)}
          >
            Publish version {version}
          </Button>
          <a class="button" href={hrefWith({ view: undefined })}>
            Go on editing
          </a>
        </div>
      </form>
    </>
  );
}
