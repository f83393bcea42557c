import { useState } from 'preact/hooks';
import type { ServiceName, Settings } from '../../wire/http/services.js';
import { api } from '../data/api.js';
import { changesService, nameOf } from '../data/services.js';
import { covers, useSession } from '../data/session.js';
import { useLive } from '../data/use-live.js';
import { useWrite } from '../data/use-write.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure, WriteFailure } from '../ui/notice.js';
import { ChecksField, PolicyField, SelfPreservationField } from './settings-fields.js';

const parts = ['policy', 'checks', 'guard'] as const;
const partNames = { policy: 'policy', checks: 'health checks', guard: 'self-preservation settings' };

export function SettingsTab({ name }: { name: ServiceName }) {
  const live = useLive(
    () => api('GET /services/{namespace}/{service}/settings', { ...name, stale: true }),
    [nameOf(name)],
    (event) => changesService(event, name),
  );
  if (live.data) return <Form name={name} published={live.data} />;
  return live.error ? <ReadFailure what="the settings" of={live} /> : <Loading what="the settings" />;
}

function Form({ name, published }: { name: ServiceName; published: Settings }) {
  const manages = covers(useSession().may.manageServices, name.namespace, name.service);
  // The edited settings only, plus the version that they are based on.
  const [draft, setDraft] = useState<Partial<Settings>>();
  const write = useWrite();
  const { version, ...shown } = { ...published, ...draft };
  const edit = (change: Partial<Settings>) => setDraft({ ...draft, ...change, version });
  const changed = list(
    parts
      .filter((part) => JSON.stringify(shown[part]) !== JSON.stringify(published[part]))
      .map((part) => partNames[part]),
  );
  const overtaken = version !== published.version && changed !== '' && !write.busy;
  const undo = () => {
    setDraft(undefined);
    write.clear();
  };
  const publish = (event: Event) => {
    event.preventDefault();
    write.run((requestId) =>
      api('PUT /services/{namespace}/{service}/settings', { ...name, ...shown, ifVersion: version, requestId }).then(
        undo,
      ),
    );
  };
  return (
    <form class="settings" onSubmit={publish}>
      {overtaken && (
        <Notice
          tone="warn"
          title={`Someone published version ${published.version} while you were editing`}
          actions={
            <Button onClick={() => setDraft({ ...draft, version: published.version })}>Keep my {changed}</Button>
          }
        >
          Your edits are preserved and would overwrite their {changed}. Choose “Undo changes” to see their version.
        </Notice>
      )}
      <WriteFailure of={write} whether={`version ${version + 1} was published`} />
      <fieldset disabled={!manages}>
        <PolicyField value={shown.policy} onChange={(policy) => edit({ policy })} />
        <ChecksField value={shown.checks} onChange={(checks) => edit({ checks })} />
        <SelfPreservationField value={shown.guard} onChange={(guard) => edit({ guard })} />
      </fieldset>
      <div class="actions field">
        {manages && (
          <Button
            kind="main"
            submit
            writes
            busy={write.busy && 'Publishing…'}
            disabled={overtaken ? 'A newer version exists' : !changed && 'No changes'}
          >
            Publish version {published.version + 1}
          </Button>
        )}
        {changed && (
          <Button kind="bare" onClick={undo}>
            Undo changes
          </Button>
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
