import { useState } from 'preact/hooks';
import type { Issuer } from '../../wire/http/issuers.js';
import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import { useSlowPoll } from '../data/use-slow-poll.js';
import { count, list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Empty } from '../ui/empty.js';
import { ReadFailure } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { IssuerDialog, RemoveIssuer, TestIssuer } from './issuer-dialogs.js';

const dialogs = { Test: TestIssuer, Edit: IssuerDialog, Remove: RemoveIssuer };
type Action = keyof typeof dialogs;

export function Issuers({ adding, onAdded }: { adding: boolean; onAdded: () => void }) {
  const live = useLive(() => api('GET /issuers', { stale: true }), [], useSlowPoll());
  const [open, setOpen] = useState<{ action: Action; issuer: Issuer }>();
  const columns: Column<Issuer>[] = [
    { title: 'Issuer', names: true, cellClass: 'breaks', cell: ({ name }) => name },
    { title: 'URL', class: 'opt', cellClass: 'breaks quiet', cell: ({ url }) => url },
    { title: 'Used for', class: 'opt', cellClass: 'breaks', cell: usesOf },
    { title: 'Keys', cellClass: 'breaks', cell: (issuer) => <Keys of={issuer} /> },
    {
      title: 'Actions',
      head: <span class="hidden">Actions</span>,
      class: 'num',
      cell: (issuer) =>
        (Object.keys(dialogs) as Action[]).map((action) => (
          <span key={action}>
            {' '}
            <Button writes onClick={() => setOpen({ action, issuer })}>
              {action} <span class="hidden">{issuer.name}</span>
            </Button>
          </span>
        )),
    },
  ];
  const OpenDialog = open && dialogs[open.action];
  return (
    <>
      <ReadFailure what="the issuers" of={live} />
      {(live.data || !live.error) && (
        <Table
          label="Issuers"
          columns={columns}
          rows={live.data?.issuers}
          keyOf={({ name }) => name}
          empty={
            <Empty title="No issuers yet">
              An issuer lets pods, CI jobs and people log in without a stored secret.
            </Empty>
          }
        />
      )}
      {adding && <IssuerDialog onClose={onAdded} />}
      {OpenDialog && <OpenDialog issuer={open.issuer} onClose={() => setOpen(undefined)} />}
    </>
  );
}

function usesOf({ audience, clientId }: Issuer): string {
  const uses = [audience && `workloads (audience ${audience})`, clientId && `single sign-on (client ${clientId})`];
  return list(uses.filter(Boolean));
}

function Keys({ of: { keys, error } }: { of: Issuer }) {
  if (error) return <State tone={keys.length > 0 ? 'warn' : 'bad'}>{`${count(keys.length, 'key')}; ${error}`}</State>;
  return <>{keys.length > 0 ? count(keys.length, 'key') : 'None yet'}</>;
}
