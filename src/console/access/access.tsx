import { useState } from 'preact/hooks';
import { useSession } from '../data/session.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Empty } from '../ui/empty.js';
import { Head } from '../ui/layout.js';
import { LoginLink } from '../ui/login-link.js';
import { Audit } from './audit.js';
import { Users } from './users.js';

export function Access() {
  const { usersOn, may } = useSession();
  const [adding, setAdding] = useState(false);
  if (!may.admin && !may.audit)
    return (
      <Head title="You do not have access to users or the audit log" actions={<LoginLink />}>
        This page requires the permission <code>admin</code> or <code>audit</code>.
      </Head>
    );
  const add = (
    <Button writes onClick={() => setAdding(true)}>
      New user
    </Button>
  );
  return (
    <>
      <Head title={may.admin ? 'Users and audit log' : 'Audit log'} actions={may.admin && add} />
      <div class={may.admin ? 'columns' : undefined}>
        <div>
          {!usersOn && (
            <Empty command={quorate('auth', 'enable')}>
              Authentication is disabled: anyone who can connect has full access.
            </Empty>
          )}
          {may.audit && <Audit />}
        </div>
        {may.admin && <Users adding={adding} onAdded={() => setAdding(false)} />}
      </div>
    </>
  );
}
