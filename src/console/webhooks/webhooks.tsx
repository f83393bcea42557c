import { useState } from 'preact/hooks';
import type { Webhook } from '../../wire/http/webhooks.js';
import { api } from '../data/api.js';
import { useSession } from '../data/session.js';
import { useLive } from '../data/use-live.js';
import { hrefWith, setQuery } from '../frame/router.js';
import { number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Empty } from '../ui/empty.js';
import { useParameter } from '../ui/filters.js';
import { Head } from '../ui/layout.js';
import { LoginLink } from '../ui/login-link.js';
import { ReadFailure } from '../ui/notice.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { SettingsDialog } from './settings-dialog.js';
import { WebhookDetails } from './webhook-details.js';
import { filterText, WebhookState } from './webhook-state.js';

const columns: Column<Webhook>[] = [
  {
    title: 'Webhook',
    names: true,
    cellClass: 'owner',
    cell: ({ name }) => <a href={hrefWith({ webhook: name })}>{name}</a>,
  },
  { title: 'State', cell: (webhook) => <WebhookState of={webhook} /> },
  { title: 'Receiver', class: 'opt', cellClass: 'owner', cell: ({ origin }) => origin },
  { title: 'Events', class: 'opt', cellClass: 'owner', cell: filterText },
  { title: 'Backlog', class: 'num', cell: ({ backlog }) => number(backlog) },
  { title: 'Delivered', class: 'num opt', cell: ({ delivered }) => number(delivered) },
  { title: 'Dropped', class: 'num', cell: ({ dropped }) => number(dropped) },
];

export function Webhooks() {
  return useSession().may.admin ? (
    <WebhookList />
  ) : (
    <Head title="You do not have access to webhooks" actions={<LoginLink />}>
      This page requires the permission <code>admin</code>, because the URL of a webhook is a credential.
    </Head>
  );
}

function WebhookList() {
  const [adding, setAdding] = useState(false);
  // Deliveries create no revisions, so no event announces them.
  const live = useLive(
    () => api('GET /webhooks', { stale: true }),
    [],
    ({ name }) => name === 'heartbeat',
  );
  const webhooks = live.data?.webhooks;
  const wanted = useParameter('webhook');
  const chosen = webhooks?.find(({ name }) => name === wanted);
  const add = (
    <Button writes onClick={() => setAdding(true)}>
      New webhook
    </Button>
  );
  return (
    <>
      <Head title="Webhooks" actions={add}>
        Send publications, releases, proposals, outages and alarms to a URL or a chat channel.
      </Head>
      {live.error && !live.data ? (
        <ReadFailure what="the webhooks" of={live} />
      ) : (
        <Table
          label="Webhooks"
          class="usage"
          columns={columns}
          rows={webhooks}
          keyOf={({ name }) => name}
          chosen={chosen?.name}
          onChoose={({ name }) => setQuery({ webhook: name })}
          empty={
            <Empty
              icon="webhooks"
              title="No webhooks yet"
              command={quorate('webhook', 'add', 'alarms', 'http://127.0.0.1:8080/quorate', '--events', 'alarm')}
            >
              A webhook posts each event as signed JSON or as a chat message. This one sends alarms to a local receiver.
            </Empty>
          }
        />
      )}
      {chosen && <WebhookDetails key={chosen.name} webhook={chosen} />}
      {!chosen && webhooks?.[0] && <p class="faint">Select a webhook to test or change it.</p>}
      {adding && <SettingsDialog onSaved={(webhook) => setQuery({ webhook })} onClose={() => setAdding(false)} />}
    </>
  );
}
