import { useMemo, useState } from 'preact/hooks';
import { changeKinds, maxSearchLength, omissions } from '../../base/change-kinds.js';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import { now, writes } from '../data/live.js';
import { nameOf, services } from '../data/services.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useDebounced } from '../data/use-debounced.js';
import { navigate, setQuery, useLocation } from '../frame/router.js';
import { dayName } from '../text/times.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { SelectFilter, TextFilter, useParameter } from '../ui/filters.js';
import { Icon } from '../ui/icon.js';
import { Head } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { Steady } from '../ui/steady.js';
import { SilentMembers } from './causes.js';
import { ChangeList } from './entry.js';
import { FreezeButton } from './freeze-button.js';
import { FreezeNotices } from './freezes.js';
import { PeriodFilter } from './period.js';
import { RollbackDialog } from './rollback-dialog.js';
import { Undoable } from './undo.js';
import { useNamespaces } from './use-namespaces.js';
import { ignoredFilters, useTimeline } from './use-timeline.js';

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
      <Undoable>
        <Entries />
      </Undoable>
      <p class="timeline-note">
        The timeline does not cover {omissions.rawKeys}. The search does not cover the contents of documents.
      </p>
      {rollsBack && <RollbackDialog initial={{ name: namespace }} onClose={() => setRollsBack(false)} />}
    </>
  );
}

function Filters() {
  const namespace = useParameter('namespace');
  const { query } = useLocation();
  const active = [namespace, query.get('service'), query.get('kind'), query.get('since') || query.get('until')].filter(
    Boolean,
  ).length;
  // A phone folds the other filters away, unless the URL sets one.
  const [isOpen, setOpen] = useState(active > 0);
  const author = useParameter('author');
  const namespaces = useNamespaces();
  const known = useStore(services).data;
  const names = useMemo(
    () => (known ?? []).filter((each) => !namespace || each.namespace === namespace).map(nameOf),
    [known, namespace],
  );
  return (
    <div class="filters timeline-filters">
      <TextFilter label="Search by text or author" maxLength={maxSearchLength} />
      <button type="button" class="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        Filters {active > 0 && <span class="badge info">{active}</span>}
      </button>
      <SelectFilter
        name="namespace"
        label="Namespace"
        all="All namespaces"
        values={namespaces ?? []}
        resets="service"
      />
      <SelectFilter name="service" label="Service" all="All services" values={names} />
      <SelectFilter name="kind" label="Kind" all="All kinds" values={changeKinds} />
      <PeriodFilter />
      {author && (
        <Button onClick={() => setQuery({ author: '' })}>
          <span class="timeline-author">By {author}</span>
          <Icon name="no" />
          <span class="hidden">: clear this filter</span>
        </Button>
      )}
    </div>
  );
}

function Entries() {
  const { query } = useLocation();
  const asked = useDebounced(query.toString());
  const pages = useTimeline(asked);
  // The user's own undo appears at once, although the pointer is still on the list.
  const ownWrites = useStore(writes);
  const { data, error, more } = pages;
  const entries = useMemo(() => data?.flatMap(({ changes }) => changes), [data]);
  const unreachable = [...new Set(data?.flatMap(({ silent }) => silent))];
  const isComplete = !error && unreachable.length === 0 && asked === query.toString();
  const isUnused = isComplete && !asked && !more && entries?.every(({ namespace }) => !namespace);
  if (isUnused && entries?.length === 0) return <NoChanges />;
  return (
    <>
      <Filters />
      {isUnused && <NoChanges />}
      <ReadFailure what="the changes" of={pages} />
      {ignoredFilters(query).map(({ name, expected }) => (
        <Notice key={name} tone="warn">
          Ignored “{name}={query.get(name)}” in the URL. Expected {expected}.
        </Notice>
      ))}
      <SilentMembers names={unreachable} />
      {data?.[0]?.unknownService && <Notice tone="warn">There is no such service as {query.get('service')}.</Notice>}
      {query.has('group') && (
        <Notice actions={<a href="/changes">Show all changes</a>}>These are the entries of one change.</Notice>
      )}
      {!entries && !error && <Loading what="the changes" />}
      {entries?.length === 0 && isComplete && <NoMatch what="change" onClear={() => navigate('/changes')} />}
      {entries && entries.length > 0 && (
        <Steady rows={entries} keyOf={({ id }) => String(id)} asked={`${asked} ${data?.length} ${ownWrites}`}>
          {(shown, classOf) => (
            <div class="card flush">
              {byDay(shown, now.value).map(({ day, changes }) => (
                <div key={day}>
                  <h2 class="timeline-heading">
                    <strong>{day}</strong>
                  </h2>
                  <ChangeList
                    of={changes}
                    label={`Changes: ${day}`}
                    omitsDate
                    opensGroups={query.has('group')}
                    classOf={classOf}
                  />
                </div>
              ))}
            </div>
          )}
        </Steady>
      )}
      {more && (
        <div class="actions field">
          <Button onClick={more}>Show older changes</Button>
        </div>
      )}
    </>
  );
}

function NoChanges() {
  return (
    <Empty
      icon="changes"
      title="No changes to documents or services yet"
      command={quorate('config', 'put', 'prod/greeting', 'hello', '--comment', 'first version')}
    >
      Publications, settings, deployments and outages appear here, with who made each change and a way to undo it.
    </Empty>
  );
}

function byDay(entries: readonly ChangeEntry[], nowMs: number) {
  const days = new Map<string, ChangeEntry[]>();
  for (const entry of entries) {
    const day = dayName(entry.atMs, nowMs);
    if (!days.has(day)) days.set(day, []);
    days.get(day)?.push(entry);
  }
  return [...days].map(([day, changes]) => ({ day, changes }));
}
