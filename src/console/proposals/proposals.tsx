import type { Proposal } from '../../wire/http/proposals.js';
import { api } from '../data/api.js';
import { changesNamespace, outdatesProposal } from '../data/in-progress.js';
import { usePages } from '../data/pages.js';
import { proposalHref } from '../documents/names.js';
import { NamespaceHead } from '../documents/namespace-tabs.js';
import { list } from '../text/words.js';
import { quorate } from '../ui/command.js';
import { Empty } from '../ui/empty.js';
import { PagedTable } from '../ui/paged-table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { ProposalState } from './proposal-state.js';

const columns: Column<Proposal>[] = [
  {
    title: 'Proposal',
    names: true,
    cellClass: 'breaks',
    cell: (each) => (
      <a href={proposalHref(each)}>
        {each.id}:{' '}
        {list(
          each.changes.map(({ key }) => key),
          1,
        )}
      </a>
    ),
  },
  { title: 'State', cell: (each) => <ProposalState of={each} /> },
  { title: 'Author', class: 'opt', cell: ({ author }) => author },
  { title: 'Comment', class: 'roomy', cellClass: 'quiet breaks', cell: ({ comment }) => comment },
  { title: 'Created', class: 'num opt', cellClass: 'quiet', cell: ({ proposedAtMs }) => <Time at={proposedAtMs} /> },
];

export function Proposals({ namespace }: { namespace: string }) {
  const read = async (pageToken: string | undefined) => {
    const page = await api('GET /proposals', { namespace, all: true, limit: 100, pageToken, stale: true });
    return { rows: page.proposals, nextPageToken: page.nextPageToken };
  };
  const pages = usePages(
    read,
    [namespace],
    (event, known) => changesNamespace(event, namespace) || known.some(({ rows }) => outdatesProposal(event, rows)),
  );
  const empty = (
    <Empty
      icon="lease"
      title="No proposals yet"
      command={quorate('config', 'put', `${namespace}/announcement`, 'hello', '--at', '+1h')}
    >
      Create one when you review an edit. This command schedules a change for an hour from now.
    </Empty>
  );
  return (
    <>
      <NamespaceHead namespace={namespace}>
        A proposal is a change that waits for approvals, a scheduled time, or both.
      </NamespaceHead>
      <PagedTable label="Proposals" columns={columns} of={pages} empty={empty} />
    </>
  );
}
