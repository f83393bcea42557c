import { useState } from 'preact/hooks';
import { limits } from '../../base/limits.js';
import { webhookFormats } from '../../base/webhooks.js';
import type { Webhook, WebhookTest } from '../../wire/http/webhooks.js';
import { api } from '../data/api.js';
import { useWrite } from '../data/use-write.js';
import { count, number, sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Fact, Section } from '../ui/layout.js';
import { Notice, WriteFailure } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { CredentialsDialog, RemoveDialog, SkipDialog } from './dialogs.js';
import { SettingsDialog } from './settings-dialog.js';
import { filterText, formatTitles } from './webhook-state.js';

export function WebhookDetails({ webhook }: { webhook: Webhook }) {
  const { name, paused, state, error, backlog } = webhook;
  const [dialog, setDialog] = useState<'edit' | 'credentials' | 'skip' | 'remove'>();
  const [tested, setTested] = useState<WebhookTest>();
  const test = useWrite();
  const write = useWrite();
  const close = () => setDialog(undefined);
  const sendTest = () => {
    setTested(undefined);
    test.run(() => api('POST /webhooks/{name}/test', { name }, limits.webhookTimeoutMs).then(setTested));
  };
  const setPaused = (paused: boolean) =>
    write.run((requestId) => api('PUT /webhooks/{name}', { name, paused, requestId }));
  const format = webhookFormats.find((each) => each === webhook.format);
  return (
    <Section title={`Webhook ${name}`} class="webhook">
      {error && (
        <Notice tone="warn" title={sentence(error)}>
          {count(webhook.failedAttempts, 'attempt has', 'attempts have')} failed since{' '}
          <Time at={webhook.failingSinceMs} as="clock" />.{' '}
          {paused ? 'The webhook was paused.' : 'Later events wait for this one.'}
        </Notice>
      )}
      {state === 'dropping' && (
        <Notice tone="warn" title="The backlog was full, so its oldest events were dropped">
          Make the receiver faster, or narrow the filter.
        </Notice>
      )}
      <dl class="facts">
        <Fact name="Receiver">{webhook.origin}</Fact>
        <Fact name="Format">
          {format ? formatTitles[format] : webhook.format}
          {webhook.hasBotSecret && ', signed with a bot secret'}
        </Fact>
        <Fact name="Events">{filterText(webhook)}</Fact>
        <Fact name="Backlog">
          {backlog === 0 ? (
            'Empty'
          ) : (
            <>
              {count(backlog, 'event')}, starting with <code>{webhook.oldestType}</code> from{' '}
              <Time at={webhook.oldestAtMs} />
            </>
          )}
        </Fact>
        <Fact name="Last delivery">{webhook.deliveredAtMs > 0 ? <Time at={webhook.deliveredAtMs} /> : 'Never'}</Fact>
      </dl>
      <div class="actions">
        <Button writes busy={test.busy && 'Sending…'} onClick={sendTest}>
          Send test
        </Button>
        <Button writes onClick={() => setDialog('edit')}>
          Edit
        </Button>
        <Button onClick={() => setDialog('credentials')}>Show URL and secret</Button>
        <Button writes onClick={() => setPaused(!paused)}>
          {paused ? 'Resume' : 'Pause'}
        </Button>
        <Button
          writes
          disabled={paused ? 'The webhook is paused' : !error && 'No delivery is failing'}
          onClick={() => setPaused(false)}
        >
          Retry now
        </Button>
        <Button writes disabled={backlog === 0 && 'The backlog is empty'} onClick={() => setDialog('skip')}>
          Skip events
        </Button>
        <Button kind="harm" writes onClick={() => setDialog('remove')}>
          Remove
        </Button>
      </div>
      {tested && (
        <Notice
          reveal
          tone={tested.error ? 'bad' : 'calm'}
          title={tested.error ? 'The test failed' : 'The test succeeded'}
        >
          {sentence(tested.error || `the receiver returned HTTP ${tested.status} in ${number(tested.durationMs)} ms`)}
        </Notice>
      )}
      {test.error && (
        <Notice reveal tone="bad" title="The test has no result" reason={test.error.reason}>
          {sentence(test.error.message)}
        </Notice>
      )}
      <WriteFailure whether="the webhook was changed" of={write} />
      {dialog === 'edit' && <SettingsDialog webhook={webhook} onClose={close} />}
      {dialog === 'credentials' && <CredentialsDialog name={name} onClose={close} />}
      {dialog === 'skip' && <SkipDialog name={name} onClose={close} />}
      {dialog === 'remove' && <RemoveDialog webhook={webhook} onClose={close} />}
    </Section>
  );
}
