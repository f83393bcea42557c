import { useMemo } from 'preact/hooks';
import type { AuditEntry } from '../../wire/http/access.js';
import { api } from '../data/api.js';
import { usePages } from '../data/pages.js';
import { useDebounced } from '../data/use-debounced.js';
import { useSlowPoll } from '../data/use-slow-poll.js';
import { navigate } from '../frame/router.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { Chips, TextFilter, useParameter } from '../ui/filters.js';
import { Section } from '../ui/layout.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { withKeys } from '../ui/with-keys.js';
import { auditWords } from './audit-words.js';

const pauseMs = 400;

const columns: Column<AuditEntry>[] = [
  { title: 'When', cellClass: 'quiet nowrap', width: '120px', cell: ({ atMs }) => <Time at={atMs} as="clock" /> },
  { title: 'User', names: true, width: '18%', cell: ({ user, via }) => user || <span class="faint">{via}</span> },
  { title: 'What', cellClass: 'breaks', cell: what },
  { title: 'From', class: 'opt', cellClass: 'mono', width: '140px', cell: ({ from }) => from },
];

const kinds = [
  { value: '', text: 'Writes and refusals' },
  { value: 'refused', text: 'Refused' },
  { value: 'logins', text: 'With logins' },
];

export function Audit() {
  const who = useDebounced(useParameter('who').trim(), pauseMs);
  const prefix = useDebounced(useParameter('what').replace(/\*$/, ''), pauseMs);
  const kind = useParameter('show');
  const filter = {
    who: who || undefined,
    what: prefix ? `${prefix}*` : undefined,
    refused: kind === 'refused',
    logins: kind === 'logins',
  };
  // A search may go through all files of all members, so only the newest lines are followed.
  const searches = who !== '' || prefix !== '' || filter.refused;
  const isDue = useSlowPoll();
  const pages = usePages(
    (pageToken) => api('GET /audit', { ...filter, limit: 50, pageToken }),
    [who, prefix, kind],
    (event, read) => !searches && read.length === 1 && isDue(event),
  );
  const { data, more } = pages;
  const rows = useMemo(
    () =>
      data &&
      withKeys(
        data.flatMap(({ entries }) => entries),
        JSON.stringify,
      ),
    [data],
  );
  const silent = [...new Set(data?.flatMap((page) => page.silent))];
  const empty = searches ? (
    <NoMatch what="line" onClear={() => navigate('/access')} />
  ) : (
    <Empty>Nothing is recorded.</Empty>
  );
  return (
    <Section
      title="Audit"
      class="audit"
      beside={<span class="quiet small">of all members; values are never in it</span>}
    >
      <div class="filters">
        <TextFilter name="who" label="User" />
        <TextFilter name="what" label="Name begins with" />
        <Chips name="show" label="Lines" choices={kinds} />
      </div>
      <ReadFailure what="the audit" of={pages} />
      {silent.length > 0 && <Notice tone="warn">No answer from {list(silent)}: lines from there are missing.</Notice>}
      {data?.[0]?.recording === false && (
        <Notice>
          The audit is off. It records while users are on, or as <code>audit.mode</code> in cluster.yml says.
        </Notice>
      )}
      {(rows || !pages.error) && (
        <Table
          label="Lines of the audit"
          columns={columns}
          rows={rows}
          keyOf={({ key }) => key}
          asked={JSON.stringify(filter)}
          pages={data?.length}
          empty={!more && empty}
        />
      )}
      <div class="actions field">
        {more && <Button onClick={more}>Show older lines</Button>}
        {data && (searches || data.length > 1) && <Button onClick={pages.reload}>Look for newer lines</Button>}
      </div>
    </Section>
  );
}

function what(entry: AuditEntry) {
  const { outcome, protocol, call, member, token } = entry;
  const words = auditWords(entry);
  const isRefused = outcome !== 'ok' && outcome !== 'unknown';
  return (
    <span title={`${words}\n${protocol} ${call} at ${member}${token && `, with token ${token}`}`}>
      {outcome === 'ok' ? words : <State tone={isRefused ? 'bad' : 'warn'}>{words}</State>}{' '}
      {isRefused && <span class="reason">{outcome}</span>}
    </span>
  );
}
