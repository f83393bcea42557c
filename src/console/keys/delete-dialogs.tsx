import { useState } from 'preact/hooks';
import type { KeyDetails } from '../../wire/http/keys.js';
import { ApiError, api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import type { Checkpoint } from '../data/use-write.js';
import { setQuery } from '../frame/router.js';
import { readable } from '../text/bytes.js';
import { count } from '../text/words.js';
import { ReadFailure } from '../ui/notice.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { keyQuery } from './key-query.js';

/** @param props.seen The key when the dialog was opened. It is deleted only if it has not changed since. */
export function DeleteKey({ seen: { current, consul }, onClose }: { seen: KeyDetails; onClose: () => void }) {
  const { key, revision, lease } = current;
  return (
    <WriteDialog
      title="Delete this key?"
      button="Delete key"
      busy="Deleting…"
      harms
      whether="the key was deleted"
      send={(requestId) => api('DELETE /key', { ...keyQuery(key), ifRevision: revision, requestId })}
      onDone={() => setQuery({ key: undefined, hex: undefined })}
      onClose={onClose}
    >
      <p>
        <span class="mono breaks">{readable(key)}</span> is deleted for all clients. This cannot be undone.
      </p>
      {consul?.locked && <p class="hint">A Consul session holds a lock on this key, and will lose it.</p>}
      {lease && <p class="hint">The key has a lease, so a running program probably relies on it.</p>}
    </WriteDialog>
  );
}

export function DeletePrefix({ prefix, onClose }: { prefix: string; onClose: () => void }) {
  const [typed, setTyped] = useState('');
  const found = useLive(() => api('DELETE /keys', { prefix, dryRun: true }), [prefix]);
  const keys = found.data?.deleted;
  const unconfirmed = typed !== prefix && 'Enter the prefix to confirm';
  return (
    <WriteDialog
      title="Delete all keys with this prefix?"
      button={keys === undefined ? 'Delete keys' : `Delete ${count(keys, 'key')}`}
      busy="Deleting…"
      harms
      disabled={keys === undefined ? 'The keys have not been counted' : keys === 0 ? 'No key to delete' : unconfirmed}
      whether="all keys were deleted"
      send={(requestId, checkpoint) => deleteAll(prefix, requestId, checkpoint)}
      onClose={onClose}
    >
      <p>
        Every key that starts with <span class="mono breaks">{prefix}</span> is deleted, with or without a lease, and
        Consul locks on them are released. Documents and services are not affected. This cannot be undone.
      </p>
      <ReadFailure what="all keys with this prefix" of={found} />
      <TextField label="Enter the prefix to confirm" value={typed} onChange={setTyped} />
    </WriteDialog>
  );
}

async function deleteAll(prefix: string, requestId: string, checkpoint: Checkpoint): Promise<void> {
  let deleted = 0;
  try {
    for (let batch = 1, more = true; more; batch++) {
      if (batch > 1) checkpoint(batch - 1, `Deleted ${count(deleted, 'key')}`);
      const result = await api('DELETE /keys', { prefix, requestId: `${requestId}-${batch}` });
      deleted += result.deleted;
      more = result.more;
    }
  } catch (thrown) {
    if (deleted > 0 && thrown instanceof ApiError) thrown.progress = `Only ${count(deleted, 'key')} could be deleted`;
    throw thrown;
  }
}
