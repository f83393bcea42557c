import { useState } from 'preact/hooks';
import { omissions } from '../../base/change-kinds.js';
import { limits } from '../../base/limits.js';
import { parseDuration } from '../../base/text/duration.js';
import { api } from '../data/api.js';
import { useFreezes } from '../data/conditions.js';
import { now } from '../data/live.js';
import { useSession } from '../data/session.js';
import { useDebounced } from '../data/use-debounced.js';
import { useAuthor } from '../documents/permissions.js';
import { quoted } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Notice } from '../ui/notice.js';
import { TextField } from '../ui/text-field.js';
import { Time } from '../ui/time.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { useNamespaces } from './use-namespaces.js';

/** @param props.namespace The namespace to suggest; may be empty. */
export function FreezeButton({ namespace }: { namespace: string }) {
  const [isOpen, setOpen] = useState(false);
  if (!useSession().may.admin) return null;
  return (
    <>
      <Button writes onClick={() => setOpen(true)}>
        Freeze
      </Button>
      {isOpen && <FreezeDialog suggested={namespace} onClose={() => setOpen(false)} />}
    </>
  );
}

export function FreezeDialog({ suggested, onClose }: { suggested: string; onClose: () => void }) {
  const [namespace, setNamespace] = useState(suggested);
  const [reason, setReason] = useState('');
  const [duration, setDuration] = useState('1h');
  const problem = parseDuration(duration.trim()) ? undefined : 'Enter a duration such as 30m, 2h or 3d';
  const freeze = {
    namespace: namespace.trim(),
    reason: reason.trim(),
    until: `+${duration.trim()}`,
    author: useAuthor(),
  };
  const known = useNamespaces();
  const typed = useDebounced(freeze.namespace);
  const endMs = now.value + (parseDuration(duration.trim()) ?? Number.POSITIVE_INFINITY);
  const longer = useFreezes().find((each) => each.namespace === freeze.namespace && each.untilMs > endMs);
  return (
    <WriteDialog
      title="Freeze a namespace"
      button={longer ? 'Shorten freeze' : 'Freeze'}
      busy="Freezing…"
      disabled={(!freeze.namespace && 'Enter a namespace') || (!freeze.reason && 'Enter a reason') || problem}
      whether="the namespace was frozen"
      send={(requestId) => api('PUT /freezes/{namespace}', { ...freeze, requestId })}
      onClose={onClose}
    >
      <p>
        A freeze stops changes to documents and service settings, releases and scheduled changes. Rollbacks,
        registrations, drains and overrides still work. It does not cover {omissions.rawKeys}.
      </p>
      <TextField label="Namespace" value={namespace} onChange={setNamespace} />
      {typed && known && !known.includes(typed) && (
        <Notice tone="warn">This namespace has no documents or services. Check its spelling.</Notice>
      )}
      <TextField
        label="Reason"
        hint="Shown to everyone whose change is rejected."
        maxLength={limits.commentLength}
        value={reason}
        onChange={setReason}
      />
      <TextField
        label="Duration"
        hint="The freeze then ends by itself."
        problem={problem}
        value={duration}
        onChange={setDuration}
      />
      {longer && (
        <Notice tone="warn">
          This shortens the current freeze, which lasts until <Time at={longer.untilMs} as="clock" />
          {longer.author && `, by ${longer.author}`}
          {quoted(longer.reason)}.
        </Notice>
      )}
    </WriteDialog>
  );
}
