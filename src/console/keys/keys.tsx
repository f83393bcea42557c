import { useMemo, useRef, useState } from 'preact/hooks';
import type { Bytes } from '../../wire/http/common.js';
import type { KeyValue } from '../../wire/http/keys.js';
import { api } from '../data/api.js';
import { cluster } from '../data/cluster.js';
import { usePages } from '../data/pages.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useDebounced } from '../data/use-debounced.js';
import { hrefWith, navigate, setQuery, usePlace } from '../frame/router.js';
import { readable } from '../text/bytes.js';
import { duration } from '../text/times.js';
import { count, number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { Chips, TextFilter, useParameter } from '../ui/filters.js';
import { Head } from '../ui/layout.js';
import { ReadFailure } from '../ui/notice.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { DeletePrefix } from './delete-dialogs.js';
import { EditKey } from './edit-key.js';
import { KeyDetails } from './key-details.js';
import { chosenKey, keyQuery } from './key-query.js';
import { NewKey } from './new-key.js';

/** The maximum number of pages (100 keys each) that refresh automatically. */
const livePages = 5;

const columns: Column<KeyValue>[] = [
  {
    title: 'Key',
    names: true,
    cellClass: 'mono',
    cell: ({ key }) => <a href={hrefWith(keyQuery(key))}>{readable(key)}</a>,
  },
  { title: 'Value', class: 'opt', cellClass: 'mono quiet', width: '26%', cell: ({ value }) => readable(value) },
  { title: 'Version', class: 'num opt', width: '90px', cell: ({ version }) => number(version) },
  {
    title: 'Lease',
    class: 'num',
    cellClass: 'quiet',
    width: '112px',
    cell: ({ lease }) => lease && (lease.neverExpires ? 'no expiry' : duration(lease.ttlMs)),
  },
];

const leases = [
  { value: '', text: 'All' },
  { value: 'with', text: 'With lease' },
  { value: 'without', text: 'Without lease' },
];

export function Keys() {
  const { query } = usePlace();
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
  const heartbeats = useRef(0);
  const pages = usePages(
    (pageToken) => api('GET /keys', { prefix, leased, pageToken, stale: true }),
    [prefix, leased],
    (event, read) =>
      event.name === 'heartbeat' &&
      read.length <= livePages &&
      isDue(event.data.revision - (read[0]?.revision ?? 0), ++heartbeats.current),
  );
  const rows = useMemo(() => pages.data?.flatMap(({ keys }) => keys), [pages.data]);
  const [first] = pages.data ?? [];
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
        {admin ? 'All keys' : 'The keys that you can read'} in the store, whichever protocol wrote them.
      </Head>
      <div class="filters">
        <TextFilter name="prefix" label="Key prefix" placeholder="Key prefix, such as /apps/" />
        <Chips name="lease" label="Lease" choices={leases} />
        {first && rows && (
          <span class="count">
            {first.count === undefined && pages.more && 'at least '}
            {count(first.count ?? rows.length, 'key')}
            {standsStill && `, as of revision ${number(first.revision)}`}
          </span>
        )}
        {pages.more && first?.count === undefined && <Button onClick={pages.more}>Load more</Button>}
        {standsStill && <Button onClick={pages.reload}>Refresh</Button>}
      </div>
      <ReadFailure what="these keys" of={pages} />
      <div class="split right">
        {(rows || !pages.error) && (
          <Table
            many
            label="Keys"
            columns={columns}
            rows={rows}
            keyOf={({ key }) => JSON.stringify(key)}
            asked={`${prefix} ${lease}`}
            pages={pages.data?.length}
            chosen={JSON.stringify(chosen)}
            onChoose={({ key }) => setQuery(keyQuery(key))}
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

function NoKeys({ filtered }: { filtered: boolean }) {
  if (filtered) return <NoMatch what="key" onClear={() => setQuery({ prefix: undefined, lease: undefined })} />;
  return <Empty command={quorate('kv', 'put', 'apps/greeting', 'hello')}>No keys yet.</Empty>;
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
