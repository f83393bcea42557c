import { useState } from 'preact/hooks';
import { api } from '../data/api.js';
import { now } from '../data/live.js';
import { useDebounced } from '../data/use-debounced.js';
import { useLive } from '../data/use-live.js';
import { parseName } from '../documents/names.js';
import { timeZone } from '../documents/plan.js';
import { localTime } from '../text/times.js';
import { TextField } from '../ui/text-field.js';
import { PlanDialog, useUndoOverride, WholeChange } from './plan-dialog.js';

const pauseMs = 400;
/** The console shows whole seconds, and a version's time must select that version. */
const endOfSecondMs = 999;
const defaultAgeMs = 15 * 60_000;

export interface RollbackTarget {
  /** A namespace, a prefix that ends in `*`, or a document. */
  readonly name: string;
  readonly toMs?: number;
}

/** Rolls back a namespace, a prefix or a document to a time. */
export function RollbackDialog({ initial, onClose }: { initial: RollbackTarget; onClose: () => void }) {
  const [typed, setTyped] = useState(initial.name);
  const [toMs, setToMs] = useState(initial.toMs ?? now.value - defaultAgeMs);
  const name = useDebounced(typed.trim(), pauseMs);
  const target = targetOf(name);
  const problem =
    (typed.trim() === '' && 'Enter the documents to roll back') || (Number.isNaN(toMs) && 'Enter a date and time');
  const [whole, setWhole] = useState(false);
  const override = useUndoOverride();
  const request = () => ({ ...target, whole, override: override.reason, to: new Date(toMs).toISOString() });
  const preview = useLive(
    async () => (name && !problem ? api('POST /undo/{namespace}', { ...request(), dryRun: true }) : null),
    [name, toMs, problem, whole, !override.reason],
  );
  return (
    <PlanDialog
      title="Roll back to a time"
      button="Roll back"
      preview={preview}
      override={override}
      problem={problem || (name !== typed.trim() && 'There is no preview yet')}
      apply={(confirmation, { force, partial }) =>
        api('POST /undo/{namespace}', { ...request(), force, partial, ...confirmation })
      }
      onClose={onClose}
    >
      <p>
        Each document gets the content that it had then, as a new version. Documents that were created later are
        deleted. Service settings and instances do not change, unless you choose to undo a whole change.
      </p>
      <TextField
        label="Documents"
        hint="A namespace (prod), a prefix (prod/web/*) or one document."
        value={typed}
        onChange={setTyped}
      />
      <TextField
        label="Time"
        isTime
        step={1}
        hint={`In ${timeZone()}. A time that you enter includes the changes of that second.`}
        value={localTime(toMs)}
        onChange={(value) => setToMs(Date.parse(value) + endOfSecondMs)}
      />
      <WholeChange of={preview.data} checked={whole} onChange={setWhole} />
    </PlanDialog>
  );
}

function targetOf(name: string): { namespace: string; key?: string; prefix?: string } {
  const { namespace, key } = parseName(name);
  if (key === '' || key === '*') return { namespace };
  return /[*/]$/.test(key) ? { namespace, prefix: key.replace(/\*$/, '') } : { namespace, key };
}
