/** Rolling back and deleting. Both hold only if `newest`, which the person has seen, is still the newest. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Input } from '../../api/routes.js';
import type { Subscribers } from '../../api/subscribers.js';
import { api } from '../data/api.js';
import { useWrite } from '../data/use-write.js';
import { navigate } from '../frame/router.js';
import { Button } from '../ui/button.js';
import { Dialog } from '../ui/dialog.js';
import { Notice, WriteFailure } from '../ui/notice.js';
import { Comment } from './comment.js';
import { Diff, useChange } from './diff.js';
import { documentHref, fullName } from './names.js';
import { useAuthor } from './rights.js';
import { audience } from './subscribers.js';
import { conditionOf, type Version } from './versions.js';

interface Props {
  readonly newest: Version;
  readonly subscribers: Subscribers | undefined;
  readonly onClose: () => void;
}

export function RollbackDialog({ to, ...props }: Props & { to: Version }) {
  const { version, content } = props.newest;
  return (
    <NextVersion
      {...props}
      title={`Roll back to version ${to.version}?`}
      comment={`back to version ${to.version}`}
      button={{ kind: 'main', text: `Publish version ${version + 1}`, busy: 'Publishing…' }}
      whether={`version ${version + 1} was published`}
      send={(fields) => api('POST /rollback/{namespace}/{key...}', { ...fields, toVersion: to.version })}
    >
      <p>
        Its text becomes version {version + 1}, and version {version} stays in the history.{' '}
        {audience(props.subscribers, 'it')}
      </p>
      <Diff label="What the rollback changes" of={useChange(content, to.content)} />
    </NextVersion>
  );
}

export function DeleteDialog(props: Props) {
  return (
    <NextVersion
      {...props}
      title={`Delete ${fullName(props.newest)}?`}
      comment=""
      button={{ kind: 'harm', text: 'Delete the document', busy: 'Deleting…' }}
      whether="the document was deleted"
      send={(fields) => api('DELETE /documents/{namespace}/{key...}', fields)}
    >
      <p>{audience(props.subscribers, 'the deletion')} The history stays, and you can roll back from there.</p>
    </NextVersion>
  );
}

interface NextVersionProps extends Props {
  readonly title: string;
  readonly comment: string;
  readonly button: { readonly kind: 'main' | 'harm'; readonly text: string; readonly busy: string };
  readonly whether: string;
  readonly send: (fields: Input<'DELETE /documents/{namespace}/{key...}'>) => Promise<unknown>;
  readonly children: ComponentChildren;
}

function NextVersion({ newest, button, onClose, ...props }: NextVersionProps) {
  const [comment, setComment] = useState(props.comment);
  const author = useAuthor();
  const write = useWrite();
  const { namespace, key } = newest;
  const submit = () =>
    write.run(async (requestId) => {
      await props.send({ namespace, key, ifVersion: conditionOf(newest), comment, author, requestId });
      onClose();
      if (location.pathname === documentHref(newest)) navigate(documentHref(newest, { view: 'history' }));
    });
  const overtaken = write.error?.reason === 'VERSION_MISMATCH' && 'The document has changed meanwhile';
  const disabled = overtaken || (write.error?.outcomeUnknown && 'It may be done already: ask again');
  const actions = (
    <>
      <Button onClick={onClose}>{disabled ? 'Close' : 'Cancel'}</Button>
      <Button kind={button.kind} submit writes busy={write.busy && button.busy} disabled={disabled}>
        {button.text}
      </Button>
    </>
  );
  return (
    <Dialog title={props.title} onClose={onClose} onSubmit={submit} actions={actions}>
      {props.children}
      <Comment value={comment} onChange={setComment} />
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
