import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { byline } from '../../base/documents/provenance.js';
import { limits } from '../../base/limits.js';
import type { DocumentSummary } from '../../wire/http/documents.js';
import type { Subscribers } from '../../wire/http/subscribers.js';
import { inProgress } from '../data/in-progress.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useLive } from '../data/use-live.js';
import { hrefWith, navigate } from '../frame/router.js';
import { RedactDialog } from '../secrets/redact.js';
import { count, list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Commit } from '../ui/commit.js';
import { Empty } from '../ui/empty.js';
import { useParameter } from '../ui/filters.js';
import { Icon } from '../ui/icon.js';
import { Loading } from '../ui/loading.js';
import { moveFocus } from '../ui/move-focus.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { Steady } from '../ui/steady.js';
import { Time } from '../ui/time.js';
import { noContent } from './content.js';
import { ContentBox } from './content-box.js';
import { Diff, useChange } from './diff.js';
import { keepDraft, useDraft, useDrafts } from './drafts.js';
import { changedLines } from './edits.js';
import { type DocumentName, documentHref, fullName, releaseHref } from './names.js';
import { useMayPublish } from './permissions.js';
import { VersionRollbackDialog } from './rollback-dialog.js';
import { Adoption } from './subscribers.js';
import { formatOf } from './syntax.js';
import { editable, exists, isStable, readVersion, type Version, type Versions } from './versions.js';

interface Props {
  readonly name: DocumentName;
  readonly versions: Versions;
  readonly subscribers: Subscribers | undefined;
}

export function History({ name, versions: { kept, newest }, subscribers }: Props) {
  const wanted = Number(useParameter('version')) || ((newest ?? kept[0])?.version ?? 0);
  const pair = kept.filter((each) => each.version === wanted || (each.version < wanted && isStable(each))).slice(0, 2);
  const read = useLive(() => Promise.all(pair.map(readVersion)), [wanted, pair[0]?.revision]);
  const [rollback, setRollback] = useState<{ newest: Version; to: Version }>();
  const [redacting, setRedacting] = useState<Version>();
  const { admin } = useSession().may;
  const mayPublish = useMayPublish(name);
  if (kept.length === 0)
    return <Empty command={quorate('config', 'put', fullName(name), 'hello')}>No versions yet.</Empty>;

  const isKept = pair[0]?.version === wanted;
  const [chosen, previous] = (isKept && read.data) || [];
  const isNewest = wanted === newest?.version;
  const to = isNewest ? previous : chosen;
  return (
    <div class="split past">
      <VersionList kept={kept} chosen={wanted} />
      <div>
        {!isKept && (
          <Notice title={`Version ${wanted} does not exist`}>
            The last {limits.keptVersions} stable versions are retained.
          </Notice>
        )}
        <ReadFailure what={`version ${wanted}`} of={read} />
        {!read.data && !read.error && <Loading what={`version ${wanted}`} />}
        {chosen && (
          <VersionChange chosen={chosen} previous={previous} reach={isNewest ? subscribers : undefined}>
            {mayPublish && newest && to && exists(to) && !to.forgotten && isStable(to) && (
              <Button writes onClick={() => setRollback({ newest, to })}>
                <Icon name="back" />
                Roll back to version {to.version}
              </Button>
            )}
            {mayPublish && !isNewest && <EditFrom version={chosen} newest={newest} />}
            {chosen.release && (
              <a class="button" href={releaseHref({ ...name, id: chosen.release })}>
                View release {chosen.release}
              </a>
            )}
            {admin && !isNewest && exists(chosen) && !chosen.forgotten && (
              <Button kind="bare" writes onClick={() => setRedacting(chosen)}>
                Redact this version
              </Button>
            )}
          </VersionChange>
        )}
        {redacting && <RedactDialog of={redacting} onClose={() => setRedacting(undefined)} />}
        {rollback && (
          <VersionRollbackDialog {...rollback} subscribers={subscribers} onClose={() => setRollback(undefined)} />
        )}
      </div>
    </div>
  );
}

