import type { ServiceName } from '../../wire/http/services.js';
import { api } from '../data/api.js';
import { nameOf, services } from '../data/services.js';
import { useStore } from '../data/store.js';
import { useLive } from '../data/use-live.js';
import { documentHref, fullName } from '../documents/names.js';
import { duration } from '../text/times.js';
import { quoted } from '../text/words.js';
import { Section } from '../ui/layout.js';

const shortlyMs = 5 * 60_000;

/**
 * Shows the last document in the namespace that changed shortly before a failure began. This is a correlation, not
 * necessarily the cause.
 */
export function EarlierChange({ name, id, sinceMs }: { name: ServiceName; id: string; sinceMs: number }) {
  const { data } = useLive(
    () => api('GET /changes', { stale: true }),
    [],
    (event) => event.name === 'changes' && event.data.documents.length > 0,
    { backsOff: true },
  );
  const others = useStore(services).data?.filter(({ service }) => service !== name.service);
  const change = data?.changes
    .filter((each) => each.kind === 'document')
    .filter(
      ({ namespace, publishedAtMs }) =>
        namespace === name.namespace && publishedAtMs <= sinceMs && sinceMs - publishedAtMs < shortlyMs,
    )
    // Ignore documents in another service's folder.
    .find((each) => !others?.some((other) => fullName(each).startsWith(`${nameOf(other)}/`)));
  if (!change) return null;
  return (
    <Section title="Changed shortly before the failure" class="advice">
      <p class="quiet">
        {fullName(change)} was {change.deleted ? 'deleted' : 'published'} {duration(sinceMs - change.publishedAtMs)}{' '}
        before {id} started failing
        {change.author && `, by ${change.author}`}
        {quoted(change.comment)}. <a href={documentHref(change, { view: 'history' })}>View change</a>
      </p>
    </Section>
  );
}
