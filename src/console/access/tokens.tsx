import { useState } from 'preact/hooks';
import { NEVER_MS } from '../../base/auth/never.js';
import { visibleName } from '../../base/text/visible-name.js';
import type { Token } from '../../wire/http/access.js';
import { api } from '../data/api.js';
import { now } from '../data/live.js';
import { readPages } from '../data/pages.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useLive } from '../data/use-live.js';
import { useSlowPoll } from '../data/use-slow-poll.js';
import { setQuery } from '../frame/router.js';
import { ahead } from '../text/times.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { matcher, TextFilter, useParameter } from '../ui/filters.js';
import { ReadFailure } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { NewRuleDialog } from './rule-dialog.js';
import { NewTokenDialog, RevokeToken } from './token-dialogs.js';

const soonMs = 7 * 86_400_000;

export function Tokens({ adding, onAdded }: { adding: boolean; onAdded: () => void }) {
  const { admin } = useSession().may;
  const live = useLive(readTokens, [], useSlowPoll());
  const [revoking, setRevoking] = useState<Token>();
  const [isAddingRule, setAddingRule] = useState(false);
  const typed = useParameter('q');
  const matches = matcher(typed);
  const rows = live.data?.filter(({ user, name }) => matches(`${user} ${name}`.toLowerCase()));
  const columns: Column<Token>[] = [
    {
      title: 'Token',
      names: true,
      cellClass: 'breaks',
      cell: ({ user, name, rule }) => (
        <>
          {admin ? `${visibleName(user)} / ${visibleName(name)}` : visibleName(name)}
          {rule && <div class="quiet">{ruleText(rule)}</div>}
        </>
      ),
    },
    {
      title: 'Permissions',
      class: 'opt',
      cellClass: 'breaks quiet',
      cell: ({ permissions }) => list(permissions) || 'None',
    },
    {
      title: 'Created',
      class: 'opt',
      cellClass: 'breaks quiet',
      cell: ({ createdAtMs, createdBy }) => (
        <>
          {createdAtMs !== undefined && <Time at={createdAtMs} />}
          {createdBy?.user && <div>by {visibleName(createdBy.user)}</div>}
        </>
      ),
    },
    { title: 'Expires', cellClass: 'nowrap', width: '140px', cell: (token) => <Expiry token={token} /> },
    {
      title: 'Actions',
      head: <span class="hidden">Actions</span>,
      class: 'num',
      width: '110px',
      cell: (token) => (
        <Button writes onClick={() => setRevoking(token)}>
          Revoke <span class="hidden">{`${token.name} of ${token.user}`}</span>
        </Button>
      ),
    },
  ];
  const empty = typed ? (
    <NoMatch what="token" onClear={() => setQuery({ q: undefined })} />
  ) : (
    <Empty title="No tokens yet">A token lets a program authenticate without a password.</Empty>
  );
  return (
    <>
      <div class="filters">
        <TextFilter label={admin ? 'Filter by user or token' : 'Filter by name'} />
        {admin && (
          <Button writes onClick={() => setAddingRule(true)}>
            New rule
          </Button>
        )}
      </div>
      <ReadFailure what="the tokens" of={live} />
      {(rows || !live.error) && (
        <Table
          label="Tokens"
          columns={columns}
          rows={rows}
          keyOf={({ user, name }) => `${user}\n${name}`}
          asked={typed}
          empty={empty}
        />
      )}
      {adding && <NewTokenDialog onClose={onAdded} />}
      {isAddingRule && <NewRuleDialog onClose={() => setAddingRule(false)} />}
      {revoking && <RevokeToken token={revoking} onClose={() => setRevoking(undefined)} />}
    </>
  );
}

function Expiry({ token: { expiresAtMs: at, expiring } }: { token: Token }) {
  const leftMs = at - useStore(now);
  if (at === NEVER_MS) return <span class="quiet">never</span>;
  const text = (
    <time dateTime={new Date(at).toISOString()} title={new Date(at).toString()}>
      {leftMs > 0 ? ahead(leftMs) : 'expired'}
      {expiring && leftMs > 0 && ', in use'}
    </time>
  );
  return expiring || leftMs < soonMs ? <State tone={leftMs > 0 ? 'warn' : 'bad'}>{text}</State> : text;
}

function ruleText({ issuer, claims }: NonNullable<Token['rule']>): string {
  return `JWTs of ${issuer} with ${list(Object.entries(claims).map(([claim, value]) => `${claim}=${value}`))}`;
}

async function readTokens(): Promise<Token[]> {
  return (await readPages((pageToken) => api('GET /tokens', { pageToken }))).flatMap((page) => page.tokens);
}
