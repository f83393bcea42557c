import type { ComponentChildren } from 'preact';
import { useWrite } from '../data/use-write.js';
import { Button } from './button.js';
import { Dialog } from './dialog.js';
import { Notice, WriteFailure } from './notice.js';

interface Props {
  readonly title: string;
  readonly button: string;
  /** The button's label while the write is in flight. */
  readonly busy: string;
  readonly harms?: boolean;
  /** The reason why the button is disabled. */
  readonly disabled?: string | false | undefined;
  /** Completes the error text "It is unknown whether …" (see WriteFailure). */
  readonly whether: string;
  readonly send: (requestId: string) => Promise<unknown>;
  /** Called after a successful write, instead of `onClose`. */
  readonly onDone?: () => void;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

const conflicts: Readonly<Partial<Record<string, string>>> = {
  VERSION_MISMATCH: 'The document has changed in the meantime',
  REVISION_MISMATCH: 'The key has changed in the meantime',
};

/** A confirmation dialog that performs one write. */
export function WriteDialog({ onClose, onDone = onClose, ...props }: Props) {
  const write = useWrite();
  const submit = () => write.run((requestId) => props.send(requestId).then(onDone));
  const overtaken = conflicts[write.error?.reason ?? ''];
  const over = overtaken || (write.error?.outcomeUnknown && 'The change may already be applied: use Retry');
  const actions = (
    <>
      <Button onClick={onClose}>{over ? 'Close' : 'Cancel'}</Button>
      <Button
        kind={props.harms ? 'harm' : 'main'}
        submit
        writes
        busy={write.busy && props.busy}
        disabled={over || props.disabled}
      >
        {props.button}
      </Button>
    </>
  );
  return (
    <Dialog title={props.title} onClose={onClose} onSubmit={submit} actions={actions}>
      {props.children}
      {overtaken ? (
        <Notice tone="warn" title={overtaken} reason={write.error?.reason}>
          Your change was not applied. Close this dialog and review the latest version first.
        </Notice>
      ) : (
        <WriteFailure whether={props.whether} of={write} />
      )}
    </Dialog>
  );
}
