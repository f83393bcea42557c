import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { paused, useNotLive } from '../data/live.js';
import { SessionContext, session, useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { Login } from '../login/login.js';
import { LogoutWarning } from '../login/logout.js';
import { Search } from '../search/search.js';
import { focusView } from '../ui/focus.js';
import { Loading } from '../ui/loading.js';
import { ReadFailure } from '../ui/notice.js';
import { Bar } from './bar.js';
import { KeyboardHelp, overlay } from './keyboard.js';
import { FreezeDialog, NewDocument, PasswordChanged, PasswordDialog, RollbackDialog } from './lazy-views.js';
import { Navigation } from './navigation.js';
import { useArea, useLocation } from './router.js';
import { StaleBanner } from './stale-banner.js';
import { View } from './view.js';

export function App() {
  const live = useStore(session.state);
  if (!live.data)
    return (
      <main>
        <h1 class="hidden">Quorate</h1>
        {live.error ? <ReadFailure what="the cluster" of={live} /> : <Loading what="the console" />}
      </main>
    );
  // The `key` prop remounts the frame when the user changes, so that one user's data is not left on screen for the
  // next.
  return (
    <SessionContext.Provider value={live.data}>
      <Gate>
        <Frame key={live.data.user} />
      </Gate>
    </SessionContext.Provider>
  );
}

function Gate({ children }: { children: VNode }) {
  const area = useArea();
  return useSession().may.status && area !== 'login' ? children : <Login />;
}

function Frame() {
  return (
    <>
      <button class="skip" type="button" onClick={focusView}>
        Skip to content
      </button>
      <Navigation />
      <Bar />
      <StaleBanner />
      <Main />
      <Overlay />
    </>
  );
}

function Main() {
  const { path, segments, query } = useLocation();
  useLayoutEffect(() => {
    // A tab keeps the focus, because it is just above its content.
    if (!document.activeElement?.closest('.tabs')) focusView();
    // Resume live updates on navigation, so that the new view is not shown next to stale data.
    paused.set(false);
  }, [path, query.get('view')]);
  return (
    <main id="main" tabIndex={-1} class={useNotLive() ? 'stale' : undefined}>
      <LogoutWarning />
      <View key={segments[0]} />
    </main>
  );
}

function Overlay() {
  const open = useStore(overlay);
  const close = () => overlay.set(undefined);
  if (open === 'search') return <Search onClose={close} />;
  if (open === 'new-document') return <NewDocument onClose={close} />;
  if (open === 'rollback') return <RollbackDialog initial={{ name: '' }} onClose={close} />;
  if (open === 'freeze') return <FreezeDialog suggested="" onClose={close} />;
  // The new login can remount the frame, so the outcome is no state of the dialog.
  if (open === 'password') return <PasswordDialog onDone={() => overlay.set('password-changed')} onClose={close} />;
  if (open === 'password-changed') return <PasswordChanged onClose={close} />;
  return open === 'keyboard' ? <KeyboardHelp onClose={close} /> : null;
}
