import { byline } from '../../base/documents/provenance.js';
import type { Release } from '../../wire/http/releases.js';
import { api } from '../data/api.js';
import { changesNamespace } from '../data/in-progress.js';
import { usePages } from '../data/pages.js';
import { useSession } from '../data/session.js';
import { draftsHref, releaseHref } from '../documents/names.js';
import { NamespaceHead } from '../documents/namespace-tabs.js';
import { list } from '../text/words.js';
import { PagedTable } from '../ui/paged-table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { NoReleases } from './no-releases.js';
import { ReleaseState } from './release-state.js';

const columns: Column<Release>[] = [
  {
    title: 'Release',
    names: true,
    cellClass: 'breaks',
    cell: (each) => (
      <a href={releaseHref(each)}>
        {each.id}:{' '}
        {list(
          each.versions.map(({ key }) => key),
          1,
        )}
      </a>
    ),
  },
  { title: 'State', cell: (each) => <ReleaseState of={each} /> },
  { title: 'Author', class: 'opt', cell: byline },
  { title: 'Comment', class: 'roomy', cellClass: 'quiet breaks', cell: ({ comment }) => comment },
  { title: 'Started', class: 'num opt', cellClass: 'quiet', cell: ({ beganAtMs }) => <Time at={beganAtMs} /> },
];

export function Releases({ namespace }: { namespace: string }) {
  const read = async (token: string | undefined) => {
    const page = await api('GET /releases/{namespace}', {
      namespace,
      beforeId: Number(token) || undefined,
      stale: true,
    });
    return { rows: page.releases, nextPageToken: page.nextBeforeId?.toString() };
  };
  const pages = usePages(read, [namespace], (event) => changesNamespace(event, namespace));
  const empty = <NoReleases title="No releases yet" namespace={namespace} />;
  const actions = useSession().may.writeDocuments.length > 0 && (
    <a class="button" href={draftsHref(namespace, { as: 'release' })}>
      New release
    </a>
  );
  return (
    <>
      <NamespaceHead namespace={namespace} actions={actions}>
        A canary release rolls out a change to some consumers first.
      </NamespaceHead>
      <PagedTable label="Releases" columns={columns} of={pages} empty={empty} />
    </>
  );
}
