import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { ClusterLabel } from './cluster-label.js';
import { recoverFocus } from './focus.js';

/** Returns a ref for a native modal dialog that is open while it is rendered. Focus is restored when it closes. */
export function useModal() {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    return () => {
      dialog?.close();
      // The dialog's action may have removed the button that opened it.
      recoverFocus();
    };
  }, []);
  return ref;
}

interface Props {
  readonly title: ComponentChildren;
  /** Called when the user presses Esc. */
  readonly onClose: () => void;
  /** Called on Enter in a field, or when a `submit` button is pressed. */
  readonly onSubmit?: () => void;
  /** Ignores Esc, because closing would hide the result of a write. */
  readonly busy?: boolean;
  readonly actions: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Dialog({ title, onClose, onSubmit, busy, actions, children }: Props) {
  const id = useId();
  const submit = (event: Event) => {
    event.preventDefault();
    onSubmit?.();
  };
  return (
    <dialog
      ref={useModal()}
      aria-labelledby={id}
      onCancel={(event) => (busy ? event.preventDefault() : onClose())}
      // Browsers do not let a page prevent a second Esc in a row.
      onClose={({ currentTarget: dialog }) => dialog.isConnected && dialog.showModal()}
    >
      <ClusterLabel />
      <form onSubmit={submit}>
        <h2 id={id}>{title}</h2>
        {children}
        <div class="actions">{actions}</div>
      </form>
    </dialog>
  );
}
