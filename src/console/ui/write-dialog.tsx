import type { ComponentChildren } from 'preact';
import { useWrite } from '../data/use-write.js';
import { Button } from './button.js';
import { Dialog } from './dialog.js';
import { Notice, WriteFailure } from './notice.js';

interface Props {
  readonly title: string;
  readonly button: string;
  /** What the button says while it works. */
  readonly busy: string;
  readonly harms?: boolean;
  /** Why the button cannot be pressed. */
  readonly disabled?: string | false | undefined;
  /** See WriteFailure. */
  readonly whether: string;
  readonly send: (requestId: string) => Promise<unknown>;
  /** After a success, in place of `onClose`. */
  readonly onDone?: () => void;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** A dialog that ends in one write. */
export function WriteDialog({ onClose, onDone = onClose, ...props }: Props) {
  const write = useWrite();
  const submit = () => write.run((requestId) => props.send(requestId).then(onDone));
  const overtaken = write.error?.reason === 'VERSION_MISMATCH' && 'The document has changed meanwhile';
  const over = overtaken || (write.error?.outcomeUnknown && 'It may be done already: ask again');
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
          You changed nothing. Close this, and look at the newest version first.
        </Notice>
      ) : (
        <WriteFailure whether={props.whether} of={write} />
      )}
    </Dialog>
  );
}
