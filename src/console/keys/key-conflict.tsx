import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Write } from '../data/use-write.js';
import { describeConflict, Side, useMerge } from '../documents/conflict.js';
import type { Content } from '../documents/content.js';
import { useChange } from '../documents/diff.js';
import { formatOf } from '../documents/syntax.js';
import { Button } from '../ui/button.js';
import { recoverFocus } from '../ui/focus.js';
import { Loading } from '../ui/loading.js';
import { Notice } from '../ui/notice.js';
import { lockReason, WriteButton } from '../ui/write-form.js';
import type { KeyBase, KeyDraft } from './key-drafts.js';

interface Props {
  /** The key, whose file extension selects the format. */
  readonly name: string;
  readonly draft: KeyDraft;
  readonly newest: KeyBase;
  /** The user who wrote the newest value, if the audit log tells. */
  readonly writer: string | undefined;
  readonly write: Write;
  /** Saves content in place of the newest value. */
  readonly onSave: (content: Content) => void;
  /** Continues editing this content, based on the newest value. */
  readonly onEdit: (content: Content) => void;
  readonly onDiscard: () => void;
}

export function conflictTitle({ revision }: KeyBase, writer?: string): string {
  return revision === 0
    ? 'The key was deleted while you were editing'
    : `${writer || 'Someone'} changed the key while you were editing`;
}

/** Resolves a failed compare-and-swap. Every way of saving is again conditional on the value shown here. */
export function KeyConflict({ name, draft, newest, writer, write, onSave, onEdit, onDiscard }: Props) {
  const isDeleted = newest.revision === 0;
  const mine = useChange(draft.base.content, draft.content, 'you');
  const theirs = useChange(draft.base.content, newest.content, writer || 'others');
  const both = useMerge(mine, isDeleted ? undefined : theirs, formatOf(name, ''));
  const view = useRef<HTMLDivElement>(null);
  // The button that led here is gone, so keyboard focus would otherwise restart at the top of the page.
  useLayoutEffect(() => {
    view.current?.focus();
    return recoverFocus;
  }, [both === 'loading']);
  if (both === 'loading') return <Loading what="the changes" />;
  const merged = both?.overruled.length === 0 ? both : undefined;
  const result = merged?.after ?? draft.content;
  const actions = (
    <>
      <WriteButton of={write} kind={merged ? 'main' : 'harm'} busy="Saving…" onClick={() => onSave(result)}>
        {merged ? 'Save merged value' : isDeleted ? 'Create the key again' : 'Overwrite with my value'}
      </WriteButton>
      <Button disabled={lockReason(write)} onClick={() => onEdit(both?.marked ?? draft.content)}>
        Continue editing
      </Button>
      <Button disabled={lockReason(write)} onClick={onDiscard}>
        Discard my changes
      </Button>
    </>
  );
  return (
    <div ref={view} tabIndex={-1} class="key-conflict">
      <Notice tone="warn" title={conflictTitle(newest, writer)} actions={actions}>
        Your value was not saved. {isDeleted && 'A new key has no lease, Consul flags or lock.'}
        {merged && 'The two changes are in different lines, so they can be merged.'}
        {!merged &&
          both &&
          `You and ${writer || 'others'} ${describeConflict(both)}. If you continue editing, the editor shows both texts.`}
        {!both && !isDeleted && 'The two values cannot be merged.'}
      </Notice>
      {merged ? <Side title="Merged changes" of={merged} /> : <Side title="Your changes" of={mine} />}
      {!merged && !isDeleted && <Side title="Their changes" of={theirs} />}
    </div>
  );
}
