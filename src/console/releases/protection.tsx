import { policyText, signalText, subjectText } from '../../base/documents/protection-text.js';
import type { ProtectionRow } from '../../wire/http/protection.js';
import { api } from '../data/api.js';
import { changesNamespace } from '../data/in-progress.js';
import { useSession } from '../data/session.js';
import { useLive } from '../data/use-live.js';
import { useSlowPoll } from '../data/use-slow-poll.js';
import { documentHref, parseName } from '../documents/names.js';
import { href, setQuery } from '../frame/router.js';
import { count, list, number } from '../text/words.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { matcher, TextFilter, useParameter } from '../ui/filters.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { manyRows, Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';

const maxDocuments = 2;
/** The cells wrap, which those of a virtualized table cannot. */
const maxRows = manyRows - 1;

const columns: readonly Column<ProtectionRow>[] = [
  { title: 'Service', names: true, cellClass: 'breaks', cell: (row) => <Subject of={row} /> },
  { title: 'Documents', class: 'snug', cellClass: 'breaks', cell: (row) => <Documents of={row} /> },
  { title: 'Policy', class: 'snug', cellClass: 'breaks policy', cell: policyText },
  { title: 'Signals', class: 'snug', cell: (row) => <Signals of={row} /> },
  { title: 'Next step', class: 'snug', cellClass: 'breaks', cell: nextStepOf },
];

export function Protection() {
  const typed = useParameter('q');
  const isDue = useSlowPoll();
  const live = useLive(
    () => api('GET /protection', {}),
    [],
    (event) => isDue(event) || changesNamespace(event),
    { backsOff: true },
  );
  const { data } = live;
  const matches = matcher(typed);
  const rows = data?.rows.filter(({ name, documents }) => matches([name, ...documents].join(' ').toLowerCase()));
  const empty = typed ? (
    <NoMatch what="service" onClear={() => setQuery({ q: '' })} />
  ) : (
    <Empty>
      No service is registered, and no program is reading a document. Each will be listed here with the failures that a
      canary would catch.
    </Empty>
  );
  return (
    <>
      <div class="filters" hidden={data?.rows.length === 0 && !typed}>
        <TextFilter label="Filter by service or document" placeholder="Service or document" />
        {rows && rows.length > maxRows && (
          <span class="count">
            The first {maxRows} of {number(rows.length)} rows. Filter to find others.
          </span>
        )}
      </div>
      <ReadFailure what="the protection table" of={live} />
      {data?.truncated && (
        <Notice tone="warn">The table is incomplete, because there are too many documents, readers or services.</Notice>
      )}
      {data && data.silent.length > 0 && <Notice tone="warn">The readers on {list(data.silent)} are missing.</Notice>}
      {(rows || !live.error) && (
        <Table
          label="Protection"
          class="protection"
          columns={columns}
          rows={rows?.slice(0, maxRows)}
          keyOf={({ kind, name }) => `${kind} ${name}`}
          asked={typed}
          empty={empty}
        />
      )}
    </>
  );
}

/** In a narrow window, this cell also holds the other columns. */
function Subject({ of: row }: { of: ProtectionRow }) {
  const isLinked = useSession().may.readServices.length > 0 && row.kind === 'service';
  return (
    <>
      {isLinked ? <a href={href(['services', ...row.name.split('/')])}>{row.name}</a> : subjectText(row)}{' '}
      {row.readers > 0 && <span class="quiet readers">{count(row.readers, 'reader')}</span>}
      <dl class="stacked">
        {columns.slice(row.readers > 0 ? 1 : -1).map(({ title, cell }) => (
          <>
            <dt>{title}</dt>
            <dd>{cell(row)}</dd>
          </>
        ))}
      </dl>
    </>
  );
}

function Documents({ of: { documents, documentCount } }: { of: ProtectionRow }) {
  return (
    <>
      {documents.slice(0, maxDocuments).map((name, at) => (
        <>
          {at > 0 && ', '}
          <a href={documentHref(parseName(name))}>{name}</a>
        </>
      ))}
      {documentCount > maxDocuments && <span class="quiet"> and {number(documentCount - maxDocuments)} more</span>}
    </>
  );
}

function Signals({ of: row }: { of: ProtectionRow }) {
  if (row.documentCount === 0) return null;
  const hasTraffic = row.signals.some((each) => each !== 'health check');
  return <State tone={hasTraffic ? 'ok' : 'warn'}>{signalText(row)}</State>;
}

function nextStepOf({ nextStep, readers }: ProtectionRow) {
  const [, advice = '', command] = /^(.*?)(quorate .*)?$/.exec(nextStep) ?? [];
  return (
    <span class={readers > 0 && nextStep ? undefined : 'quiet'}>
      {withOptions(advice.charAt(0).toUpperCase() + advice.slice(1) || 'None')}
      {command && <code>{withOptions(command)}</code>}
    </span>
  );
}

/** Keeps a line from breaking within a command-line option. */
function withOptions(text: string) {
  return text.split(/(--[\w-]+)/).map((part, at) => (at % 2 === 1 ? <code class="option">{part}</code> : part));
}
