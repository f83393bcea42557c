import { useState } from 'preact/hooks';
import type { Subscribers } from '../../wire/http/subscribers.js';
import type { UndoPlan } from '../../wire/http/undo.js';
import { PlanDialog, useUndoOverride, WholeChange } from '../changes/plan-dialog.js';
import { ApiError, api } from '../data/api.js';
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
  const target = { namespace, key, toVersion: to.version, ifVersion: conditionOf(newest) };
  const request = { ...target, whole, override: override.reason };
  const preview = useLive(
    () =>
      api('POST /undo/{namespace}', { ...request, dryRun: true }).catch((thrown) => {
        if (ApiError.of(thrown).isUnsupported) return plainRollback(newest, to);
        throw thrown;
      }),
    [whole, !override.reason],
  );
  return (
    <PlanDialog
      title={`Roll back to version ${to.version}?`}
      button="Roll back"
      preview={preview}
      override={override}
      apply={async ({ comment = `roll back to version ${to.version}`, ...confirmation }, { force, partial }) => {
        const { ifPlan, author, requestId } = confirmation;
        if (ifPlan) await api('POST /undo/{namespace}', { ...request, ...confirmation, comment, force, partial });
        else await api('POST /rollback/{namespace}/{key...}', { ...target, comment, author, requestId });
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

/** Stands in for the plan while the cluster's feature level has no planner. It has no token. */
function plainRollback({ namespace, key, version, deleted }: Version, { version: toVersion }: Version): UndoPlan {
  const step = { kind: 'document', namespace, name: key, action: 'restore', warnings: [] } as const;
  const steps = [{ ...step, fromVersion: deleted ? 0 : version, toVersion, summary: `restore version ${toVersion}` }];
  return { revision: 0, applied: false, steps, warnings: [], revisions: 1, token: '' };
}
