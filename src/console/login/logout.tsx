import { ApiError, api } from '../data/api.js';
import { sessionChanged } from '../data/session.js';
import { Store, useStore } from '../data/store.js';
import { sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Notice } from '../ui/notice.js';

/**
 * Set after a logout that the cluster did not commit in time, or that failed. The menu cannot show this, because the
 * member ends the event stream before it responds, and the login page then replaces the menu.
 */
export const logoutProblem = new Store<'pending' | ApiError | undefined>(undefined);

export async function logOut(): Promise<void> {
  const problem = await api('DELETE /session', {}).then(
    ({ pending }) => (pending ? 'pending' : undefined),
    ApiError.of,
  );
  logoutProblem.set(problem);
  sessionChanged();
}

export function LogoutWarning() {
  const problem = useStore(logoutProblem);
  if (!problem) return null;
  const dismiss = <Button onClick={() => logoutProblem.set(undefined)}>Dismiss</Button>;
  return problem === 'pending' ? (
    <Notice reveal tone="warn" title="You are logged out of this browser only" actions={dismiss}>
      The cluster has no quorum, so a copy of the session may still work. This member keeps trying to end it, unless it
      restarts. If you have a password, changing it ends all your sessions.
    </Notice>
  ) : (
    <Notice reveal tone="bad" title="You may still be logged in" reason={problem.reason} actions={dismiss}>
      {sentence(problem.message)} Reload the page and log out again. If you have a password, changing it ends all your
      sessions.
    </Notice>
  );
}
