/**
 * Dialogs for changes that need no editor. Each write succeeds only if `newest`, the version that the user saw, is
 * still current.
 */

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { recentRollbackText } from '../../base/documents/recent-rollback.js';
import type { DocumentChange } from '../../wire/http/documents.js';
import type { Subscribers } from '../../wire/http/subscribers.js';
import { api } from '../data/api.js';
import { now } from '../data/live.js';
import { navigate } from '../frame/router.js';
import { list, sentence } from '../text/words.js';
import { Checkbox } from '../ui/checkbox.js';
import { Notice } from '../ui/notice.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { Comment } from './comment.js';
import { type Delivery, useDelivery } from './delivery.js';
import { Diff, useChange } from './diff.js';
import { useForceOptions } from './force-options.js';
import { ManagedNotice } from './managed.js';
import { type DocumentName, documentHref, fullName } from './names.js';
import { useAuthor } from './permissions.js';
import type { Plan } from './plan.js';
import { audience } from './subscribers.js';
import { conditionOf, type Version } from './versions.js';

interface Props {
  readonly newest: Version;
  readonly subscribers: Subscribers | undefined;
  readonly onClose: () => void;
}

export function RollbackDialog({ newest, to, next, subscribers, onClose }: Props & { to: Version; next: number }) {
  const [comment, setComment] = useState(`roll back to version ${to.version}`);
  const { boxes, attempt } = useForceOptions();
  const recent = recentRollbackText(newest, now.value);
  const [again, setAgain] = useState(false);
  const { namespace, key } = newest;
  const fields = {
    namespace,
    key,
    toVersion: to.version,
    ifVersion: conditionOf(newest),
    comment,
    author: useAuthor(),
  };
  const send = async (requestId: string) => {
    await attempt((insistence) => api('POST /rollback/{namespace}/{key...}', { ...fields, ...insistence, requestId }));
    navigateIfStillOn(newest, documentHref(newest, { view: 'history' }));
  };
  const change = useChange((to.own && newest.own) ?? newest.content, to.own ?? to.content);
  return (
    <WriteDialog
      title={`Roll back to version ${to.version}?`}
      button={`Publish version ${next}`}
      busy="Publishing…"
      whether={`version ${next} was published`}
      disabled={recent && !again && 'Confirm that you want to roll back again'}
      send={send}
      onClose={onClose}
    >
      {recent && <Notice tone="warn">{sentence(recent)}</Notice>}
      <p>
        The {to.layers ? `document's own values, merged with the current ${list(to.layers.map(fullName))},` : 'text'}{' '}
        will be published as version {next}, and version {newest.version} stays in the history.{' '}
        {audience(subscribers, 'it')}
      </p>
      <Diff label="Changes made by the rollback" of={change} />
      <Comment value={comment} onChange={setComment} />
      {recent && (
        <Checkbox checked={again} onChange={setAgain}>
          Roll back again
        </Checkbox>
      )}
      {boxes}
    </WriteDialog>
  );
}

export function DeleteDialog({ newest, subscribers, onClose }: Props) {
  return (
    <ChangeDialog
      name={newest}
      change={{ delete: true, ifVersion: conditionOf(newest) }}
      title={`Delete ${fullName(newest)}?`}
      words={{
        button: 'Delete document',
        busy: 'Deleting…',
        whether: 'the document was deleted',
        outlook: audience(subscribers, 'the deletion'),
      }}
      effect="The history is kept, so you can roll back later."
      onClose={onClose}
    />
  );
}

export function ChangeDialog({
  name,
  change,
  ...props
}: {
  name: DocumentName;
  change: Omit<DocumentChange, 'key'>;
  title: string;
  /** The UI labels to use if the change is published immediately, without a canary release or proposal. */
  words: NonNullable<Delivery['labels']>;
  effect: string;
  problem?: string | undefined;
  onClose: () => void;
  children?: ComponentChildren;
}) {
  const [comment, setComment] = useState('');
  const [plan, setPlan] = useState<Plan>();
  const delivery = useDelivery({ namespace: name.namespace, keys: [name.key] }, plan, setPlan);
  const { outlook, ...words } = delivery.labels ?? props.words;
  return (
    <WriteDialog
      {...words}
      title={props.title}
      harms={change.delete}
      disabled={props.problem ?? delivery.problem}
      send={async (requestId) =>
        navigateIfStillOn(name, await delivery.send([{ key: name.key, ...change }], comment, requestId))
      }
      onClose={props.onClose}
    >
      <p>
        {outlook} {props.effect}
      </p>
      {props.children}
      <ManagedNotice name={name} />
      <Comment value={comment} onChange={setComment} />
      {delivery.fields}
    </WriteDialog>
  );
}

/** Navigates to `to`, unless the user has already left the document. */
function navigateIfStillOn(from: DocumentName, to: string): void {
  if (location.pathname === documentHref(from)) navigate(to);
}
