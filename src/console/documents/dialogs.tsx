/**
 * Dialogs for changes that need no editor. Each write succeeds only if `newest`, the version that the user saw, is
 * still current.
 */

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { DocumentChange } from '../../wire/http/documents.js';
import type { Subscribers } from '../../wire/http/subscribers.js';
import { navigate } from '../frame/router.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { Comment } from './comment.js';
import { type Delivery, useDelivery } from './delivery.js';
import { ManagedNotice } from './managed.js';
import { type DocumentName, documentHref, fullName } from './names.js';
import type { Plan } from './plan.js';
import { audience } from './subscribers.js';
import { conditionOf, type Version } from './versions.js';

interface Props {
  readonly newest: Version;
  readonly subscribers: Subscribers | undefined;
  readonly onClose: () => void;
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
  const send = async (requestId: string) => {
    const from = location.pathname;
    const created = await delivery.send([{ key: name.key, ...change }], comment, requestId);
    if (!created) navigateIfStillOn(name, documentHref(name, { view: 'history' }));
    else if (location.pathname === from) navigate(created);
  };
  return (
    <WriteDialog
      {...words}
      title={props.title}
      harms={change.delete}
      disabled={props.problem ?? delivery.problem}
      send={send}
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
export function navigateIfStillOn(from: DocumentName, to: string): void {
  if (location.pathname === documentHref(from)) navigate(to);
}
