import { useContext } from 'preact/hooks';
import { SessionContext } from '../data/session.js';
import { href, hrefWith } from '../frame/router.js';

/** For who looks without a name and may do more with one. It leads back to this view. */
export function LoginLink({ kind = '' }: { kind?: 'bare' | '' }) {
  const session = useContext(SessionContext);
  if (!session?.usersOn || session.user) return null;
  return (
    <a class={`button ${kind}`} href={href(['login'], { next: hrefWith({}) })}>
      Log in
    </a>
  );
}
