/**
 * The current user and their permissions. The member enforces permissions; the console only hides what would be denied.
 */
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { Session } from '../../wire/http/access.js';
import { api } from './api.js';
import { followCluster } from './cluster.js';
import { followConditions } from './conditions.js';
import { followInProgress } from './in-progress.js';
import { followStream, reopenStream, retryAt } from './live.js';
import { followServices } from './services.js';
import { LiveRead } from './use-live.js';

export const session = new LiveRead(() => api('GET /session', {}));
export const SessionContext = createContext<Session | undefined>(undefined);

const otherTabs = new BroadcastChannel('session');

/** Subscribes to cluster data only while the user may read it, so that no requests are denied before login. */
export function startSession(): void {
  const { reload } = session.state.value;
  let followedAs: string | undefined;
  let ends: (() => void)[] = [];
  session.state.subscribe(({ data }) => {
    const caller = JSON.stringify([data?.user, data?.may.status, data?.may.readServices, data?.may.readDocuments]);
    if (caller === followedAs) return;
    followedAs = caller;
    for (const end of ends) end();
    ends = data?.may.status
      ? [
          followServices(data.may.readServices.length > 0),
          followCluster(),
          followConditions(),
          followInProgress(data.may),
          followStream(),
        ]
      : [];
  });
  session.start(() => false);
  otherTabs.onmessage = reload;
  // An EventSource does not report why it failed, so check whether the session has expired.
  retryAt.subscribe(reload);
}

/** Reloads the session in all tabs. Call it after a login or logout. */
export function sessionChanged(): void {
  session.state.value.reload();
  otherTabs.postMessage('changed');
  reopenStream();
}

export function useSession(): Session {
  const current = useContext(SessionContext);
  if (!current) throw new Error('a view was rendered before the session was loaded');
  return current;
}

/**
 * Returns true if a name matches one of the patterns.
 * @param allowed One of the lists in `Session.may`.
 */
export function covers(allowed: readonly string[], namespace: string, name: string): boolean {
  const whole = `${namespace}/${name}`;
  return allowed.some((each) => (each.endsWith('*') ? whole.startsWith(each.slice(0, -1)) : whole === each));
}
