import { useState } from 'preact/hooks';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import { api } from '../data/api.js';
import { useSession } from '../data/session.js';
import { useLive } from '../data/use-live.js';
import { readHistory } from '../documents/versions.js';
import { href } from '../frame/router.js';
import { Button } from '../ui/button.js';
import { Head } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { ReadFailure } from '../ui/notice.js';
import { Entry } from './entry.js';
import { RollbackDialog } from './rollback-dialog.js';
import { Undoable } from './undo.js';

/** The page of one entry, with its diffs open. */
export function ChangeView({ id }: { id: string }) {
  const live = useLive(
    async () => {
      const entry = await api('GET /change-log/{id}', { id, stale: true });
      return { ...entry, beforeMs: (await startOf(entry)) - 1 };
    },
    [id],
    (event) => event.name === 'changes',
    { backsOff: true },
  );
  const [rollsBack, setRollsBack] = useState(false);
  const mayWrite = useSession().may.writeDocuments.length > 0;
  const entry = live.data;
  const actions = entry?.namespace && (
    <>
      <a class="button bare" href={href(['changes'], { namespace: entry.namespace })}>
        All changes in {entry.namespace}
      </a>
      {mayWrite && (
        <Button writes onClick={() => setRollsBack(true)}>
          Roll back to before this change
        </Button>
      )}
    </>
  );
  return (
    <>
      <Head title={`Change ${id}`} crumbs={[['Changes', '/changes']]} actions={actions} />
      <ReadFailure what="this change" of={live} />
      {!entry && !live.error && <Loading what="the change" />}
      {entry && (
        <Undoable>
          <div class="card flush">
            <ol class="timeline">
              <Entry of={entry} startsOpen />
            </ol>
          </div>
        </Undoable>
      )}
      {entry && rollsBack && (
        <RollbackDialog initial={{ name: entry.namespace, toMs: entry.beforeMs }} onClose={() => setRollsBack(false)} />
      )}
    </>
  );
}

/** A rollback compares the times of versions, and a version gets its time slightly before its entry does. */
async function startOf({ kind, action, namespace, atMs, documents: [first] }: ChangeEntry): Promise<number> {
  if (!first || (kind === 'release' && action !== 'started')) return atMs;
  const { kept } = await readHistory({ namespace, key: first.key });
  return kept.find(({ version }) => version === first.version)?.publishedAtMs ?? atMs;
}
