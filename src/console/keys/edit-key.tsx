import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { Bytes } from '../../wire/http/common.js';
import type { KeyDetails } from '../../wire/http/keys.js';
import { ApiError, api } from '../data/api.js';
import { useWrite } from '../data/use-write.js';
import { type Content, contentOf, isSame, noContent } from '../documents/content.js';
import { hrefWith, navigate } from '../frame/router.js';
import { bytesOf, hexOf, readable } from '../text/bytes.js';
import { list, number, sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Head } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure, WriteFailure } from '../ui/notice.js';
import { LeaveButton, WriteButton } from '../ui/write-form.js';
import { conflictTitle, KeyConflict } from './key-conflict.js';
import { draftOf, type KeyBase, type KeyDraft, useKeyDraft } from './key-drafts.js';
import { keyQuery } from './key-query.js';
import { useKey } from './use-key.js';
import { ValueEditor } from './value-editor.js';

const missing: KeyBase = { revision: 0, content: noContent };

export function EditKey({ of }: { of: Bytes }) {
  const live = useKey(of);
  const stored = live.data?.current;
  const isMissing = live.error?.reason === 'KEY_NOT_FOUND';
  const newest = useMemo(
    () => stored && { revision: stored.revision, content: contentOf(bytesOf(stored.value)) },
    [stored?.revision],
  );
  return (
    <div class="key-form">
      <Head
        title={`Edit ${readable(of)}`}
        heading={<span class="mono breaks">{readable(of)}</span>}
        crumbs={[['Keys', hrefWith({ view: undefined })]]}
      >
        {live.data && keptText(live.data)}
      </Head>
      {!isMissing && <ReadFailure what="this key" of={live} />}
      {newest || isMissing ? (
        <Form of={of} newest={newest ?? missing} details={live.data} />
      ) : (
        !live.error && <Loading what="the key" />
      )}
    </div>
  );
}

function Form({ of, newest, details }: { of: Bytes; newest: KeyBase; details: KeyDetails | undefined }) {
  const [begun, keep] = useKeyDraft(JSON.stringify(of));
  const draft = begun ?? draftOf(newest);
  const [isComparing, setComparing] = useState(false);
  const [discarded, setDiscarded] = useState<KeyDraft>();
  const write = useWrite();
  // Some programs rewrite their key with the same value all the time, which is no reason to interrupt an edit.
  const isRewritten = newest.revision > 0 && draft.base.revision > 0 && isSame(newest.content, draft.base.content);
  const isOutdated = newest.revision !== draft.base.revision && !isRewritten;
  const isSaved = newest.revision > 0 && isSame(newest.content, draft.content);
  useLayoutEffect(() => {
    if (isSaved) keep(undefined);
    if (isSaved || !isOutdated) setComparing(false);
  }, [isSaved, isOutdated]);

  const edit = (changed: KeyDraft) => {
    setComparing(false);
    keep(changed);
  };
  const leave = () => navigate(hrefWith({ view: undefined }));
  const close = () => {
    keep(undefined);
    leave();
  };
  const save = (content: Content) =>
    write.run(async (requestId) => {
      const fields = { ...keyQuery(of), value: { hex: hexOf(content.bytes) }, ifRevision: newest.revision };
      await api('PUT /key', { ...fields, requestId }).catch((thrown: unknown) => {
        if (ApiError.of(thrown).reason === 'REVISION_MISMATCH') setComparing(true);
        throw thrown;
      });
      close();
    });
  const failure =
    write.error?.reason === 'REVISION_MISMATCH' ? (
      !isOutdated && (
        <Notice reveal tone="warn">
          The key was rewritten just before your change. Save again.
        </Notice>
      )
    ) : (
      <WriteFailure whether="the value was saved" of={write} />
    );

  if (isComparing && isOutdated) {
    const rebase = (content: Content) => {
      write.clear();
      edit(draftOf(newest, content));
    };
    const discard = () => {
      write.clear();
      setDiscarded(draft);
      keep(undefined);
    };
    const writer = details?.writes.find(({ revision }) => revision === newest.revision)?.user;
    return (
      <>
        {failure}
        <KeyConflict
          name={readable(of)}
          draft={draft}
          newest={newest}
          writer={writer}
          write={write}
          onSave={save}
          onEdit={rebase}
          onDiscard={discard}
        />
      </>
    );
  }
  const readOnly = details?.readOnly && sentence(details.readOnly);
  const actions = (problem: string | undefined) => (
    <>
      {discarded && !begun && (
        <Button kind="bare" onClick={() => edit(discarded)}>
          Redo changes
        </Button>
      )}
      <LeaveButton of={write} onClick={write.locked ? leave : close}>
        {write.locked ? 'Close' : begun ? 'Discard changes' : 'Cancel'}
      </LeaveButton>
      <WriteButton
        of={write}
        busy="Saving…"
        disabled={readOnly || (isSaved ? 'No changes' : problem)}
        onClick={() => (isOutdated ? setComparing(true) : save(draft.content))}
      >
        Save
      </WriteButton>
    </>
  );
  return (
    <>
      {readOnly && <Notice title="You cannot change this key">{readOnly}</Notice>}
      {isOutdated && !write.locked && (
        <Notice
          tone="warn"
          title={conflictTitle(newest)}
          actions={<Button onClick={() => setComparing(true)}>Compare changes</Button>}
        >
          Your edits are preserved.
        </Notice>
      )}
      {!isOutdated && newest.revision === 0 && <Notice>This key does not exist. Saving creates it.</Notice>}
      <ValueEditor name={readable(of)} draft={draft} onChange={edit} write={write} actions={actions} />
      {failure}
    </>
  );
}

function keptText({ current: { revision, lease }, consul }: KeyDetails): string {
  const kept = [lease && 'lease', consul && consul.flags !== '0' && 'Consul flags', consul?.locked && 'Consul lock'];
  const names = list(kept.flatMap((each) => each || []));
  return `Last written at revision ${number(revision)}.${names && ` Saving keeps its ${names}.`}`;
}
