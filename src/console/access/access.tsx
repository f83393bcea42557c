import { useState } from 'preact/hooks';
import { useSession } from '../data/session.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Empty } from '../ui/empty.js';
import { useParameter } from '../ui/filters.js';
import { Head, Tabs } from '../ui/layout.js';
import { LoginLink } from '../ui/login-link.js';
import { Audit } from './audit.js';
import { Issuers } from './issuers.js';
import { Roles } from './roles.js';
import { Tokens } from './tokens.js';
import { Users } from './users.js';

export function Access() {
  const view = useParameter('view');
  return <Tab key={view} view={view} />;
}

function Tab({ view }: { view: string }) {
  const { usersOn, user, issuer, may } = useSession();
  const [adding, setAdding] = useState(false);
  const tabs = [
    { value: '', text: may.admin ? 'Users and audit log' : 'Audit log', adds: may.admin && 'user', isOpen: may.audit },
    { value: 'roles', text: 'Roles', adds: 'role', isOpen: may.admin },
    {
      value: 'tokens',
      text: may.admin ? 'Tokens' : 'Your tokens',
      adds: 'token',
      isOpen: may.admin || (user !== undefined && issuer === undefined),
    },
    { value: 'issuers', text: 'Issuers', adds: 'issuer', isOpen: may.admin },
  ];
  const tab = tabs.find(({ value }) => value === view) ?? tabs[0];
  if (!tab?.isOpen) return <NoAccess view={tab?.value} />;
  const open = tabs.filter(({ isOpen }) => isOpen);
  const add = tab.adds && (
    <Button writes onClick={() => setAdding(true)}>
      New {tab.adds}
    </Button>
  );
  const dialog = { adding, onAdded: () => setAdding(false) };
  const warning = !usersOn && (
    <Empty title="Authentication is disabled" command={quorate('auth', 'enable', '--dry-run')}>
      Anyone who can connect has full access. This command lists the clients that would need a login. Without{' '}
      <code class="nowrap">--dry-run</code>, it enables authentication.
    </Empty>
  );
  return (
    <>
      <Head title={tab.text} actions={add} />
      {open.length > 1 && <Tabs label="Access" tabs={open} />}
      {warning}
      {tab.value === 'roles' && <Roles {...dialog} />}
      {tab.value === 'tokens' && <Tokens {...dialog} />}
      {tab.value === 'issuers' && <Issuers {...dialog} />}
      {tab.value === '' && (
        <div class={may.admin ? 'columns' : undefined}>
          <Audit />
          {may.admin && <Users {...dialog} />}
        </div>
      )}
    </>
  );
}

function NoAccess({ view }: { view: string | undefined }) {
  const { issuer } = useSession();
  if (view === 'tokens' && issuer !== undefined)
    return (
      <Head title="Users of single sign-on have no tokens">
        For the CLI, run <code>quorate login</code>. For a program, ask an administrator for a token or a workload rule.
      </Head>
    );
  if (view === 'tokens') return <Head title="Log in to manage your tokens" actions={<LoginLink />} />;
  return (
    <Head title={`You do not have access to ${view || 'users or the audit log'}`} actions={<LoginLink />}>
      This page requires the permission <code>admin</code>
      {!view && (
        <>
          {' '}
          or <code>audit</code>
        </>
      )}
      .
    </Head>
  );
}
