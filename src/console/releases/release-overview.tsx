/** The Releases area: the releases in progress in all namespaces, and how well releases protect each service. */
import { byline } from '../../base/documents/provenance.js';
import type { OpenRelease } from '../../wire/http/releases.js';
import { inProgress, inProgressRead } from '../data/in-progress.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { fullName, releaseHref } from '../documents/names.js';
import { number } from '../text/words.js';
import { Head, Section } from '../ui/layout.js';
import { ReadFailure } from '../ui/notice.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { NoReleases } from './no-releases.js';
import { Protection } from './protection.js';
import { ReleaseState } from './release-state.js';

const columns: readonly Column<OpenRelease>[] = [
  {
    title: 'Release',
    names: true,
    cellClass: 'breaks',
    cell: (each) => (
      <a href={releaseHref(each)}>
        {each.id}: {fullName(each)}
        {each.documents > 1 && ` and ${number(each.documents - 1)} more`}
      </a>
    ),
  },
  { title: 'State', cell: (each) => <ReleaseState of={each} /> },
  { title: 'Author', class: 'opt', cell: byline },
  { title: 'Changed', class: 'num opt', cellClass: 'quiet', cell: ({ movedAtMs }) => <Time at={movedAtMs} /> },
];

const pastReleases = (
  <a class="more" href="/changes?kind=release">
    Release history
  </a>
);

export function ReleaseOverview() {
  const { releases } = useStore(inProgress);
  const read = useStore(inProgressRead);
  if (useSession().may.readDocuments.length === 0)
    return <Head title="Releases">You do not have access to any document.</Head>;
  return (
    <>
      <Head title="Releases">
        A canary release rolls out a change to some consumers first. Each namespace in{' '}
        <a href="/config">Configuration</a> lists its past releases.
      </Head>
      <Section title="In progress" beside={pastReleases}>
        {read && <ReadFailure what="the releases" of={read} />}
        {(releases.length > 0 || !read?.error) && (
          <Table
            label="Releases in progress"
            columns={columns}
            rows={read?.data ? releases : undefined}
            keyOf={({ id }) => String(id)}
            empty={<NoReleases title="No release is in progress" namespace="prod" />}
          />
        )}
      </Section>
      <Section title="Protection">
        <Protection />
      </Section>
    </>
  );
}
