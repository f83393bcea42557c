/** Adds the changes that preceded an outage to its event. Only the members know which documents a service reads. */
import { includesNamespace, type Webhook } from '../../core/model/webhook.js';
import type { CandidateData, QueuedEvent } from '../../core/model/webhook-event.js';
import type { Replica } from '../../replica/types.js';
import type { CandidateChange } from '../../wire/proto/plain-change.js';
import type { ChangeReader } from '../changes/change-reader.js';
import type { Viewer } from '../changes/visibility.js';

/** Returns the event unchanged if the candidates cannot be found, because the alert matters more. */
export async function withCandidates(
  { faults }: Pick<Replica, 'faults'>,
  changes: ChangeReader,
  event: QueuedEvent,
  webhook: Webhook,
): Promise<QueuedEvent> {
  if (event.type !== 'service.down') return event;
  const { data } = event;
  try {
    const { lists } = await changes.candidates(viewerOf(webhook), [{ ...data, sinceMs: data.downSinceMs }]);
    return { ...event, data: { ...data, candidates: lists.flat().map(dataOf) } };
  } catch (error) {
    faults.boundary('webhooks').report('finding candidates', error);
    return event;
  }
}

/** A webhook learns nothing about the namespaces outside its filter. */
function viewerOf(webhook: Webhook): Viewer {
  return { allows: (need) => 'key' in need && includesNamespace(webhook, need.key.slice(0, need.key.indexOf('/'))) };
}

function dataOf({ relation, role, change }: CandidateChange): CandidateData {
  const { id, atMs, kind, action, summary, namespace, author, user, reason } = change;
  const documents = change.documents.map(({ key, version }) => ({ key, version }));
  return { id, atMs, kind, action, relation, role, summary, namespace, documents, author, user, reason };
}
