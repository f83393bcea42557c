/**
 * Leaves for the issuer by navigation, and posts its response from our own origin. So the API still rejects cross-site
 * requests, and the page's policy still forbids foreign form targets.
 */
import { useLayoutEffect } from 'preact/hooks';
import { ApiError, api } from '../data/api.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useWrite } from '../data/use-write.js';
import { drafts } from '../documents/drafts.js';
import { href, navigate, pageLocation } from '../frame/router.js';
import { sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Notice } from '../ui/notice.js';
import { confirmLogin } from './confirm-login.js';

/** Only the tab that started a login can finish it, so a link cannot log a person in as somebody else. */
const storageKey = 'single-sign-on';
/** The member may wait for several responses of the issuer. */
const issuerWaitMs = 20_000;

/** @param props.next The view to show afterward. */
export function SingleSignOn({ next }: { next: string }) {
  const { issuers = [] } = useSession();
  const hasEdits = useStore(drafts).length > 0;
  const { run, busy, error } = useWrite({ leavesPage: true });
  useLayoutEffect(() => {
    const { segments, query } = pageLocation.value;
    if (segments[0] === 'login' && query.has('state')) run(() => finish(query.toString()));
  }, []);
  return (
    <>
      {error && (
        <Notice reveal tone="bad" reason={error.reason}>
          {sentence(error.message)}
        </Notice>
      )}
      {issuers.length > 0 && hasEdits ? (
        // Leaving this page would lose the edits. This tab follows the login in the other one.
        <a class="button main" href="/login" target="_blank" rel="noopener">
          Use single sign-on in a new tab
        </a>
      ) : (
        issuers.map((issuer) => (
          <Button key={issuer} kind="main" busy={busy && 'Logging in…'} onClick={() => run(() => start(issuer, next))}>
            Log in with {issuer}
          </Button>
        ))
      )}
      {issuers.length > 0 && <p class="hint">Or log in as a local user:</p>}
    </>
  );
}

async function start(issuer: string, next: string): Promise<void> {
  const { url, flow } = await api('POST /session/sso', { issuer, redirectUri: `${location.origin}/login` });
  storage().setItem(storageKey, JSON.stringify({ flow, next }));
  location.assign(url);
}

async function finish(callback: string): Promise<void> {
  const { flow, next }: { flow?: string; next?: string } = JSON.parse(storage().getItem(storageKey) ?? '{}');
  storage().removeItem(storageKey);
  // Keeps the code out of the history.
  navigate(href(['login'], { next }), { replace: true });
  if (flow === undefined) throw new ApiError('This login was not started in this tab; start again', 401);
  await api('POST /session/sso/finish', { flow, callback }, issuerWaitMs);
  await confirmLogin('The login succeeded');
}

function storage(): Storage {
  try {
    return sessionStorage;
  } catch {
    throw new ApiError(`Single sign-on needs storage, which the browser is blocking for ${location.host}`, 401);
  }
}
