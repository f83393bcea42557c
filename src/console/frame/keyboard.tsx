import { Store, useStore } from '../data/store.js';
import { Button } from '../ui/button.js';
import { Dialog } from '../ui/dialog.js';
import { areas } from './areas.js';
import { preference } from './preference.js';
import { navigate } from './router.js';

const chordMs = 1500;

/** The dialog of the frame that is open. */
export const overlay = new Store<'search' | 'keyboard' | undefined>(undefined);
const singleKeys = new Store(preference.get('single-keys') !== 'off');
let chordEndsAt = 0;

export function startKeyboard(): void {
  singleKeys.subscribe((on) => preference.set('single-keys', on ? 'on' : 'off'));
  document.addEventListener('keydown', (event) => {
    if (event.defaultPrevented || event.isComposing) return;
    const dialog = document.querySelector('dialog[open]');
    const field = document.querySelector<HTMLElement>(':is(input:not([type=checkbox]), textarea, select):focus');
    if (event.ctrlKey || event.metaKey) {
      if (event.key === 'Enter') pressMainButton(dialog, event);
    } else if (dialog || event.altKey) return;
    else if (field && event.key === 'Escape') field.blur();
    else if (!field && singleKeys.value) onSingleKey(event);
  });
}

function pressMainButton(dialog: Element | null, event: KeyboardEvent): void {
  const button = (dialog ?? document).querySelector<HTMLElement>('.button.main');
  // On a link it opens a tab; and keys that are kept down must not go on from the review to publishing.
  if (!button || event.repeat || event.target instanceof HTMLAnchorElement) return;
  event.preventDefault();
  button.click();
}

function onSingleKey(event: KeyboardEvent): void {
  const area = event.timeStamp < chordEndsAt && areas.find(({ key }) => key === event.key);
  chordEndsAt = event.key === 'g' ? event.timeStamp + chordMs : 0;
  if (area) navigate(area.path);
  else if (event.key === '/') overlay.set('search');
  else if (event.key === '?') overlay.set('keyboard');
  else return;
  event.preventDefault();
}

export function KeyboardHelp({ onClose }: { onClose: () => void }) {
  const keys = (...names: string[]) =>
    names.map((name) => (
      <>
        <kbd>{name}</kbd>{' '}
      </>
    ));
  return (
    <Dialog title="Keyboard" onClose={onClose} actions={<Button onClick={onClose}>Close</Button>}>
      <dl class="facts">
        <dt>{keys('/')}</dt>
        <dd>Search</dd>
        <dt>
          {keys('g')}then {keys(...areas.map(({ key }) => key))}
        </dt>
        <dd>Overview, services, configuration, keys, members</dd>
        <dt>{keys('↑', '↓', 'Enter', 'Space')}</dt>
        <dd>Move in a list, open, select</dd>
        <dt>{keys('Ctrl', 'Enter')}</dt>
        <dd>Review or publish what is being edited</dd>
        <dt>{keys('Esc')}</dt>
        <dd>Close, or leave the field</dd>
        <dt>{keys('?')}</dt>
        <dd>This list</dd>
      </dl>
      <p class="field">
        <label class="state">
          <input
            type="checkbox"
            checked={useStore(singleKeys)}
            onChange={(event) => singleKeys.set(event.currentTarget.checked)}
          />
          Single keys act outside of fields
        </label>
      </p>
    </Dialog>
  );
}
