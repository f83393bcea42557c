import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { api } from '../data/api.js';
import { useSession } from '../data/session.js';
import { useDebounced } from '../data/use-debounced.js';
import { useLive } from '../data/use-live.js';
import { navigate } from '../frame/router.js';
import { count } from '../text/words.js';
import { useModal } from '../ui/dialog.js';
import { Icon } from '../ui/icon.js';
import { ReadFailure } from '../ui/notice.js';
import { commandsFor } from './commands.js';
import { contentSearch, type Found, foundOf } from './found.js';

const pauseMs = 80;

interface SearchResult {
  readonly q: string;
  readonly found: readonly Found[];
  readonly more: boolean;
}
const noResult: SearchResult = { q: '', found: [], more: false };

export function Search({ onClose }: { onClose: () => void }) {
  const [typed, setTyped] = useState('');
  const [chosen, setChosen] = useState(0);
  const [entered, setEntered] = useState(false);
  const { live, result } = useSearch(typed.trim());
  const session = useSession();
  const commands = commandsFor(typed, session);
  const offersContents = session.may.readDocuments.length > 0 && result.q !== '';
  const isCurrent = result.q === typed.trim();
  // A name that is also a word of a command, such as a service called "web", comes first.
  const hits = [...result.found, ...commands];
  const found = offersContents ? [...hits, contentSearch(result.q)] : hits;
  const dialog = useModal();
  const open = ({ to, run }: Found) => {
    // The page is inert until the dialog has closed.
    dialog.current?.close();
    onClose();
    if (to) navigate(to);
    run?.();
  };

  // If Enter is pressed before the results arrive, wait for them instead of opening a stale result.
  useLayoutEffect(() => {
    if (entered && (isCurrent || live.error) && found[chosen]) open(found[chosen]);
  }, [entered, isCurrent, live.error]);
  useLayoutEffect(
    () => void document.getElementById(`found-${chosen}`)?.scrollIntoView({ block: 'nearest' }),
    [chosen],
  );

  const onInput = (text: string) => {
    setTyped(text);
    setChosen(0);
    setEntered(false);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing) return;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) setChosen((chosen + step + found.length) % found.length || 0);
    else if (event.key === 'Enter') setEntered(true);
    else if (event.key === 'Escape') onClose();
    else return;
    event.preventDefault();
  };
  const closeOnBackdrop = (event: Event) => event.target === event.currentTarget && onClose();
  return (
    <dialog id="search" ref={dialog} aria-label="Search" onCancel={onClose} onPointerUp={closeOnBackdrop}>
      <div class="box">
        <Icon name="search" />
        <input
          type="text"
          role="combobox"
          aria-label="Name of a service, instance, document, key, member, page or action"
          aria-expanded={found.length > 0}
          aria-controls="found"
          aria-activedescendant={found[chosen] && `found-${chosen}`}
          placeholder="Name, page or action"
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          maxLength={512}
          onInput={(event) => onInput(event.currentTarget.value)}
          onKeyDown={onKeyDown}
        />
      </div>
      <Options found={found} chosen={chosen} onOpen={open} />
      <ReadFailure what="search results" of={live} />
      <p role="status" class={result.q && (result.more || hits.length === 0) ? 'outcome' : 'hidden'}>
        {result.q && outcomeOf({ ...result, found: hits })}
      </p>
      <p class="foot">
        <span>
          <kbd>↑</kbd> <kbd>↓</kbd> select
        </span>
        <span>
          <kbd>Enter</kbd> open
        </span>
        <span>
          <kbd>Esc</kbd> close
        </span>
      </p>
    </dialog>
  );
}

function Options({
  found,
  chosen,
  onOpen,
}: {
  found: readonly Found[];
  chosen: number;
  onOpen: (chosen: Found) => void;
}) {
  // The router follows a link, unless it is opened in another tab.
  const onClick = ({ to: _link, ...action }: Found) => onOpen(action);
  return (
    <div id="found" role="listbox" aria-label="Results" hidden={found.length === 0}>
      {found.map((each, at) => (
        <a
          key={at}
          id={`found-${at}`}
          href={each.to}
          role="option"
          tabIndex={-1}
          aria-selected={at === chosen}
          onClick={() => onClick(each)}
        >
          <Icon name={each.icon} />
          <span class="name">{each.name}</span>
          <span class="what">{each.what}</span>
        </a>
      ))}
    </div>
  );
}

/** Keeps the previous results until new ones arrive, so that the list does not flicker. */
function useSearch(typed: string) {
  const q = useDebounced(typed, pauseMs);
  const live = useLive(async (): Promise<SearchResult> => {
    if (q === '') return noResult;
    const { hits, more } = await api('GET /search', { q, stale: true });
    return { q, found: hits.map(foundOf), more };
  }, [q]);
  const last = useRef(noResult);
  last.current = live.data ?? (live.error ? noResult : last.current);
  return { live, result: last.current };
}

function outcomeOf({ q, found, more }: SearchResult): string {
  if (more) return `${count(found.length, 'result')} shown; there may be more.`;
  return found.length === 0 ? `No results for “${q}”.` : `${count(found.length, 'result')} found.`;
}
