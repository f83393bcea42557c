import type { ComponentChildren } from 'preact';
import { type Send, useWrite } from '../data/use-write.js';
import { Dialog } from './dialog.js';
import { Notice, WriteFailure } from './notice.js';
import { LeaveButton, WriteButton, WriteFields, WriteProgress } from './write-form.js';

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
  readonly send: Send;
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
  const submit = () => write.run((...attempt) => props.send(...attempt).then(onDone));
  const overtaken = conflicts[write.error?.reason ?? ''];
  const over = overtaken || (write.stopped && 'You stopped the change');
  const mayHaveChanged = write.locked || write.error?.progress;
  const actions = (
    <>
      <LeaveButton of={write} onClick={onClose}>
        {over || mayHaveChanged ? 'Close' : 'Cancel'}
      </LeaveButton>
      <WriteButton
        of={write}
        kind={props.harms ? 'harm' : 'main'}
        submit
        busy={props.busy}
        disabled={over || props.disabled}
      >
        {props.button}
      </WriteButton>
    </>
  );
  return (
    <Dialog title={props.title} onClose={onClose} onSubmit={submit} busy={write.busy} actions={actions}>
      <WriteFields of={write}>{props.children}</WriteFields>
      <WriteProgress of={write} />
      {overtaken ? (
        <Notice reveal tone="warn" title={overtaken} reason={write.error?.reason}>
          Your change was not applied. Close this dialog and review the latest version first.
        </Notice>
      ) : (
        <WriteFailure whether={props.whether} of={write} />
      )}
    </Dialog>
  );
}
