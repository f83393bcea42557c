import { useId, useMemo, useState } from 'preact/hooks';
import { useDebounced } from '../data/use-debounced.js';
import { hrefWith, navigate, pageLocation } from '../frame/router.js';
import { useSchemas } from '../rules/use-rules.js';
import { count } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { LoginLink } from '../ui/login-link.js';
import { Notice } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { formOf, isSame, noContent, withText } from './content.js';
import { ContentBox } from './content-box.js';
import { type Discarding, type Draft, isPublishedAs, isSecret, keepDraft } from './drafts.js';
import { useDryRun } from './dry-run.js';
import { changedLines, editsOf } from './edits.js';
import { LoadFile } from './files.js';
import { type DocumentName, fullName } from './names.js';
import { type Format, formatOf } from './syntax.js';
import { blockingReason, pauseMs, useRejection, useSettled, type Validation } from './validation.js';
import { exists, type Version } from './versions.js';

const tones = { valid: 'ok', invalid: 'bad', rejected: 'bad', warning: 'warn', pending: 'rest' } as const;

interface Props {
  readonly draft: Draft;
  readonly verdict: Validation | undefined;
  readonly discarding: Discarding;
}

export function Editor({ draft, verdict, discarding }: Props) {
  const { content, original, base } = draft;
  const before = base?.content ?? noContent;
  const format = formatOf(draft.name.key, draft.contentType);
  const settled = useSettled(content.text ?? '');
  const edits = useMemo(() => editsOf(before.text ?? '', settled), [before, settled]);
  const [fileProblem, setFileProblem] = useState<string>();
  const verdictId = useId();
  const isPublished = isPublishedAs(draft, base);
  const shown = useSchemaCheck(draft, format, !isPublished && !blockingReason(verdict)) ?? verdict;
  const change = (changes: Partial<Draft>) => {
    setFileProblem(undefined);
    keepDraft({ ...draft, ...changes });
  };
  const changed = content.text && edits.length > 0 ? `${count(changedLines(edits), 'line')} changed, ` : '';
  return (
    <>
      {fileProblem && <Notice reveal tone="bad" title="Cannot load the file">{`${fileProblem}.`}</Notice>}
      {before.hidden && (
        <p class="lead">This is a secret, so the console never reads its value. The text you enter replaces it.</p>
      )}
      {base?.own && (
        <p class="lead">
          You are editing this document's own values on top of {count(base.layers?.length ?? 0, 'layer')}.{' '}
          <a href={hrefWith({ view: 'layers' })}>View the merged result</a>
        </p>
      )}
      <ContentBox
        label={`Content of ${draft.name.key}`}
        content={content}
        format={format}
        // Otherwise the user may only want to read, and single-key shortcuts would edit the document.
        autofocus={!base || !isSame(before, content)}
        firstLine={linkedLine()}
        edits={edits}
        errorLine={shown?.line}
        errorText={shown?.problem}
        describedBy={verdictId}
        onInput={(text) => change({ content: withText(original, text) })}
      />
      <div class="under">
        <span class="standing">
          <VerdictState id={verdictId} of={shown} />
          <span class="quiet">{isPublished ? !before.hidden && 'no changes' : `${changed}not published`}</span>
          {content.text && formOf(content) !== formOf(noContent) && <span class="faint">{formOf(content)}</span>}
        </span>
        <span class="actions">
          {!before.hidden && !base?.own && (
            <Checkbox checked={draft.secret ?? false} onChange={(secret) => change({ secret })}>
              Secret
            </Checkbox>
          )}
          <Undo of={discarding} isChanged={!isSame(before, content)} />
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

/** Has the member validate the draft when typing pauses. A draft that no schema covers is not sent. */
function useSchemaCheck(draft: Draft, format: Format | undefined, isReady: boolean): Validation | undefined {
  const { name, content } = draft;
  const isCovered = Boolean(useSchemas(name.namespace, name.key).data?.length);
  const hasPaused = useDebounced(content.text ?? '', pauseMs) === content.text;
  const { refusal } = useDryRun(draft, isReady && isCovered && hasPaused && !isSecret(draft));
  const { document, path } = refusal?.metadata ?? {};
  return useRejection(content, format, refusal, document === fullName(name) ? path : undefined);
}

/** Returns the line that the URL points to with `?line=`. */
function linkedLine(): number | undefined {
  const line = pageLocation.value.query.get('line') ?? '';
  return /^[1-9]\d*$/.test(line) ? Number(line) : undefined;
}

export function VerdictState({ id, of }: { id: string; of: Validation | undefined }) {
  return (
    <span id={id} role="status">
      {of && <State tone={tones[of.state]}>{of.text}</State>}
    </span>
  );
}

/** The button that discards a draft. It needs no confirmation, because a second click restores the draft. */
function Undo({ of: { discard, restore }, isChanged }: { of: Discarding; isChanged: boolean }) {
  if (!isChanged && !restore) return null;
  return (
    <Button kind="bare" onClick={isChanged ? discard : restore}>
      {isChanged ? 'Undo changes' : 'Redo changes'}
    </Button>
  );
}

/** A read-only view for users who may not publish. */
export function Reader({ name, version }: { name: DocumentName; version: Version | undefined }) {
  return (
    <>
      {version && exists(version) && (
        <ContentBox
          label={`Content of ${name.key}`}
          content={version.content}
          format={formatOf(name.key, version.contentType)}
          firstLine={linkedLine()}
        />
      )}
      <div class="under">
        <span class="quiet">You have read-only access to this document.</span>
        <LoginLink />
      </div>
    </>
  );
}
