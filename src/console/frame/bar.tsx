import { outdated } from '../data/catch-up.js';
import { cluster, stalenessOf } from '../data/cluster.js';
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
  const known = useStore(cluster);
  const isOutdated = useStore(outdated);
  if (useNotLive())
    return (
      <span class="live off state">
        <Icon name="out" />
        <span>Disconnected</span>
      </span>
    );
  const problem = (known && stalenessOf(known)) ?? (isOutdated ? 'Updating…' : undefined);
  const state = isHeld ? 'Paused' : (problem ?? 'Live');
  const label = `${state}. Click to ${isHeld ? 'resume live' : 'pause'} updates`;
  return (
    <button
      class={`button bare live ${problem ? 'off' : ''}`}
      type="button"
      aria-pressed={isHeld}
      aria-label={label}
      title={label}
      onClick={() => paused.set(!isHeld)}
    >
      <Icon name={isHeld ? 'out' : problem ? 'warn' : 'ok'} />
      <span>{state}</span>
    </button>
  );
}
