import { useContext } from 'preact/hooks';
import { SessionContext } from '../data/session.js';
import { href, hrefWith } from '../frame/router.js';

/** A login link for anonymous users. It returns to the current view afterward. */
export function LoginLink({ kind = '' }: { kind?: 'bare' | '' }) {
  const session = useContext(SessionContext);
  if (!session?.usersOn || session.user) return null;
  return (
    <a class={`button ${kind}`} href={href(['login'], { next: hrefWith({}) })}>
      Log in
    </a>
  );
}
