import { useMemo, useRef, useState } from 'preact/hooks';
import { inGroups } from '../../base/change-groups.js';
import { changeKinds, omissions } from '../../base/change-kinds.js';
import { api } from '../data/api.js';
import { writes } from '../data/live.js';
import { usePages } from '../data/pages.js';
import { nameOf, services } from '../data/services.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useLive } from '../data/use-live.js';
import { parseName } from '../documents/names.js';
import { navigate, useLocation } from '../frame/router.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { SelectFilter, TextFilter, useParameter } from '../ui/filters.js';
import { Head } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { Steady } from '../ui/steady.js';
import { Group } from './entry.js';
import { FreezeButton } from './freeze-button.js';
import { FreezeNotices } from './freezes.js';
import { PeriodFilter, timeOf } from './period.js';
import { RollbackDialog } from './rollback-dialog.js';
import { useUndo } from './undo.js';

const pageSize = 50;
/** No event announces a change to users, quotas or members. */
const maxAgeMs = 10_000;

/** The /changes page: all changes that the user can see, newest first. */
export function Timeline() {
  const { may } = useSession();
  const [rollsBack, setRollsBack] = useState(false);
  const namespace = useParameter('namespace');
  const actions = (
    <>
      {may.writeDocuments.length > 0 && (
        <Button writes onClick={() => setRollsBack(true)}>
          Roll back to a time
        </Button>
      )}
      <FreezeButton namespace={namespace} />
    </>
  );
  return (
    <>
      <Head title="Changes" actions={actions}>
        Who changed what, when and why, beside deployments and outages.
      </Head>
      <FreezeNotices namespace={namespace} />
      <Filters />
      <Entries />
      <p class="hint">The timeline does not cover {omissions.rawKeys}.</p>
      {rollsBack && <RollbackDialog initial={{ name: namespace }} onClose={() => setRollsBack(false)} />}
    </>
  );
}

function Filters() {
  const namespace = useParameter('namespace');
  const namespaces = useLive(
    async () => (await api('GET /namespaces', { stale: true })).namespaces.map(({ name }) => name),
    [],
  );
  const known = useStore(services).data;
  const names = useMemo(
    () => (known ?? []).filter((each) => !namespace || each.namespace === namespace).map(nameOf),
    [known, namespace],
  );
  return (
    <div class="filters">
      <SelectFilter
        name="namespace"
        label="Namespace"
        all="All namespaces"
        values={namespaces.data ?? []}
        resets="service"
      />
      <SelectFilter name="service" label="Service" all="All services" values={names} />
      <SelectFilter name="kind" label="Kind" all="All kinds" values={changeKinds} />
      <PeriodFilter />
      <TextFilter name="author" label="Author" />
    </div>
  );
}

function Entries() {
  const { query } = useLocation();
  const asked = query.toString();
  const readAt = useRef(0);
  const pages = usePages(
    (pageToken) => {
      readAt.current = performance.now();
      return api('GET /change-log', { ...filterOf(query), limit: pageSize, pageToken, stale: true });
    },
    [asked],
    (event) => event.name === 'changes' || performance.now() - readAt.current > maxAgeMs,
    { backsOff: true },
  );
  const undo = useUndo();
  // The user's own undo appears at once, although the pointer is still on the list.
  const ownWrites = useStore(writes);
  const { data, more } = pages;
  const entries = useMemo(() => data?.flatMap(({ changes }) => changes), [data]);
  const unreachable = [...new Set(data?.flatMap(({ silent }) => silent))];
  return (
    <>
      <ReadFailure what="the changes" of={pages} />
      {unreachable.length > 0 && (
        <Notice tone="warn">
          No response from {list(unreachable)}: some of the service's documents may be missing.
        </Notice>
      )}
      {data?.[0]?.unknownService && <Notice tone="warn">There is no such service as {query.get('service')}.</Notice>}
      {query.has('group') && (
        <Notice actions={<a href="/changes">Show all changes</a>}>These are the entries of one change.</Notice>
      )}
      {!entries && !pages.error && <Loading what="the changes" />}
      {entries?.length === 0 &&
        !more &&
        (asked ? <NoMatch what="change" onClear={() => navigate('/changes')} /> : <Empty>No changes yet.</Empty>)}
      {entries && (
        <Steady rows={entries} keyOf={({ id }) => String(id)} asked={`${asked} ${data?.length} ${ownWrites}`}>
          {(shown, classOf) => (
            <ol class="timeline" aria-label="Changes">
              {inGroups(shown).map((group) => (
                <Group key={group[0].id} of={group} classOf={classOf} actionsOf={undo.buttonOf} />
              ))}
            </ol>
          )}
        </Steady>
      )}
      {more && (
        <div class="actions field">
          <Button onClick={more}>Show older changes</Button>
        </div>
      )}
      {undo.dialog}
    </>
  );
}

function filterOf(query: URLSearchParams) {
  const get = (name: string) => query.get(name) ?? '';
  const service = parseName(get('service'));
  return {
    namespace: service.namespace || get('namespace') || undefined,
    service: service.key || undefined,
    kind: get('kind') || undefined,
    author: get('author').trim() || undefined,
    group: get('group') || undefined,
    sinceMs: timeOf(get('since')),
    untilMs: timeOf(get('until')),
  };
}
