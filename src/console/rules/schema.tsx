import { useId, useMemo, useState } from 'preact/hooks';
import type { SchemaSummary } from '../../wire/http/config-rules.js';
import { ApiError, api } from '../data/api.js';
import { changesNamespace } from '../data/in-progress.js';
import { covers, useSession } from '../data/session.js';
import { useLive } from '../data/use-live.js';
import { type Content, contentOf, withText } from '../documents/content.js';
import { ContentBox } from '../documents/content-box.js';
import { Diff, useChange } from '../documents/diff.js';
import { VerdictState } from '../documents/editor.js';
import { LoadFile } from '../documents/files.js';
import { namespaceCrumbs } from '../documents/namespace-tabs.js';
import { blockingReason, useRejection, useValidation } from '../documents/validation.js';
import { hrefWith, navigate } from '../frame/router.js';
import { bytesOf } from '../text/bytes.js';
import { sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { Head } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { WriteDialog } from '../ui/write-dialog.js';

type SchemaName = Pick<SchemaSummary, 'namespace' | 'pattern'>;

export function SchemaView({ namespace, pattern }: SchemaName) {
  const name = { namespace, pattern };
  const live = useLive(
    () => readSchema(name),
    [namespace, pattern],
    (event) => changesNamespace(event, namespace),
  );
  const stored = useMemo(() => contentOf(bytesOf({ text: live.data ?? '' })), [live.data]);
  const mayWrite = covers(useSession().may.writeDocuments, namespace, pattern);
  return (
    <>
      <Head title={`Schema ${namespace}/${pattern}`} crumbs={namespaceCrumbs(namespace, 'schemas')}>
        {live.data === '' && 'This schema does not exist yet. '}JSON Schema 2020-12, or draft-07 if $schema specifies
        it.
      </Head>
      <ReadFailure what="this schema" of={live} />
      {live.data === undefined && !live.error && <Loading what="the schema" />}
      {live.data !== undefined && mayWrite && <SchemaEditor name={name} stored={stored} />}
      {live.data && !mayWrite && <ContentBox label="Content of the schema" content={stored} format="JSON" />}
    </>
  );
}

/** Returns the schema's text, or an empty string if it does not exist. */
async function readSchema(name: SchemaName): Promise<string> {
  try {
    return (await api('GET /schemas/{namespace}/{pattern...}', { ...name, stale: true })).text;
  } catch (thrown) {
    if (ApiError.of(thrown).reason === 'SCHEMA_NOT_FOUND') return '';
    throw thrown;
  }
}

/** Returns the text with its byte order mark and line endings. A schema is stored as UTF-8, so UTF-16 is converted. */
function sourceOf({ bytes, encoding, text = '' }: Content): string {
  return encoding.startsWith('UTF-8') ? new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes) : text;
}

function SchemaEditor({ name, stored }: { name: SchemaName; stored: Content }) {
  const [edit, setEdit] = useState<{ base: Content; original: Content; content: Content }>();
  const [rejected, setRejected] = useState<{ content: Content; error: ApiError }>();
  const [open, setOpen] = useState<'set' | 'delete'>();
  const [fromNowOn, setFromNowOn] = useState(false);
  const [fileProblem, setFileProblem] = useState<string>();
  const { base, original, content } = edit ?? { base: stored, original: stored, content: stored };
  const change = useChange(stored, content);
  const error = rejected?.content === content ? rejected.error : undefined;
  const syntax = useValidation(content, 'JSON');
  const verdict = useRejection(content, 'JSON', error, error?.metadata.path) ?? syntax;
  const verdictId = useId();
  const isChanged = content.text !== stored.text;
  const keep = (content: Content, original = content) => {
    setFileProblem(undefined);
    setEdit({ base, original, content });
  };
  const close = () => setOpen(undefined);
  const leave = () => navigate(hrefWith({ pattern: undefined }));
  const set = (requestId: string) =>
    api('PUT /schemas/{namespace}/{pattern...}', { ...name, text: sourceOf(content), fromNowOn, requestId }).catch(
      (thrown: unknown) => {
        const error = ApiError.of(thrown);
        if (error.reason === 'SCHEMA_INVALID') setRejected({ content, error });
        throw error;
      },
    );
  return (
    <>
      {fileProblem && (
        <Notice reveal tone="bad" title="Cannot load the file">
          {sentence(fileProblem)}
        </Notice>
      )}
      {isChanged && base !== stored && (
        <Notice tone="warn" title="Someone changed the schema while you were editing">
          Saving overwrites their version. The review shows the differences.
        </Notice>
      )}
      <ContentBox
        label="Content of the schema"
        content={content}
        format="JSON"
        autofocus={stored.bytes.length === 0}
        edits={change.edits}
        errorLine={verdict?.line}
        errorText={verdict?.problem}
        describedBy={verdictId}
        onInput={(text) => keep(withText(original, text), original)}
      />
      <div class="under">
        <VerdictState id={verdictId} of={verdict} />
        <span class="actions">
          <LoadFile onLoad={keep} onProblem={setFileProblem} />
          {stored.text && (
            <Button kind="harm" writes onClick={() => setOpen('delete')}>
              Delete
            </Button>
          )}
          <Button
            kind="main"
            disabled={isChanged ? blockingReason(verdict) : 'No changes'}
            onClick={() => setOpen('set')}
          >
            Review changes
          </Button>
        </span>
      </div>
      {open === 'set' && (
        <WriteDialog
          title="Save this schema?"
          button="Save schema"
          busy="Checking…"
          whether="the schema was saved"
          send={set}
          onDone={leave}
          onClose={close}
        >
          <p>The schema is rejected if a matching document, release or proposal violates it.</p>
          <Diff label="Schema changes" of={change} />
          <Checkbox checked={fromNowOn} onChange={setFromNowOn}>
            Skip validating existing documents
          </Checkbox>
        </WriteDialog>
      )}
      {open === 'delete' && (
        <WriteDialog
          title="Delete this schema?"
          button="Delete schema"
          busy="Deleting…"
          harms
          whether="the schema was deleted"
          send={(requestId) => api('DELETE /schemas/{namespace}/{pattern...}', { ...name, requestId })}
          onDone={leave}
          onClose={close}
        >
          <p>Documents are not affected. Schemas have no history, so this cannot be undone.</p>
        </WriteDialog>
      )}
    </>
  );
}
