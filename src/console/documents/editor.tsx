import { useId, useMemo, useState } from 'preact/hooks';
import { hrefWith, navigate } from '../frame/router.js';
import { count } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { LoginLink } from '../ui/login-link.js';
import { Notice } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { formOf, isSame, noContent, withText } from './content.js';
import { ContentBox } from './content-box.js';
import { type Draft, dropDraft, isPublishedAs, keepDraft } from './drafts.js';
import { changedLines, editsOf } from './edits.js';
import { LoadFile } from './files.js';
import type { DocumentName } from './names.js';
import { blockingReason, type Validation } from './validation.js';
import { exists, type Version } from './versions.js';

const tones = { valid: 'ok', invalid: 'bad', unchecked: 'warn', pending: 'rest' } as const;

export function Editor({ draft, verdict }: { draft: Draft; verdict: Validation | undefined }) {
  const { content, original, base } = draft;
  const before = base?.content ?? noContent;
  const edits = useMemo(() => editsOf(before.text ?? '', content.text ?? ''), [before, content]);
  const [fileProblem, setFileProblem] = useState<string>();
  const verdictId = useId();
  const isPublished = isPublishedAs(draft, base);
  const change = (changes: Partial<Draft>) => {
    setFileProblem(undefined);
    keepDraft({ ...draft, ...changes });
  };
  const changed = content.text && edits.length > 0 ? `${count(changedLines(edits), 'line')} changed, ` : '';
  return (
    <>
      {fileProblem && <Notice tone="bad" title="Cannot load the file">{`${fileProblem}.`}</Notice>}
      {before.hidden && (
        <p class="lead">This is a secret, so the console never reads its value. The text you enter replaces it.</p>
      )}
      {base?.own && (
        <p class="lead">
          You are editing the overrides on top of {count(base.layers?.length ?? 0, 'layer')}.{' '}
          <a href={hrefWith({ view: 'layers' })}>View the merged result</a>
        </p>
      )}
      <ContentBox
        label={`Content of ${draft.name.key}`}
        content={content}
        edits={edits}
        errorLine={verdict?.line}
        describedBy={verdictId}
        onInput={(text) => change({ content: withText(original, text) })}
      />
      <div class="under">
        <span class="standing">
          <VerdictState id={verdictId} of={verdict} />
          <span class="quiet">{isPublished ? !before.hidden && 'no changes' : `${changed}not published`}</span>
          {content.text && formOf(content) !== formOf(noContent) && <span class="faint">{formOf(content)}</span>}
        </span>
        <span class="actions">
          {!before.hidden && !base?.own && (
            <Checkbox checked={draft.secret ?? false} onChange={(secret) => change({ secret })}>
              Secret
            </Checkbox>
          )}
          <Undo draft={draft} isChanged={!isSame(before, content)} />
          <LoadFile onLoad={(file) => change({ content: file, original: file })} onProblem={setFileProblem} />
          <Button
            kind="main"
            disabled={isPublished ? 'No changes' : blockingReason(verdict)}
            onClick={() => navigate(hrefWith({ view: 'review' }))}
          >
            Review changes
          </Button>
        </span>
      </div>
    </>
  );
}

export function VerdictState({ id, of }: { id: string; of: Validation | undefined }) {
  return (
    <span id={id} role="status">
      {of && <State tone={tones[of.state]}>{of.text}</State>}
    </span>
  );
}

/** The button that discards a draft. It needs no confirmation, because a second click restores the draft. */
function Undo({ draft, isChanged }: { draft: Draft; isChanged: boolean }) {
  const [undone, setUndone] = useState<Draft>();
  if (!isChanged && !undone) return null;
  const turn = () => {
    if (isChanged) dropDraft(draft);
    else if (undone) keepDraft(undone);
    setUndone(isChanged ? draft : undefined);
  };
  return (
    <Button kind="bare" onClick={turn}>
      {isChanged ? 'Undo changes' : 'Redo changes'}
    </Button>
  );
}

/** A read-only view for users who may not publish. */
export function Reader({ name, version }: { name: DocumentName; version: Version | undefined }) {
  return (
    <>
      {version && exists(version) && <ContentBox label={`Content of ${name.key}`} content={version.content} />}
      <div class="under">
        <span class="quiet">You have read-only access to this document.</span>
        <LoginLink />
      </div>
    </>
  );
}
