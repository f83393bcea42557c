import { useState } from 'preact/hooks';
import type { AllFields } from '../../base/all-fields.js';
import type { Instance, Routing, ServiceName, Settings } from '../../wire/http/services.js';
import { useOverride } from '../changes/use-override.js';
import { api } from '../data/api.js';
import { useFreezes } from '../data/conditions.js';
import { changesService, nameOf } from '../data/services.js';
import { covers, useSession } from '../data/session.js';
import { useLive } from '../data/use-live.js';
import { useWrite } from '../data/use-write.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure, WriteFailure } from '../ui/notice.js';
import { LeaveButton, WriteButton, WriteFields } from '../ui/write-form.js';
import { HashHeaderField, RetryField, SplitField } from './routing-fields.js';
import { ChecksField, DrainTimeField, MinUsableField, PolicyField, SelfPreservationField } from './settings-fields.js';
import { useForce } from './use-force.js';

/** The settings with routing flattened, so that edits of its parts are tracked separately. */
type Parts = Omit<Settings, 'routing'> & Routing;

interface Props {
  readonly name: ServiceName;
  readonly instances: readonly Instance[] | undefined;
}

const parts = ['policy', 'hashHeader', 'split', 'retry', 'checks', 'minDrainMs', 'minUsable', 'guard'] as const;
const partNames = {
  policy: 'policy',
  hashHeader: 'hash header',
  split: 'traffic split',
  retry: 'retry policy',
  checks: 'health checks',
  minDrainMs: 'minimum drain time',
  minUsable: 'minimum of usable instances',
  guard: 'self-preservation settings',
};

export function SettingsTab({ name, instances }: Props) {
  const live = useLive(
    () => api('GET /services/{namespace}/{service}/settings', { ...name, stale: true }),
    [nameOf(name)],
    (event) => changesService(event, name),
  );
  if (live.data) {
    const { routing, ...others } = live.data;
    return (
      <Form name={name} instances={instances} published={{ minDrainMs: 0, minUsable: 0, ...others, ...routing }} />
    );
  }
  return live.error ? <ReadFailure what="the settings" of={live} /> : <Loading what="the settings" />;
}

function Form({ name, instances, published }: Props & { published: Parts }) {
  const manages = covers(useSession().may.manageServices, name.namespace, name.service);
  // The edited settings only, plus the version that they are based on.
  const [draft, setDraft] = useState<Partial<Parts>>();
  const write = useWrite();
  const { force, box, reset, onRejected } = useForce('CHECK_TRIAL_FAILED', 'Force: publish without trying the checks');
  const override = useOverride('Publishes the settings despite the freeze. It is audited.');
  const isFrozen = useFreezes().some((each) => each.namespace === name.namespace);
  const { version, ...shown } = { ...published, ...draft };
  const edit = (change: Partial<Parts>) => {
    setDraft({ ...draft, ...change, version });
    // Edited checks need a trial of their own.
    if (change.checks) reset();
  };
  const changed = list(
    parts
      .filter((part) => JSON.stringify(shown[part]) !== JSON.stringify(published[part]))
      .map((part) => partNames[part]),
  );
  const overtaken = version !== published.version && changed !== '' && !write.locked;
  const undo = () => {
    setDraft(undefined);
    write.clear();
    override.reset();
    reset();
  };
  const publish = (event: Event) => {
    event.preventDefault();
    const { hashHeader, split, retry, ...others } = shown;
    const settings = { ...others, routing: { hashHeader, split, retry } satisfies AllFields<Routing> };
    write.run((requestId) =>
      api('PUT /services/{namespace}/{service}/settings', {
        ...name,
        ...settings,
        ifVersion: version,
        force,
        override: override.reason,
        requestId,
      }).then(undo, onRejected),
    );
  };
  return (
    <form class="settings" onSubmit={publish}>
      {overtaken && (
        <Notice
          reveal={write.error !== undefined}
          tone="warn"
          title={`Someone published version ${published.version} while you were editing`}
          actions={
            <Button onClick={() => setDraft({ ...draft, version: published.version })}>Keep my {changed}</Button>
          }
        >
          Your edits are preserved and would overwrite their {changed}. Choose “Undo changes” to see their version.
        </Notice>
      )}
      <WriteFields of={write}>
        <fieldset disabled={!manages}>
          <PolicyField value={shown.policy} onChange={(policy) => edit({ policy })} />
          {(shown.policy === 'consistent_hash' || published.hashHeader !== '' || shown.hashHeader !== '') && (
            <HashHeaderField value={shown.hashHeader} onChange={(hashHeader) => edit({ hashHeader })} />
          )}
          <SplitField value={shown.split} instances={instances} onChange={(split) => edit({ split })} />
          <RetryField value={shown.retry} onChange={(retry) => edit({ retry })} />
          <ChecksField value={shown.checks} onChange={(checks) => edit({ checks })} />
          <DrainTimeField value={shown.minDrainMs ?? 0} onChange={(minDrainMs) => edit({ minDrainMs })} />
          <MinUsableField
            value={shown.minUsable ?? 0}
            instances={instances}
            onChange={(minUsable) => edit({ minUsable })}
          />
          <SelfPreservationField
            value={shown.guard}
            instances={instances}
            onChange={(selfPreservation) => edit({ guard: selfPreservation })}
          />
        </fieldset>
        {override.field(manages && isFrozen)}
        {box}
      </WriteFields>
      <WriteFailure of={write} whether="the settings were published" />
      <div class="actions field">
        {manages && (
          <WriteButton
            of={write}
            submit
            busy="Publishing…"
            disabled={overtaken ? 'A newer version exists' : !changed && 'No changes'}
          >
            Publish settings
          </WriteButton>
        )}
        {changed && (
          <LeaveButton of={write} kind="bare" onClick={undo}>
            Undo changes
          </LeaveButton>
        )}
        <span class="quiet small" role="status">
          {changed
            ? `Changes the ${changed} of ${nameOf(name)}.`
            : published.version === 0
              ? 'These are the defaults.'
              : `This is version ${published.version}.`}
        </span>
      </div>
    </form>
  );
}
