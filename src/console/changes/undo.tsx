import { type ComponentChildren, createContext } from 'preact';
import { useContext, useState } from 'preact/hooks';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import { useForce } from '../services/use-force.js';
import { count } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { Icon } from '../ui/icon.js';
import { Attribution } from './attribution.js';
import { changeHref } from './links.js';
import { PlanDialog, useUndoOverride } from './plan-dialog.js';

const OpenUndo = createContext<((entry: ChangeEntry) => void) | undefined>(undefined);

/** Owns the dialog of the undo buttons inside it, so that the dialog stays open if its entry leaves the page. */
export function Undoable({ children }: { children: ComponentChildren }) {
  const [open, setOpen] = useState<ChangeEntry>();
  return (
    <OpenUndo.Provider value={setOpen}>
      {children}
      {open && <UndoDialog of={open} onClose={() => setOpen(undefined)} />}
    </OpenUndo.Provider>
  );
}

export function UndoButton({ of }: { of: ChangeEntry }) {
  const open = useContext(OpenUndo);
  return (
    <span class="change-undo">
      <span role="status">
        {of.undoneBy ? (
          <a href={changeHref({ id: of.undoneBy })}>
            Undone<span class="hidden"> by #{of.undoneBy}</span>
          </a>
        ) : null}
      </span>
      {open && of.undoable && !of.undoneBy && (
        <Button writes onClick={() => open(of)}>
          <Icon name="back" />
          Undo<span class="hidden"> change {of.id}</span>
        </Button>
      )}
    </span>
  );
}

function UndoDialog({ of, onClose }: { of: ChangeEntry; onClose: () => void }) {
  const id = String(of.id);
  const { groupSize = 1 } = of;
  const [whole, setWhole] = useState(groupSize > 1);
  const trial = useForce('CHECK_TRIAL_FAILED', 'Force: restore the checks although they fail');
  const minimum = useForce('BELOW_MIN_USABLE', "Force: go below the service's minimum");
  const override = useUndoOverride();
  const request = { id, whole: whole || undefined, override: override.reason };
  const preview = useLive(
    () => api('POST /change-log/{id}/undo', { ...request, dryRun: true }),
    [id, whole, !override.reason],
  );
  return (
    <PlanDialog
      title={`Undo change ${id}${whole ? `, and ${count(groupSize - 1, 'more entry', 'more entries')}` : ''}?`}
      button="Undo change"
      preview={preview}
      override={override}
      apply={(confirmation, { force, partial }) =>
        api('POST /change-log/{id}/undo', {
          ...request,
          force: force || trial.force || minimum.force,
          partial,
          ...confirmation,
        })
          .catch(trial.onRejected)
          .catch(minimum.onRejected)
      }
      options={trial.box || minimum.box}
      onClose={onClose}
    >
      <div class="breaks field">
        <p>{of.summary}</p>
        <Attribution of={of} />
      </div>
      {groupSize > 1 && (
        <Checkbox checked={whole} onChange={setWhole}>
          Undo the whole change, which has {groupSize} entries
        </Checkbox>
      )}
    </PlanDialog>
  );
}
