import { useState } from 'preact/hooks';
import type { Subscribers } from '../../wire/http/subscribers.js';
import type { UndoPlan, UndoStep } from '../../wire/http/undo.js';
import { isTaken, PlanDialog, useUndoOverride, WholeChange } from '../changes/plan-dialog.js';
import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import { count, list } from '../text/words.js';
import { navigateIfStillOn } from './dialogs.js';
import { documentHref } from './names.js';
import { audience } from './subscribers.js';
import { conditionOf, type Version } from './versions.js';

interface Props {
  /** The version that the user saw. The rollback succeeds only if it is still current. */
  readonly newest: Version;
  readonly to: Version;
  readonly subscribers: Subscribers | undefined;
  readonly onClose: () => void;
}

/** Rolls a document back to a version, by default together with everything that was changed with it. */
export function VersionRollbackDialog({ newest, to, subscribers, onClose }: Props) {
  const [whole, setWhole] = useState(true);
  const override = useUndoOverride();
  const { namespace, key } = newest;
  const ifVersion = conditionOf(newest);
  const request = { namespace, key, toVersion: to.version, ifVersion, whole, override: override.reason };
  const preview = useLive(() => api('POST /undo/{namespace}', { ...request, dryRun: true }), [whole, !override.reason]);
  return (
    <PlanDialog
      {...wordingOf(preview.data, to)}
      preview={preview}
      override={override}
      apply={async ({ comment = `roll back to version ${to.version}`, ...confirmation }, { force, partial }) => {
        await api('POST /undo/{namespace}', { ...request, ...confirmation, comment, force, partial });
        navigateIfStillOn(newest, documentHref(newest, { view: 'history' }));
      }}
      onClose={onClose}
    >
      <p>
        The earlier content is published as a new version, and version {newest.version} stays in the history.{' '}
        {audience(subscribers, 'it')}
      </p>
      <WholeChange of={preview.data} checked={whole} onChange={setWhole} />
    </PlanDialog>
  );
}

/** The title and the button name what the rollback does beyond this document and its dependents. */
function wordingOf(plan: UndoPlan | undefined, { namespace, key, version }: Version) {
  const isOwn = (step: UndoStep) =>
    (step.kind === 'document' || step.kind === 'release') && step.namespace === namespace && step.name === key;
  const others = plan?.steps.filter((step) => isTaken(step) && step.action !== 'merge' && !isOwn(step)) ?? [];
  const rollBack = `Roll back to version ${version}`;
  if (others.length === 0) return { title: `${rollBack}?`, button: 'Roll back' };
  const deleted = others.filter(({ kind, action }) => kind === 'document' && action === 'delete');
  const undone = others.length - deleted.length;
  const harms = deleted.length > 0;
  const effects = [
    undone > 0 && `undo ${count(undone, 'other change')}`,
    harms &&
      `delete ${list(
        deleted.map((step) => `${step.namespace}/${step.name}`),
        2,
      )}`,
  ];
  return {
    title: `${rollBack}, and ${effects.filter(Boolean).join(' and ')}?`,
    button: `Undo whole change${harms ? ` and delete ${count(deleted.length, 'document')}` : ''}`,
    harms,
  };
}
