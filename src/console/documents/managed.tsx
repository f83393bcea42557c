/** Warns before someone changes a document that `quorate apply` manages. */
import { api } from '../data/api.js';
import { changesNamespace } from '../data/in-progress.js';
import { useLive } from '../data/use-live.js';
import { Notice } from '../ui/notice.js';
import { type DocumentName, fullName } from './names.js';

export function ManagedNotice({ name }: { name: DocumentName }) {
  const { namespace, key } = name;
  const directory = useLive(
    () => api('GET /owner/{namespace}/{key...}', { namespace, key, stale: true }),
    [namespace, key],
    (event) => changesNamespace(event, namespace),
  ).data?.directory;
  if (!directory) return null;
  return (
    <Notice tone="warn" title="Managed in Git">
      The directory <code>{directory}</code> manages {fullName(name)}. Make your change in Git too, or the next{' '}
      <code>quorate apply</code> stops or overwrites it.
    </Notice>
  );
}
