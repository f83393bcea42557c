/** Rolling back and deleting. Both hold only if `newest`, which the person has seen, is still the newest. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Input } from '../../api/routes.js';
import type { Subscribers } from '../../api/subscribers.js';
import { api } from '../data/api.js';
import { navigate } from '../frame/router.js';
import { WriteDialog } from '../ui/write-dialog.js';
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
      button={`Publish version ${version + 1}`}
      busy="Publishing…"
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
      button="Delete the document"
      busy="Deleting…"
      harms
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
  readonly button: string;
  readonly busy: string;
  readonly harms?: boolean;
  readonly whether: string;
  readonly send: (fields: Input<'DELETE /documents/{namespace}/{key...}'>) => Promise<unknown>;
  readonly children: ComponentChildren;
}

function NextVersion({ newest, ...props }: NextVersionProps) {
  const [comment, setComment] = useState(props.comment);
  const author = useAuthor();
  const { namespace, key } = newest;
  const send = async (requestId: string) => {
    await props.send({ namespace, key, ifVersion: conditionOf(newest), comment, author, requestId });
    if (location.pathname === documentHref(newest)) navigate(documentHref(newest, { view: 'history' }));
  };
  return (
    <WriteDialog {...props} send={send}>
      {props.children}
      <Comment value={comment} onChange={setComment} />
    </WriteDialog>
  );
}
