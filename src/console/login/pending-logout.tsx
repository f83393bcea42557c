import { Store, useStore } from '../data/store.js';
import { Button } from '../ui/button.js';
import { Notice } from '../ui/notice.js';

/** True after a logout that the cluster did not commit in time. */
export const isLogoutPending = new Store(false);

export function PendingLogout() {
  if (!useStore(isLogoutPending)) return null;
  const dismiss = <Button onClick={() => isLogoutPending.set(false)}>Dismiss</Button>;
  return (
    <Notice tone="warn" title="You are logged out of this browser" actions={dismiss}>
      Other members accept a copy of the session until the cluster has a quorum and is fully upgraded. Changing your
      password also ends it.
    </Notice>
  );
}
