import { useEffect, useRef, useState } from 'preact/hooks';
import { useSession } from '../data/session.js';
import { useWrite } from '../data/use-write.js';
import { logOut } from '../login/logout.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Icon } from '../ui/icon.js';
import { LoginLink } from '../ui/login-link.js';
import { overlay } from './keyboard.js';
import { preference } from './preference.js';

const themes = ['system', 'light', 'dark'];

export function Menu() {
  const { user, usersOn, roles, member, issuer } = useSession();
  const menu = useRef<HTMLDetailsElement>(null);
  const logout = useWrite();
  const close = () => {
    if (menu.current?.matches(':focus-within')) menu.current.querySelector('summary')?.focus();
    menu.current?.removeAttribute('open');
  };
  useEffect(() => {
    const listening = new AbortController();
    const { signal } = listening;
    const closeIfLeft = ({ target, type }: Event) => {
      if (target instanceof Element && (!menu.current?.contains(target) || (type === 'click' && target.matches('a'))))
        close();
    };
    addEventListener('click', closeIfLeft, { signal });
    addEventListener('focusin', closeIfLeft, { signal });
    addEventListener('keydown', ({ key }) => key === 'Escape' && close(), { signal });
    return () => listening.abort();
  }, []);
  const show = (dialog: 'keyboard' | 'password') => {
    close();
    overlay.set(dialog);
  };

  return (
    <details class="menu" ref={menu}>
      <summary class="button bare icon" aria-label={user ? `User menu for ${user}` : 'Menu'}>
        <Icon name="user" />
      </summary>
      <div>
        <p>
          {user ?? (usersOn ? 'Not logged in' : 'Authentication is disabled: everyone has full access')}
          {roles.length > 0 && ` · ${roles.length === 1 ? 'role' : 'roles'} ${list(roles)}`}
          <br />
          served by {member}, {location.host}
        </p>
        <Theme />
        <Button kind="bare" onClick={() => show('keyboard')}>
          Keyboard shortcuts
        </Button>
        {user && (
          <a class="button bare" href="/access?view=tokens">
            Tokens
          </a>
        )}
        {user && !issuer && (
          <Button kind="bare" writes onClick={() => show('password')}>
            Change password
          </Button>
        )}
        <LoginLink kind="bare" />
        {user && (
          <Button kind="bare" busy={logout.busy && 'Logging out…'} onClick={() => logout.run(logOut)}>
            Log out
          </Button>
        )}
      </div>
    </details>
  );
}

function Theme() {
  const { dataset } = document.documentElement;
  const [theme, setTheme] = useState(dataset.theme ?? 'system');
  const turn = () => {
    dataset.theme = themes[themes.indexOf(theme) + 1] ?? 'system';
    preference.set('theme', dataset.theme);
    setTheme(dataset.theme);
  };
  return (
    <Button kind="bare" onClick={turn}>
      Theme: {theme === 'system' ? 'system' : theme}
    </Button>
  );
}
