import { mergeWarnings } from '../../base/documents/merge-warnings.js';
import type { Merged } from '../../wire/http/common.js';
import { api } from '../data/api.js';
import { changesNamespace } from '../data/in-progress.js';
import { useLive } from '../data/use-live.js';
import { list } from '../text/words.js';
import { type Draft, isSecret, putOf } from './drafts.js';
import { type DocumentName, fullName } from './names.js';

const validationErrors: readonly (string | undefined)[] = ['SCHEMA_MISMATCH', 'DOCUMENT_MALFORMED'];

/**
 * Validates a draft against its schemas and layers with a dry run. Other errors are ignored here and surface on
 * publish.
 */
export function useDryRun(draft: Draft, isDue = true) {
  const { name } = draft;
  const { data, error } = useLive(
    // Skip secrets, because a validation error could quote the plaintext.
    async () =>
      isDue && !isSecret(draft) ? api('POST /check/{namespace}/{key...}', { ...name, ...putOf(draft) }) : undefined,
    [draft.content, draft.base, isDue],
    (event) => changesNamespace(event, name.namespace),
  );
  return { merged: data?.merged ?? [], refusal: validationErrors.includes(error?.reason) ? error : undefined };
}

export function MergeEffects({ name, merged }: { name: DocumentName; merged: ReturnType<typeof useDryRun>['merged'] }) {
  const others = merged.map((each) => each.name).filter((each) => each !== fullName(name));
  const removed = merged.flatMap((each) => each.removed.map((path) => `${path} from ${each.name}`));
  return (
    <>
      {others.length > 0 && <p class="hint breaks">These dependent documents are also published: {list(others)}.</p>}
      {removed.length > 0 && <p class="hint breaks">Null values remove {list(removed)}.</p>}
      <MergeWarnings merged={merged} />
    </>
  );
}

export function MergeWarnings({ merged }: { merged: readonly Merged[] }) {
  return (
    <>
      {merged.flatMap(mergeWarnings).map((warning) => (
        <p key={warning} class="hint breaks">
          Warning: {warning}.
        </p>
      ))}
    </>
  );
}
