import type { ComponentChildren } from 'preact';
import { useNotLive } from '../data/live.js';

interface Props {
  readonly kind?: 'main' | 'harm' | 'bare';
  /** Why it cannot be pressed. It stays focusable, and its title says this. */
  readonly disabled?: string | false | undefined;
  /** It changes something in the cluster, so it is off while the page is not live. */
  readonly writes?: boolean;
  /** What it says while it works, such as "Publishing…". */
  readonly busy?: string | false | undefined;
  readonly submit?: boolean;
  readonly autofocus?: boolean;
  readonly onClick?: () => void;
  readonly children: ComponentChildren;
}

export function Button({ kind, disabled, writes, busy, submit, autofocus, onClick, children }: Props) {
  const notLive = useNotLive();
  const why = (writes && notLive && 'The page is not live: nothing can be changed from it') || disabled || undefined;
  const off = Boolean(why || busy);
  return (
    <button
      type={submit ? 'submit' : 'button'}
      class={`button ${kind ?? ''}`}
      aria-disabled={off || undefined}
      title={why}
      autofocus={autofocus}
      onClick={(event) => (off ? event.preventDefault() : onClick?.())}
    >
      {busy ? (
        <span class="busy">
          <span>{children}</span>
          <span>{busy}</span>
        </span>
      ) : (
        children
      )}
    </button>
  );
}
