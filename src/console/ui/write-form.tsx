/** The parts of a form that performs a write. They keep it from showing anything other than what is being saved. */
import type { ComponentChildren, ComponentProps } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Write } from '../data/use-write.js';
import { Button } from './button.js';
import { Notice } from './notice.js';

interface Props {
  readonly of: Write;
  readonly children: ComponentChildren;
}

/** Disables its fields until the write's outcome is known. */
export function WriteFields({ of: { locked }, children }: Props) {
  const focused = useRef<EventTarget>(null);
  useLayoutEffect(() => {
    // A field loses the focus when it is disabled.
    if (!locked && document.activeElement === document.body && focused.current instanceof HTMLElement)
      focused.current.focus({ preventScroll: true });
  }, [locked]);
  return (
    <fieldset
      class="lock"
      role="none"
      disabled={locked}
      onFocusIn={({ target }) => {
        focused.current = target;
      }}
    >
      {children}
    </fieldset>
  );
}

/** Returns the reason why nothing else can be done before the write's outcome is known, if any. */
export function lockReason({ busy, locked }: Write): string | undefined {
  if (busy) return 'The request has been sent: wait for its result';
  return locked ? 'The change may already be applied: use Retry' : undefined;
}

/** The button that starts the write. `busy` is its label while the write is in flight. */
export function WriteButton({ of, busy, disabled, ...button }: Props & ComponentProps<typeof Button>) {
  return <Button kind="main" {...button} writes busy={of.busy && busy} disabled={lockReason(of) ?? disabled} />;
}

/** The button that leaves the form. A request cannot be recalled, so the button waits for the response. */
export function LeaveButton({ of, children, ...button }: Props & ComponentProps<typeof Button>) {
  return (
    <Button {...button} disabled={of.busy && lockReason(of)}>
      {children}
    </Button>
  );
}

/** Shows how far a write of several requests has come, and lets the user stop it. */
export function WriteProgress({ of: { busy, progress, stopped, stop } }: { of: Write }) {
  if (!progress || !(busy || stopped)) return null;
  const button = (
    <Button busy={stopped && 'Stopping…'} onClick={stop}>
      Stop
    </Button>
  );
  return (
    <Notice reveal tone={busy ? 'calm' : 'warn'} title={progress} actions={busy && button}>
      {busy ? 'Keep this page open until it has finished.' : 'You stopped the change. The rest was left as it was.'}
    </Notice>
  );
}
