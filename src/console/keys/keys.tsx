import { useMemo, useRef, useState } from 'preact/hooks';
import type { Bytes } from '../../wire/http/common.js';
import { api } from '../data/api.js';
import { cluster } from '../data/cluster.js';
import { usePages } from '../data/pages.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useDebounced } from '../data/use-debounced.js';
import { hrefWith, navigate, setQuery, useLocation } from '../frame/router.js';
import { readable } from '../text/bytes.js';
import { count, number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { quorate } from '../ui/command.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { Chips, TextFilter, useParameter } from '../ui/filters.js';
import { Head } from '../ui/layout.js';
import { ReadFailure } from '../ui/notice.js';
import { Table } from '../ui/table.js';
import { DeletePrefix } from './delete-dialogs.js';
import { EditKey } from './edit-key.js';
import { KeyDetails } from './key-details.js';
import { chosenKey, keyQuery } from './key-query.js';
import { columnsBelow, folderHref, foldersIn, rowsOf } from './key-rows.js';
import { NewKey } from './new-key.js';

/** The maximum number of pages (100 keys each) that refresh automatically. */
const livePages = 5;
/** The prefix of the records behind documents and services. */
const internalRoot = '/quorate/';

const leases = [
  { value: '', text: 'All' },
  { value: 'with', text: 'With lease' },
  { value: 'without', text: 'Without lease' },
];

const layouts = [
  { value: '', text: 'Folders' },
  { value: 'flat', text: 'Flat' },
];

export function Keys() {
  const { query } = useLocation();
  const chosen = chosenKey(query);
  if (query.get('view') === 'new') return <NewKey />;
  if (query.get('view') === 'edit' && chosen) return <EditKey key={JSON.stringify(chosen)} of={chosen} />;
  return <KeyList chosen={chosen} />;
}

function KeyList({ chosen }: { chosen: Bytes | undefined }) {
  const { admin, writeKeys } = useSession().may;
  const [deleting, setDeleting] = useState<string>();
  const prefix = useDebounced(useParameter('prefix'));
  const lease = useParameter('lease');
  const leased = lease === '' ? undefined : lease === 'with';
  const folders = useParameter('list') !== 'flat';
  const showsInternal = useParameter('internal') !== '';
  const internal = showsInternal || prefix.startsWith(internalRoot);
  const path = foldersIn(prefix);
  const heartbeats = useRef(0);
  const pages = usePages(
    (pageToken) => api('GET /keys', { prefix, leased, folders, internal, pageToken, stale: true }),
    [prefix, leased, folders, internal],
    (event, read) =>
      event.name === 'heartbeat' &&
      read.length <= livePages &&
      isDue(event.data.revision - (read[0]?.revision ?? 0), ++heartbeats.current),
  );
  const rows = useMemo(() => pages.data?.flatMap(rowsOf), [pages.data]);
  const [first] = pages.data ?? [];
  const loadedFolders = rows?.filter(({ folder }) => folder).length ?? 0;
  const revision = useStore(cluster)?.revision ?? 0;
  const standsStill = (pages.data?.length ?? 0) > livePages || isBusy(revision - (first?.revision ?? revision));
  const denied = !writeKeys && 'You do not have the permission "key write"';
  const actions = (
    <>
      {prefix && (
        <Button kind="harm" writes disabled={denied} onClick={() => setDeleting(prefix)}>
          Delete prefix
        </Button>
      )}
      <Button disabled={denied} onClick={() => navigate(hrefWith({ view: 'new' }))}>
        New key
      </Button>
    </>
  );
  return (
    <>
      {deleting && <DeletePrefix prefix={deleting} onClose={() => setDeleting(undefined)} />}
      <Head title="Keys" actions={actions}>
        {admin ? 'The keys' : 'The keys that you can read'} in the store, whichever protocol wrote them.
      </Head>
      <div class="filters">
        <TextFilter name="prefix" label="Key prefix" placeholder="Key prefix, such as /apps/" />
        <Chips name="lease" label="Lease" choices={leases} />
        <Chips name="list" label="Layout" choices={layouts} />
        <Checkbox checked={showsInternal} onChange={(on) => setQuery({ internal: on || undefined })}>
          Internal records
        </Checkbox>
        {first && rows && (
          <span class="count">
            {first.count === undefined && pages.more && 'at least '}
            {countText(first.folderCount ?? loadedFolders, first.count ?? rows.length - loadedFolders)}
            {standsStill && `, as of revision ${number(first.revision)}`}
          </span>
        )}
        {pages.more && first?.count === undefined && <Button onClick={pages.more}>Load more</Button>}
        {standsStill && <Button onClick={pages.reload}>Refresh</Button>}
      </div>
      <ReadFailure what="these keys" of={pages} />
      {path.length > 0 && (
        <nav class="crumbs key-path" aria-label="Folder">
          <a href={folderHref('')}>All keys</a>
          {path.map((folder) => (
            <a key={folder.path} class="mono" href={folderHref(folder.path)}>
              {readable({ text: folder.name })}
            </a>
          ))}
        </nav>
      )}
      <div class={chosen || rows?.length !== 0 ? 'split right' : undefined}>
        {(rows || !pages.error) && (
          <Table
            many
            label="Keys"
            columns={columnsBelow(folders ? (path.at(-1)?.path ?? '') : '')}
            rows={rows}
            keyOf={({ key, folder }) => JSON.stringify(folder ?? key)}
            asked={`${prefix} ${lease} ${folders} ${internal}`}
            pages={pages.data?.length}
            chosen={JSON.stringify(chosen)}
            onChoose={({ key, folder }) => folder === undefined && setQuery(keyQuery(key))}
            onEnd={pages.more}
            empty={!pages.more && <NoKeys filtered={prefix !== '' || lease !== ''} />}
          />
        )}
        {chosen && <KeyDetails key={JSON.stringify(chosen)} of={chosen} />}
        {!chosen && rows?.[0] && (
          <p class="quiet roomy">Select a key to edit it, or to see its lease and previous values.</p>
        )}
      </div>
    </>
  );
}

function countText(folders: number, keys: number): string {
  if (folders === 0) return count(keys, 'key');
  return count(folders, 'folder') + (keys > 0 ? `, ${count(keys, 'key')}` : '');
}

function NoKeys({ filtered }: { filtered: boolean }) {
  if (filtered) return <NoMatch what="key" onClear={() => setQuery({ prefix: undefined, lease: undefined })} />;
  return (
    <Empty icon="keys" title="No keys yet" command={quorate('kv', 'put', 'apps/greeting', 'hello')}>
      Raw keys hold the data of etcd, Consul and ZooKeeper clients, such as locks and leader elections.
    </Empty>
  );
}

/**
 * Keys have no change events, so the list reloads when the store revision changes. On a busy store it reloads less
 * often.
 */
const calmRevisions = 100;
const heartbeatsWhenBusy = 15;

function isBusy(revisionsSinceRead: number): boolean {
  return revisionsSinceRead > calmRevisions;
}

/** @param heartbeats The number of heartbeats received so far. */
function isDue(revisionsSinceRead: number, heartbeats: number): boolean {
  return isBusy(revisionsSinceRead) ? heartbeats % heartbeatsWhenBusy === 0 : revisionsSinceRead > 0;
}
