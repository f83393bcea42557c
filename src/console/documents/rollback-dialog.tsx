import { useState } from 'preact/hooks';
import type { Subscribers } from '../../wire/http/subscribers.js';
import { PlanDialog, useUndoOverride, WholeChange } from '../changes/plan-dialog.js';
import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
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
      title={`Roll back to version ${to.version}?`}
      button="Roll back"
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
