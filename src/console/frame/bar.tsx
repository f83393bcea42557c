import { paused, useNotLive } from '../data/live.js';
import { useStore } from '../data/store.js';
import { ClusterLabel } from '../ui/cluster-label.js';
import { Icon } from '../ui/icon.js';
import { Announcer } from './attention.js';
import { overlay } from './keyboard.js';
import { Menu } from './menu.js';

export function Bar() {
  return (
    <header class="bar">
      <ClusterLabel freezeHref="/changes" />
      <div class="end">
        <button
          class="find"
          type="button"
          aria-label="Search"
          aria-keyshortcuts="Control+K /"
          onClick={() => overlay.set('search')}
        >
          <Icon name="search" />
          <span>Search</span>
          <kbd>/</kbd>
        </button>
        <LiveSwitch />
        <Menu />
        <Announcer />
      </div>
    </header>
  );
}

function LiveSwitch() {
  const isHeld = useStore(paused);
  if (useNotLive())
    return (
      <span class="live off state">
        <Icon name="out" />
        <span>Disconnected</span>
      </span>
    );
  const label = isHeld ? 'Paused. Click to resume live updates' : 'Live. Click to pause updates';
  return (
    <button
      class="button bare live"
      type="button"
      aria-pressed={isHeld}
      aria-label={label}
      title={label}
      onClick={() => paused.set(!isHeld)}
    >
      <Icon name={isHeld ? 'out' : 'ok'} />
      <span>{isHeld ? 'Paused' : 'Live'}</span>
    </button>
  );
}
