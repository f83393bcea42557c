import { useState } from 'preact/hooks';
import { byline } from '../../base/documents/provenance.js';
import { FreezeNotices } from '../changes/freezes.js';
import { inProgress } from '../data/in-progress.js';
import { useStore } from '../data/store.js';
import { href } from '../frame/router.js';
import { Layers } from '../layers/layers.js';
import { useSchemas } from '../rules/use-rules.js';
import { Button } from '../ui/button.js';
import { Commit } from '../ui/commit.js';
import { useParameter } from '../ui/filters.js';
import { Head, Tabs } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { ReadFailure } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { DeleteDialog } from './dialogs.js';
import { Editing } from './editing.js';
import { download } from './files.js';
import { History } from './history.js';
import { ManagedNotice } from './managed.js';
import { type DocumentName, fullName, schemaHref } from './names.js';
import { ProposalNotices, ReleaseNotice } from './pending.js';
import { useMayPublish } from './permissions.js';
import { DocumentSubscribers, Rejections, useSubscribers } from './subscribers.js';
import { exists, useVersions, type Version, type Versions } from './versions.js';

export function DocumentView({ name }: { name: DocumentName }) {
  const versions = useVersions(name);
  const subscribers = useSubscribers(name);
  const view = useParameter('view');
  const mayPublish = useMayPublish(name);
  const [deleting, setDeleting] = useState<Version>();
  const newest = versions.data?.newest;
  const latest = versions.data?.kept[0];
  const isInRelease = useStore(inProgress).releases.some(({ id }) => id === latest?.release);
  const folders = fullName(name).split(/\/(?=[^/])/);
  const leaf = folders.pop() ?? '';

  const actions = newest && exists(newest) && view === '' && (
    <div class="actions whole">
      {!newest.secret && <Button onClick={() => download(leaf, newest.content)}>Download</Button>}
      {mayPublish && (
        <Button kind="harm" writes onClick={() => setDeleting(newest)}>
          Delete
        </Button>
      )}
    </div>
  );
  const tabs = [
    { value: '', text: 'Document' },
    { value: 'history', text: 'History', count: versions.data?.kept.length },
    { value: 'subscribers', text: 'Consumers', count: subscribers.data?.total },
    ...(newest?.secret ? [] : [{ value: 'layers', text: 'Layers', count: newest?.layers?.length }]),
  ];
  const body = (known: Versions) => {
    if (view === 'subscribers') return <DocumentSubscribers name={name} of={subscribers} />;
    if (view === 'layers') return <Layers name={name} versions={known} subscribers={subscribers.data} />;
    if (view === 'history') return <History name={name} versions={known} subscribers={subscribers.data} />;
    return <Editing name={name} versions={known} subscribers={subscribers.data} />;
  };
  return (
    <>
      <Head title={fullName(name)} heading={leaf} crumbs={crumbsOf(folders)}>
        {newest ? (
          <Provenance of={newest} />
        ) : (
          versions.data && (latest ? 'No stable version yet.' : 'This document does not exist yet.')
        )}
        <CoveringSchemas name={name} />
      </Head>
      <ReadFailure what="this document" of={versions} />
      {versions.data && <Tabs label="Document" tabs={tabs} />}
      <FreezeNotices namespace={name.namespace} />
      {latest?.release && <ReleaseNotice version={latest} id={latest.release} />}
      {mayPublish && <ManagedNotice name={name} />}
      <ProposalNotices name={name} />
      {subscribers.data && <Rejections of={subscribers.data} version={isInRelease ? undefined : newest?.version} />}
      {versions.data ? body(versions.data) : !versions.error && <Loading what="the document" />}
      {actions}
      {deleting && (
        <DeleteDialog newest={deleting} subscribers={subscribers.data} onClose={() => setDeleting(undefined)} />
      )}
    </>
  );
}

function crumbsOf(folders: readonly string[]): [string, string][] {
  const [namespace = ''] = folders;
  const to = (at: number) => href(['config', namespace], { q: at > 0 ? `${folders.slice(0, at + 1).join('/')}/` : '' });
  return [['Configuration', '/config'], ...folders.map((folder, at): [string, string] => [folder, to(at)])];
}

function CoveringSchemas({ name }: { name: DocumentName }) {
  const schemas = useSchemas(name.namespace, name.key).data ?? [];
  return (
    <>
      {schemas.map((schema, at) => (
        <span key={schema.pattern}>
          {at === 0 ? ' · validated by ' : ', '}
          <a href={schemaHref(schema)}>
            schema {schema.namespace}/{schema.pattern}
          </a>
        </span>
      ))}
    </>
  );
}

function Provenance({ of }: { of: Version }) {
  const { version, deleted, author, publishedAtMs, comment, rollbackTo } = of;
  return (
    <>
      {deleted ? 'Deleted' : `Version ${version}, published`} {author && `by ${byline(of)} `}
      <Time at={publishedAtMs} />
      <Commit of={of} />
      {rollbackTo && ` as a rollback to version ${rollbackTo}`}
      {comment && `: “${comment}”`}
    </>
  );
}
