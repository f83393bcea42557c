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
import { describeAuditEntry } from './audit-words.js';

const pauseMs = 400;

const columns: Column<AuditEntry>[] = [
  { title: 'Time', cellClass: 'quiet nowrap', width: '120px', cell: ({ atMs }) => <Time at={atMs} as="clock" /> },
  { title: 'User', names: true, width: '18%', cell: caller },
  { title: 'Action', cellClass: 'breaks', cell: what },
  { title: 'From', class: 'opt', cellClass: 'mono', width: '140px', cell: ({ from }) => from },
];

const kinds = [
  { value: '', text: 'Writes and denials' },
  { value: 'refused', text: 'Denied' },
  { value: 'logins', text: 'Include logins' },
];

export function Audit() {
  const who = useDebounced(useParameter('who').trim(), pauseMs);
  const prefix = useDebounced(useParameter('what').replace(/\*$/, ''), pauseMs);
  const token = useDebounced(useParameter('token').trim(), pauseMs);
  const kind = useParameter('show');
  // The entries about a token call it USER/NAME. A user's name can contain a slash, but a token's cannot.
  const slash = token.lastIndexOf('/');
  const filter = {
    who: (slash > 0 ? token.slice(0, slash) : who) || undefined,
    what: prefix ? `${prefix}*` : undefined,
    tokenName: token.slice(slash + 1) || undefined,
    refused: kind === 'refused',
    logins: kind === 'logins',
  };
  // A search may scan every audit file on every member, so only the unfiltered first page refreshes automatically.
  const searches = who !== '' || token !== '' || prefix !== '' || filter.refused;
  const isDue = useSlowPoll();
  const pages = usePages(
    (pageToken) => api('GET /audit', { ...filter, limit: 50, pageToken }),
    [who, token, prefix, kind],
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
  const unreachable = [...new Set(data?.flatMap((page) => page.silent))];
  const removed = data?.[0]?.removedMembers;
  const empty = searches ? (
    <NoMatch what="entry" onClear={() => navigate('/access')} />
  ) : (
    <Empty>No audit entries. The audit log records who changed what, by default while authentication is enabled.</Empty>
  );
  return (
    <Section
      title="Audit log"
      class="audit"
      beside={<span class="quiet small">from all members; values are never recorded</span>}
    >
      <div class="filters">
        <TextFilter name="who" label="User" />
        <TextFilter name="token" label="Token name" />
        <TextFilter name="what" label="Name prefix" />
        <Chips name="show" label="Entries" choices={kinds} />
      </div>
      <ReadFailure what="the audit log" of={pages} />
      {unreachable.length > 0 && (
        <Notice tone="warn">No response from {list(unreachable)}: some entries are missing.</Notice>
      )}
      {removed && <Notice>The entries of removed members are not shown: {list(removed)}.</Notice>}
      {data?.[0]?.recording === false && (
        <Notice>
          Auditing is disabled. It is on while authentication is enabled, unless you set <code>audit.mode</code> in
          cluster.yml.
        </Notice>
      )}
      {(rows || !pages.error) && (
        <Table
          label="Audit entries"
          columns={columns}
          rows={rows}
          keyOf={({ key }) => key}
          asked={JSON.stringify(filter)}
          pages={data?.length}
          empty={!more && empty}
        />
      )}
      <div class="actions field">
        {more && <Button onClick={more}>Show older entries</Button>}
        {data && (searches || data.length > 1) && <Button onClick={pages.reload}>Refresh</Button>}
      </div>
    </Section>
  );
}

function caller({ user, via, token, revoked }: AuditEntry) {
  return (
    <>
      {user || <span class="faint">{via}</span>}
      {token && (
        <div class="quiet small">
          {revoked && 'revoked '}
          {via === 'jwt' ? 'rule' : 'token'} {token}
        </div>
      )}
    </>
  );
}

function what(entry: AuditEntry) {
  const { outcome, protocol, call, member, sub, workload } = entry;
  const origin = [sub, workload].filter(Boolean).map((each) => `, ${each}`);
  const words = describeAuditEntry(entry);
  const isRejected = outcome !== 'ok' && outcome !== 'unknown';
  return (
    <span title={`${words}\n${protocol} ${call} on ${member}${origin.join('')}`}>
      {outcome === 'ok' ? words : <State tone={isRejected ? 'bad' : 'warn'}>{words}</State>}{' '}
      {isRejected && <span class="reason">{outcome}</span>}
    </span>
  );
}
