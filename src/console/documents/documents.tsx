import { useMemo, useState } from 'preact/hooks';
import type { DocumentSummary } from '../../api/documents.js';
import { useSession } from '../data/session.js';
import type { Live } from '../data/use-live.js';
import { navigate } from '../frame/router.js';
import { count, number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { Head, Section } from '../ui/layout.js';
import { Name } from '../ui/name.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { useDrafts } from './drafts.js';
import { type DocumentName, documentHref, fullName } from './names.js';
import { NewDocument } from './new-document.js';
import { Reach, useSubscribers } from './subscribers.js';

/** For each of them all members are asked for its subscribers. */
const listed = 10;

const columns: Column<DocumentSummary>[] = [
  { title: 'Document', names: true, cellClass: 'breaks', cell: (document) => <Link to={document} /> },
  { title: 'Version', class: 'num opt', cell: ({ version }) => number(version) },
  { title: 'By', class: 'opt', cell: ({ author }) => author },
  { title: 'Comment', class: 'roomy', cellClass: 'quiet breaks', cell: ({ comment }) => comment },
  { title: 'Subscribers', cell: (document) => <LiveReach of={document} /> },
  { title: 'When', class: 'num', cellClass: 'quiet', cell: ({ publishedAtMs }) => <Time at={publishedAtMs} /> },
];

interface Props {
  readonly all: Live<readonly DocumentSummary[]>;
  readonly matching: readonly DocumentSummary[] | undefined;
  readonly asked: string;
}

export function Documents({ all, matching, asked }: Props) {
  const mayWrite = useSession().may.writeDocuments.length > 0;
  const drafts = useDrafts();
  const [naming, setNaming] = useState(false);
  const latest = useMemo(() => matching?.toSorted((a, b) => b.revision - a.revision).slice(0, listed), [matching]);
  const empty = all.data?.length ? (
    <NoMatch what="document" onClear={() => navigate('/config')} />
  ) : (
    <Empty command={quorate('config', 'put', 'prod/greeting', 'hello')}>There is no document yet.</Empty>
  );
  return (
    <>
      <Head title="Configuration" actions={mayWrite && <Button onClick={() => setNaming(true)}>New document</Button>}>
        {all.data && matching && summaryOf(all.data, matching)}
      </Head>
      <ReadFailure what="the documents" of={all} />
      {drafts.map(({ name }) => (
        <Notice key={fullName(name)}>
          Your edit of <Link to={name} /> is not published.
        </Notice>
      ))}
      {(all.data || !all.error) && (
        <Section title="Changed last">
          <Table
            label="Documents"
            columns={columns}
            rows={latest}
            keyOf={(document) => `${fullName(document)} ${document.version}`}
            asked={asked}
            empty={empty}
          />
        </Section>
      )}
      {naming && <NewDocument taken={all.data ?? []} onClose={() => setNaming(false)} />}
    </>
  );
}

function summaryOf(all: readonly DocumentSummary[], matching: readonly DocumentSummary[]): string {
  if (all.length === 0) return '';
  if (matching.length < all.length) return `${number(matching.length)} of ${count(all.length, 'document')}`;
  return `${count(all.length, 'document')} in ${count(new Set(all.map((each) => each.namespace)).size, 'namespace')}`;
}

function Link({ to }: { to: DocumentName }) {
  return (
    <a href={documentHref(to)}>
      <Name namespace={to.namespace} name={to.key} />
    </a>
  );
}

function LiveReach({ of }: { of: DocumentName }) {
  const { data } = useSubscribers(of);
  return data ? <Reach of={data} /> : null;
}