/** Opens an old version in the editor, to fix a rolled-back release or to propose a rollback that needs review. */
function EditFrom({ version, newest }: { version: Version; newest: Version | undefined }) {
  const { namespace, key } = version;
  const draft = useDraft(
    { namespace, key },
    editable(newest),
    (newest && exists(newest) ? newest : version).contentType,
  );
  const isEdited = useDrafts().some(({ name }) => fullName(name) === fullName(version));
  const content = version.own ?? version.content;
  if (!exists(version) || version.content.hidden || Boolean(version.own) !== Boolean(newest?.own)) return null;
  const edit = () => {
    keepDraft({ ...draft, original: content, content });
    navigate(documentHref(version));
  };
  return (
    <Button disabled={isEdited && 'You have unpublished changes'} onClick={edit}>
      Edit this version
    </Button>
  );
}

function VersionList({ kept, chosen }: { kept: readonly DocumentSummary[]; chosen: number }) {
  const { releases } = useStore(inProgress);
  // The list is one tab stop, and the arrow keys move within it.
  const tabStop = (kept.find(({ version }) => version === chosen) ?? kept[0])?.version;
  const releaseStatus = ({ release }: DocumentSummary) =>
    release && (releases.some(({ id }) => id === release) ? 'in a release' : 'not promoted');
  return (
    <Steady rows={kept} keyOf={({ version }) => String(version)} asked={String(chosen)}>
      {(shown, classOf) => (
        <ol class="versions" aria-label="Versions" onKeyDown={moveFocus}>
          {shown.map((each) => (
            <li key={each.version} class={classOf(each)}>
              <a
                href={hrefWith({ version: each.version })}
                tabIndex={each.version === tabStop ? 0 : -1}
                aria-current={each.version === chosen || undefined}
              >
                <b>{each.version}</b>
                <div>
                  {[
                    releaseStatus(each),
                    each.forgotten && 'redacted',
                    each.deleted && 'deleted',
                    each.rollbackTo && `rollback to ${each.rollbackTo}`,
                    each.comment,
                  ]
                    .filter(Boolean)
                    .join(': ') || 'no comment'}
                </div>
                <span>
                  {each.author && `${byline(each)}, `}
                  <Time at={each.publishedAtMs} />
                  <Commit of={each} />
                </span>
              </a>
            </li>
          ))}
        </ol>
      )}
    </Steady>
  );
}

function VersionChange(props: {
  chosen: Version;
  previous: Version | undefined;
  reach: Subscribers | undefined;
  children: ComponentChildren;
}) {
  const { chosen, previous, reach } = props;
  const change = useChange(previous?.content ?? noContent, chosen.content);
  const isWhole = (useParameter('whole') !== '' || !exists(previous)) && exists(chosen);
  return (
    <>
      <div class="title">
        <h2>
          Version {chosen.version} {effectOf(chosen, previous, changedLines(change.edits))}
        </h2>
        {reach && reach.total > 0 && <Adoption of={reach} />}
      </div>
      {isWhole ? (
        <ContentBox
          label={`Content of version ${chosen.version}`}
          content={chosen.content}
          format={formatOf(chosen.key, chosen.contentType)}
        />
      ) : (
        previous && <Diff label={`Changes in version ${chosen.version}`} of={change} />
      )}
      {chosen.layers && (
        <p class="hint breaks">
          Merged from{' '}
          {list(
            chosen.layers.map((layer) => `${fullName(layer)}@${layer.version}`),
            chosen.layers.length,
          )}
          .
        </p>
      )}
      <div class="actions field">
        {props.children}
        {exists(chosen) && exists(previous) && (
          <a class="button" href={hrefWith({ whole: isWhole ? undefined : true })}>
            {isWhole ? 'Show changes' : 'Show full text'}
          </a>
        )}
      </div>
    </>
  );
}

function effectOf(chosen: Version, previous: Version | undefined, lines: number): string {
  if (chosen.deleted) return 'deleted the document';
  if (chosen.rollbackTo) return `rolled back to version ${chosen.rollbackTo}`;
  if (chosen.first || previous?.deleted) return 'created the document';
  if (!previous) return 'has no earlier version to compare with';
  return lines > 0 ? `changed ${count(lines, 'line')}` : `replaced version ${previous.version}`;
}
