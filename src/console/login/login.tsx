import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { api } from '../data/api.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useWrite } from '../data/use-write.js';
import { drafts } from '../documents/drafts.js';
import { hrefWith, navigate, useLocation } from '../frame/router.js';
import { sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Icon } from '../ui/icon.js';
import { useTitle } from '../ui/layout.js';
import { Notice } from '../ui/notice.js';
import { TextField } from '../ui/text-field.js';
import { confirmLogin } from './confirm-login.js';
import { LogoutWarning } from './logout.js';
import { SingleSignOn } from './single-sign-on.js';

/** The login page. Shown at /login?next=, and in place of any view that requires authentication. */
export function Login() {
  const { cluster, usersOn, user, may } = useSession();
  const { segments, query } = useLocation();
  const next = ownPath(query.get('next') ?? '');
  const isOver = segments[0] === 'login' && (user !== undefined || !usersOn);
  useTitle('Log in');
  useLayoutEffect(() => {
    if (isOver) navigate(next, { replace: true });
  }, [isOver, next]);
  return (
    <main id="main">
      <div class="alone">
        <Icon name="q" class="mark" />
        <h1>Log in to {cluster}</h1>
        <LogoutWarning />
        <SingleSignOn next={segments[0] === 'login' ? next : hrefWith({})} />
        <Form />
        {!isSecureContext && <p class="hint">This connection is not encrypted: your password is sent in plain text.</p>}
        {may.status && (
          <a class="button bare" href={next}>
            Continue without logging in
          </a>
        )}
      </div>
    </main>
  );
}

function Form() {
  const edit = useStore(drafts).at(-1);
  const [user, setUser] = useState(edit?.user ?? '');
  const [password, setPassword] = useState('');
  const userField = useRef<HTMLInputElement>(null);
  const passwordField = useRef<HTMLInputElement>(null);
  const { run, busy, error } = useWrite();
  const hasSso = useSession().issuers !== undefined;
  useLayoutEffect(() => {
    if (busy || (hasSso && !error)) return;
    setPassword('');
    (user ? passwordField : userField).current?.focus();
  }, [busy]);
  const submit = (event: Event) => {
    event.preventDefault();
    run(() => logIn(user.trim(), password));
  };
  return (
    <form method="post" onSubmit={submit}>
      {edit && <Notice>Your session has expired. Your edits are kept in this tab: log in to continue.</Notice>}
      {error && (
        <Notice reveal tone="bad" reason={error.reason}>
          {error.reason === 'LOGIN_FAILED' ? 'Incorrect user name or password.' : sentence(error.message)}
        </Notice>
      )}
      <TextField label="User" autocomplete="username" required inputRef={userField} value={user} onChange={setUser} />
      <TextField
        label="Password"
        autocomplete="current-password"
        required
        inputRef={passwordField}
        value={password}
        onChange={setPassword}
      />
      <Button kind={hasSso ? undefined : 'main'} submit busy={busy && 'Logging in…'}>
        Log in
      </Button>
    </form>
  );
}

async function logIn(user: string, password: string): Promise<void> {
  await api('POST /session', { user, password });
  await confirmLogin('The password is correct');
}

/** Prevents open redirects by accepting only paths that the console's router handles. */
function ownPath(next: string): string {
  try {
    const { origin, pathname, search } = new URL(next, location.origin);
    const isView = origin === location.origin && /^\/(?!\/|api\/|login\b)/.test(decodeURIComponent(pathname));
    return isView ? pathname + search : '/';
  } catch {
    return '/';
  }
}
