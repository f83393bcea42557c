import { useState } from 'preact/hooks';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import { useForce } from '../services/use-force.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { Icon } from '../ui/icon.js';
import { State } from '../ui/state.js';
import { Attribution } from './brief.js';
import { changeHref } from './links.js';
import { PlanDialog, useUndoOverride } from './plan-dialog.js';

/** Provides undo buttons. Render `dialog` outside the list, so that it stays open if its entry leaves the list. */
export function useUndo() {
  const [open, setOpen] = useState<ChangeEntry>();
  return {
    buttonOf: (entry: ChangeEntry) => (
      <>
        <span role="status">
          {entry.undoneBy ? (
            <State tone="ok">
              <a href={changeHref({ id: entry.undoneBy })}>Undone by #{entry.undoneBy}</a>
            </State>
          ) : null}
        </span>
        {entry.undoable && !entry.undoneBy && (
          <Button writes onClick={() => setOpen(entry)}>
            <Icon name="back" />
            Undo<span class="hidden"> change {entry.id}</span>
          </Button>
        )}
      </>
    ),
    dialog: open && <UndoDialog of={open} onClose={() => setOpen(undefined)} />,
  };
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
      title={`Undo change ${id}?`}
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
