import { useState } from 'preact/hooks';
import type { Webhook } from '../../wire/http/webhooks.js';
import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import { useWrite } from '../data/use-write.js';
import { setQuery } from '../frame/router.js';
import { count } from '../text/words.js';
import { Checkbox } from '../ui/checkbox.js';
import { Dialog } from '../ui/dialog.js';
import { Fact } from '../ui/layout.js';
import { Notice, ReadFailure, WriteFailure } from '../ui/notice.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { LeaveButton, WriteButton } from '../ui/write-form.js';

interface Props {
  readonly name: string;
  readonly onClose: () => void;
}

export function CredentialsDialog({ name, onClose }: Props) {
  const revealed = useLive(
    () => api('GET /webhooks/{name}', { name, reveal: true }),
    [name],
    () => false,
  );
  const [rotated, setRotated] = useState<string>();
  const write = useWrite();
  const rotate = () =>
    write.run(async (requestId) => {
      setRotated((await api('PUT /webhooks/{name}', { name, rotateSecret: true, requestId })).secret);
    });
  const actions = (
    <>
      <WriteButton
        of={write}
        kind="harm"
        busy="Rotating…"
        disabled={rotated && 'Another rotation would end the previous secret at once'}
        onClick={rotate}
      >
        Rotate secret
      </WriteButton>
      <LeaveButton of={write} autofocus onClick={onClose}>
        Close
      </LeaveButton>
    </>
  );
  return (
    <Dialog title={`Credentials of ${name}`} onClose={onClose} busy={write.busy} actions={actions}>
      <p>The receiver verifies requests with the signing secret. Opening this dialog is recorded in the audit log.</p>
      <ReadFailure what="the credentials" of={revealed} />
      <dl class="facts">
        <Fact name="URL" mono>
          {revealed.data?.url ?? '…'}
        </Fact>
        <Fact name="Secret" mono>
          {rotated ?? revealed.data?.secret ?? '…'}
        </Fact>
      </dl>
      {rotated && (
        <Notice title="The secret was rotated">For 24 hours, requests are also signed with the previous one.</Notice>
      )}
      <WriteFailure whether="the secret was rotated" of={write} />
    </Dialog>
  );
}

export function SkipDialog({ name, onClose }: Props) {
  const [all, setAll] = useState(false);
  return (
    <WriteDialog
      title={`Skip events of ${name}?`}
      button={all ? 'Skip all events' : 'Skip the oldest event'}
      busy="Skipping…"
      harms
      whether="the events were skipped"
      send={(requestId) => api('POST /webhooks/{name}/skip', { name, all, requestId })}
      onClose={onClose}
    >
      <p>An event that the receiver always rejects blocks the later ones. A skipped event is never sent.</p>
      <Checkbox checked={all} onChange={setAll}>
        Skip the whole backlog
      </Checkbox>
    </WriteDialog>
  );
}

export function RemoveDialog({ webhook: { name, backlog }, onClose }: { webhook: Webhook; onClose: () => void }) {
  return (
    <WriteDialog
      title={`Remove webhook ${name}?`}
      button="Remove webhook"
      busy="Removing…"
      harms
      whether="the webhook was removed"
      send={(requestId) => api('DELETE /webhooks/{name}', { name, requestId })}
      onDone={() => setQuery({ webhook: undefined })}
      onClose={onClose}
    >
      <p>
        Its URL and signing secret are deleted{backlog > 0 && `, along with ${count(backlog, 'undelivered event')}`}.
        This cannot be undone.
      </p>
    </WriteDialog>
  );
}
