import { useState } from 'preact/hooks';
import { type QuotaTarget, quotaResources, quotaScopes } from '../../base/quotas/quotas.js';
import { groupOf, type OwnerUsage, ownerLabel, usageGroups } from '../../base/quotas/usage.js';
import type { Quota } from '../../wire/http/quotas.js';
import { api } from '../data/api.js';
import { useSession } from '../data/session.js';
import { useDebounced } from '../data/use-debounced.js';
import { useLive } from '../data/use-live.js';
import { useSlowPoll } from '../data/use-slow-poll.js';
import { count, list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Empty } from '../ui/empty.js';
import { TextFilter, useParameter } from '../ui/filters.js';
import { Head, Section } from '../ui/layout.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { amountText, resourceTitles } from './amounts.js';
import { measureOfColumn, OwnerTable } from './owner-table.js';
import { ownerTitle, QuotaDialog, RemoveQuotaDialog } from './quota-dialog.js';

type Action = { readonly edit: QuotaTarget | undefined } | { readonly remove: QuotaTarget };

export function Usage() {
  const { may } = useSession();
  const [action, setAction] = useState<Action>();
  const sort = measureOfColumn(useParameter('sort'));
  const search = useDebounced(useParameter('q').trim());
  const usage = useLive(
    () => api('GET /usage', { sort, search, nearQuotaFirst: !sort, stale: true }),
    [sort, search],
    useSlowPoll(),
  );
  const readQuotas = async () => (may.admin ? (await api('GET /quotas', { stale: true })).quotas : []);
  const quotas = useLive(readQuotas, [may.admin], useSlowPoll());
  const { owners, omitted = 0, silentMembers = [] } = usage.data ?? {};
  const close = () => setAction(undefined);
  const actions: Column<OwnerUsage> = {
    title: 'Quota',
    cell(owner) {
      const edit = targetOf(owner);
      return (
        edit && <RowButton text="Set" about={`the quota of ${ownerLabel(owner)}`} onClick={() => setAction({ edit })} />
      );
    },
  };
  const add = (
    <Button writes onClick={() => setAction({ edit: undefined })}>
      New quota
    </Button>
  );
  return (
    <>
      <Head title="Usage and quotas" actions={may.admin && add}>
        {may.admin
          ? 'What each namespace, key prefix and user uses of the cluster.'
          : 'What you use of the cluster. An administrator can change the quotas.'}
      </Head>
      <div class="filters">
        <TextFilter label="Filter by name" />
        {omitted > 0 && <span class="count">{count(omitted, 'smaller owner')} not shown. Filter to find others.</span>}
      </div>
      {silentMembers.length > 0 && (
        <Notice tone="warn" title={`No response from ${list(silentMembers)}`}>
          Watches, connections and rates may be too low.
        </Notice>
      )}
      {usage.error && !usage.data ? (
        <ReadFailure what="the usage" of={usage} />
      ) : (
        usageGroups.map((group) => (
          <OwnerTable
            key={group}
            group={group}
            isFiltered={search !== ''}
            owners={owners?.filter((owner) => groupOf(owner) === group)}
            actions={may.admin ? actions : undefined}
          />
        ))
      )}
      {may.admin && quotas.error && !quotas.data && <ReadFailure what="the quotas" of={quotas} />}
      {may.admin && quotas.data && <QuotaList quotas={quotas.data} onAction={setAction} />}
      {action && 'edit' in action && <QuotaDialog owner={action.edit} quotas={quotas.data ?? []} onClose={close} />}
      {action && 'remove' in action && <RemoveQuotaDialog owner={action.remove} onClose={close} />}
    </>
  );
}

function QuotaList({ quotas, onAction }: { quotas: readonly Quota[]; onAction: (action: Action) => void }) {
  const rows = quotas.flatMap((quota) => {
    const target = targetOf(quota);
    return target ? { ...target, limits: quota.limits } : [];
  });
  const columns: Column<(typeof rows)[number]>[] = [
    { title: 'Applies to', names: true, cellClass: 'owner', cell: ownerTitle },
    {
      title: 'Limits',
      cellClass: 'breaks',
      cell: ({ limits }) =>
        quotaResources
          .flatMap((each) =>
            limits[each] === undefined ? [] : `${resourceTitles[each]}: ${amountText(each, limits[each])}`,
          )
          .join(' · '),
    },
    {
      title: 'Actions',
      cell: (row) => (
        <>
          <RowButton text="Edit" about={ownerTitle(row)} onClick={() => onAction({ edit: row })} />{' '}
          <RowButton text="Remove" about={ownerTitle(row)} onClick={() => onAction({ remove: row })} />
        </>
      ),
    },
  ];
  return (
    <Section title="Quotas">
      <Table
        label="Quotas"
        class="usage"
        columns={columns}
        rows={rows}
        keyOf={({ scope, name }) => `${scope}/${name}`}
        empty={
          <Empty
            title="No quotas are set"
            command={quorate('quota', 'set', 'namespace', 'sandbox', '--bytes', '100MiB')}
          >
            A quota keeps one team from filling the cluster. Without one, only the limits of the whole cluster apply.
          </Empty>
        }
      />
    </Section>
  );
}

function RowButton({ text, about, onClick }: { text: string; about: string; onClick: () => void }) {
  return (
    <Button writes onClick={onClick}>
      {text} <span class="hidden">{about}</span>
    </Button>
  );
}

function targetOf(owner: { readonly scope: string; readonly name: string }): QuotaTarget | undefined {
  const scope = quotaScopes.find((each) => each === owner.scope);
  return scope && { scope, name: owner.name };
}
