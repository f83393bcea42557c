import { session, useSession } from '../data/session.js';
import { Store, useStore } from '../data/store.js';
import { Button } from '../ui/button.js';
import { Dialog } from '../ui/dialog.js';
import { focusEditor } from '../ui/focus.js';
import { areasOf } from './areas.js';
import { preference } from './preference.js';
import { navigate } from './router.js';

const chordMs = 1500;

/** The global dialog that is open, if any. */
export const overlay = new Store<
  'search' | 'keyboard' | 'new-document' | 'rollback' | 'freeze' | 'password' | 'password-changed' | undefined
>(undefined);
const singleKeys = new Store(preference.get('single-keys') !== 'off');
let chordEndsAt = 0;

export function startKeyboard(): void {
  singleKeys.subscribe((on) => preference.set('single-keys', on ? 'on' : 'off'));
  document.addEventListener('keydown', (event) => {
    if (event.defaultPrevented || event.isComposing) return;
    const dialog = document.querySelector('dialog[open]');
    const field = fieldOf(event);
    // The focus moves on after Enter, so holding it could skip a review or a confirmation.
    if (event.key === 'Enter' && event.repeat && !field?.matches('textarea, [contenteditable]')) event.preventDefault();
    else if (event.ctrlKey || event.metaKey) {
      if (event.key === 'Enter') pressMainButton(dialog, event);
      else if (event.key === 'k' && !event.altKey && !dialog) openSearch(event);
    } else if (dialog || event.altKey) return;
    else if (field && event.key === 'Escape') field.blur();
    else if (!field && singleKeys.value) onSingleKey(event);
  });
}

/** Returns the text field that a key was pressed in. It may be inside the code editor's shadow root. */
function fieldOf(event: KeyboardEvent): HTMLElement | undefined {
  const [target] = event.composedPath();
  const fields = 'input:not([type=checkbox]), textarea, select, [contenteditable]';
  return target instanceof HTMLElement && target.matches(fields) ? target : undefined;
}

function pressMainButton(dialog: Element | null, event: KeyboardEvent): void {
  const button = (dialog ?? document).querySelector<HTMLElement>('.button.main');
  // On a link, Ctrl+Enter opens a new tab. Ignore key repeat, so that holding the keys cannot skip the review.
  if (!button || event.repeat || event.target instanceof HTMLAnchorElement) return;
  event.preventDefault();
  button.click();
}

function openSearch(event: KeyboardEvent): void {
  event.preventDefault();
  overlay.set('search');
}

function onSingleKey(event: KeyboardEvent): void {
  const { data } = session.state.value;
  const area = event.timeStamp < chordEndsAt && data && areasOf(data).find(({ key }) => key === event.key);
  chordEndsAt = event.key === 'g' ? event.timeStamp + chordMs : 0;
  if (area) navigate(area.path);
  else if (event.key === '/') overlay.set('search');
  else if (event.key === 'e') focusEditor();
  else if (event.key === '?') overlay.set('keyboard');
  else return;
  event.preventDefault();
}

export function KeyboardHelp({ onClose }: { onClose: () => void }) {
  const areas = areasOf(useSession());
  const keys = (...names: string[]) =>
    names.map((name) => (
      <>
        <kbd>{name}</kbd>{' '}
      </>
    ));
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose} actions={<Button onClick={onClose}>Close</Button>}>
      <dl class="facts">
        <dt>
          {keys('Ctrl', 'K')}or {keys('/')}
        </dt>
        <dd>Search names, pages and actions</dd>
        <dt>{keys('g')}then a key</dt>
        <dd class="chords">
          {areas.map(({ key, text }) => (
            <span key={key}>
              {keys(key)}
              {text}
            </span>
          ))}
        </dd>
        <dt>{keys('↑', '↓', 'Enter', 'Space')}</dt>
        <dd>Move through a list, open, select</dd>
        <dt>{keys('e')}</dt>
        <dd>Go to the editor</dd>
        <dt>{keys('Ctrl', 'Enter')}</dt>
        <dd>Review or publish the current edit</dd>
        <dt>{keys('Ctrl', 'F')}</dt>
        <dd>Find and replace in the editor</dd>
        <dt>
          {keys('Ctrl', ']')}or {keys('[')}
        </dt>
        <dd>Indent or outdent in the editor</dd>
        <dt>{keys('F8')}</dt>
        <dd>Go to the error in the editor</dd>
        <dt>{keys('Esc')}</dt>
        <dd>Close a dialog or leave a field</dd>
        <dt>{keys('?')}</dt>
        <dd>Show these shortcuts</dd>
      </dl>
      <p class="field">
        <label class="state">
          <input
            type="checkbox"
            checked={useStore(singleKeys)}
            onChange={(event) => singleKeys.set(event.currentTarget.checked)}
          />
          Enable single-key shortcuts
        </label>
      </p>
    </Dialog>
  );
}
