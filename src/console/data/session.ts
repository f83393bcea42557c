/** Who looks, and what they may do. The member decides; the page only leaves out what would be refused. */
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { Session } from '../../api/access.js';
import { api } from './api.js';
import { reopenStream, retryAt } from './live.js';
import { LiveRead } from './use-live.js';

export const session = new LiveRead(() => api('GET /session', {}));
export const SessionContext = createContext<Session | undefined>(undefined);

export function startSession(): void {
  session.start(() => false);
  // An EventSource does not tell why it was refused: the login may have ended.
  retryAt.subscribe(session.state.value.reload);
}

/** After a login or logout. The other tabs hear of it by the stream. */
export function sessionChanged(): void {
  session.state.value.reload();
  reopenStream();
}

export function useSession(): Session {
  const current = useContext(SessionContext);
  if (!current) throw new Error('a view is shown before the session is known');
  return current;
}

/** @param allowed one of the lists in `Session.may` */
export function covers(allowed: readonly string[], namespace: string, name: string): boolean {
  const whole = `${namespace}/${name}`;
  return allowed.some((each) => (each.endsWith('*') ? whole.startsWith(each.slice(0, -1)) : whole === each));
}
