import { useMemo } from 'preact/hooks';
import { byline } from '../../base/documents/provenance.js';
import type { DocumentSummary } from '../../wire/http/documents.js';
import { FreezeNotices } from '../changes/freezes.js';
import { useSession } from '../data/session.js';
import type { Live } from '../data/use-live.js';
import { overlay } from '../frame/keyboard.js';
import { href, navigate } from '../frame/router.js';
import { count, number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { Head, Section } from '../ui/layout.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { DocumentLink } from './document-link.js';
import { useDrafts } from './drafts.js';
import { InProgressList } from './in-progress-list.js';
import { type DocumentName, draftsHref, fullName } from './names.js';
import { NamespaceTabs, namespaceCrumbs } from './namespace-tabs.js';
import { Adoption, useSubscribers } from './subscribers.js';

/** Kept small, because each row queries all members for its subscribers. */
const listed = 10;

const columns: Column<DocumentSummary>[] = [
  { title: 'Document', names: true, cellClass: 'breaks', cell: (document) => <DocumentLink to={document} /> },
  { title: 'Version', class: 'num opt', cell: ({ version }) => number(version) },
  { title: 'Author', class: 'opt', cell: byline },
  { title: 'Comment', class: 'roomy', cellClass: 'quiet breaks', cell: ({ comment }) => comment },
  { title: 'Consumers', cell: (document) => <LiveReach of={document} /> },
  { title: 'Published', class: 'num', cellClass: 'quiet', cell: ({ publishedAtMs }) => <Time at={publishedAtMs} /> },
];

interface Props {
  readonly namespace: string | undefined;
  readonly all: Live<readonly DocumentSummary[]>;
  readonly matching: readonly DocumentSummary[] | undefined;
  readonly asked: string;
}

export function Documents({ namespace, all, matching, asked }: Props) {
  const { may } = useSession();
  const drafts = useDrafts();
  const latest = useMemo(() => matching?.toSorted((a, b) => b.revision - a.revision).slice(0, listed), [matching]);
  const empty = all.data?.length ? (
    <NoMatch what="document" onClear={() => navigate('/config')} />
  ) : (
    <Empty
      icon="config"
      title="No documents yet"
      command={quorate('config', 'put', `${namespace ?? 'prod'}/greeting`, 'hello')}
    >
      A document is a versioned piece of configuration, such as a YAML file. Programs that watch it receive every
      change.
    </Empty>
  );
  const actions = (
    <>
      <a class="button bare" href={href(['config'], { view: 'search', namespace })}>
        Search contents
      </a>
      {may.admin && !namespace && (
        <a class="button bare" href="/config?view=secrets">
          Master keys
        </a>
      )}
      {may.writeDocuments.length > 0 && <Button onClick={() => overlay.set('new-document')}>New document</Button>}
    </>
  );
  return (
    <>
      <Head title={namespace ?? 'Configuration'} crumbs={namespace ? namespaceCrumbs() : undefined} actions={actions}>
        {all.data && matching && summaryOf(all.data, matching)}
      </Head>
      {namespace ? <NamespaceTabs /> : <Namespaces of={matching} />}
      <FreezeNotices namespace={namespace} />
      <ReadFailure what="the documents" of={all} />
      {drafts.map(({ name }) => (
        <Notice key={fullName(name)}>
          You have unpublished changes to <DocumentLink to={name} />.{' '}
          {drafts.some((other) => other.name !== name && other.name.namespace === name.namespace) && (
            <a href={draftsHref(name.namespace)}>Review together with the others</a>
          )}
        </Notice>
      ))}
      <InProgressList namespace={namespace} />
      {(all.data || !all.error) && (
        <Section title="Recently changed">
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
    </>
  );
}

function summaryOf(all: readonly DocumentSummary[], matching: readonly DocumentSummary[]): string {
  if (all.length === 0) return '';
  if (matching.length < all.length) return `${number(matching.length)} of ${count(all.length, 'document')}`;
  return `${count(all.length, 'document')} in ${count(new Set(all.map((each) => each.namespace)).size, 'namespace')}`;
}

function Namespaces({ of }: { of: readonly DocumentSummary[] | undefined }) {
  const names = useMemo(() => [...new Set(of?.map(({ namespace }) => namespace))].sort(), [of]);
  if (names.length === 0) return null;
  return (
    <nav class="filters" aria-label="Namespaces">
      <span class="quiet">Releases, proposals and schemas:</span>
      {names.slice(0, listed).map((name) => (
        <a key={name} class="button chip" href={href(['config', name])}>
          {name}
        </a>
      ))}
      {names.length > listed && <span class="quiet">and {number(names.length - listed)} more (use the filter)</span>}
    </nav>
  );
}

function LiveReach({ of }: { of: DocumentName }) {
  const { data } = useSubscribers(of);
  return data ? <Adoption of={data} /> : null;
}
