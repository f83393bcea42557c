import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import { documentHref } from '../documents/names.js';
import { duration } from '../text/times.js';
import { quoted } from '../text/words.js';
import { Notice } from '../ui/notice.js';

const shortlyMs = 5 * 60_000;

/** The last document of the namespace that changed shortly before a failure began. It tells the order of events, not a cause. */
export function EarlierChange({ namespace, id, sinceMs }: { namespace: string; id: string; sinceMs: number }) {
  const { data } = useLive(
    () => api('GET /changes', { stale: true }),
    [],
    (event) => event.name === 'changes' && event.data.documents.length > 0,
  );
  const change = data?.changes
    .filter((each) => each.kind === 'document')
    .find(
      (each) =>
        each.namespace === namespace && each.publishedAtMs <= sinceMs && sinceMs - each.publishedAtMs < shortlyMs,
    );
  if (!change) return null;
  return (
    <Notice>
      {namespace}/{change.key} was {change.deleted ? 'deleted' : 'published'} {duration(sinceMs - change.publishedAtMs)}{' '}
      before {id} began to fail
      {change.author && `, by ${change.author}`}
      {quoted(change.comment)}. <a href={documentHref(change, { view: 'history' })}>See what changed</a>
    </Notice>
  );
}
