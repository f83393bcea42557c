import { useId, useMemo, useState } from 'preact/hooks';
import type { SchemaSummary } from '../../wire/http/config-rules.js';
import { ApiError, api } from '../data/api.js';
import { covers, useSession } from '../data/session.js';
import { changesNamespace } from '../data/under-way.js';
import { useLive } from '../data/use-live.js';
import { type Content, contentOf, noContent, withText } from '../documents/content.js';
import { ContentBox } from '../documents/content-box.js';
import { Diff, useChange } from '../documents/diff.js';
import { VerdictState } from '../documents/editor.js';
import { LoadFile } from '../documents/files.js';
import { namespaceCrumbs } from '../documents/namespace-tabs.js';
import { objection, useVerdict } from '../documents/verdict.js';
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
        {live.data === '' && 'There is no such schema yet. '}JSON Schema 2020-12, or draft-07 where $schema says so.
      </Head>
      <ReadFailure what="this schema" of={live} />
      {live.data === undefined && !live.error && <Loading what="the schema" />}
      {live.data !== undefined && mayWrite && <SchemaEditor name={name} stored={stored} />}
      {live.data && !mayWrite && <ContentBox label="Text of the schema" content={stored} />}
    </>
  );
}

/** Empty: there is none. */
async function readSchema(name: SchemaName): Promise<string> {
  try {
    return (await api('GET /schemas/{namespace}/{pattern...}', { ...name, stale: true })).text;
  } catch (thrown) {
    if (ApiError.of(thrown).reason === 'SCHEMA_NOT_FOUND') return '';
    throw thrown;
  }
}

function SchemaEditor({ name, stored }: { name: SchemaName; stored: Content }) {
  const [edit, setEdit] = useState<{ base: Content; content: Content }>();
  const [open, setOpen] = useState<'set' | 'delete'>();
  const [fromNowOn, setFromNowOn] = useState(false);
  const [fileProblem, setFileProblem] = useState<string>();
  const { base, content } = edit ?? { base: stored, content: stored };
  const change = useChange(stored, content);
  const verdict = useVerdict(content, 'JSON');
  const verdictId = useId();
  const isChanged = content.text !== stored.text;
  const keep = (content: Content) => {
    setFileProblem(undefined);
    setEdit({ base, content });
  };
  const close = () => setOpen(undefined);
  const leave = () => navigate(hrefWith({ pattern: undefined }));
  const set = (requestId: string) =>
    api('PUT /schemas/{namespace}/{pattern...}', { ...name, text: content.text ?? '', fromNowOn, requestId });
  return (
    <>
      {fileProblem && (
        <Notice tone="bad" title="The file was not loaded">
          {sentence(fileProblem)}
        </Notice>
      )}
      {isChanged && base !== stored && (
        <Notice tone="warn" title="Somebody changed the schema while you were editing">
          Yours would replace it. The review shows what differs.
        </Notice>
      )}
      <ContentBox
        label="Text of the schema"
        content={content}
        edits={change.edits}
        wrongLine={verdict?.line}
        describedBy={verdictId}
        onInput={(text) => keep(withText(noContent, text))}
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
            disabled={isChanged ? objection(verdict) : 'Nothing is changed'}
            onClick={() => setOpen('set')}
          >
            Review changes
          </Button>
        </span>
      </div>
      {open === 'set' && (
        <WriteDialog
          title="Set this schema?"
          button="Set the schema"
          busy="Checking…"
          whether="the schema was set"
          send={set}
          onDone={leave}
          onClose={close}
        >
          <p>It is refused if a document, release or proposal that it covers does not fit.</p>
          <Diff label="Changes of the schema" of={change} />
          <Checkbox checked={fromNowOn} onChange={setFromNowOn}>
            Only from now on: do not check what is there
          </Checkbox>
        </WriteDialog>
      )}
      {open === 'delete' && (
        <WriteDialog
          title="Delete this schema?"
          button="Delete the schema"
          busy="Deleting…"
          harms
          whether="the schema was deleted"
          send={(requestId) => api('DELETE /schemas/{namespace}/{pattern...}', { ...name, requestId })}
          onDone={leave}
          onClose={close}
        >
          <p>Documents stay as they are. Schemas have no history, so this cannot be undone.</p>
        </WriteDialog>
      )}
    </>
  );
}
