import { useState } from 'preact/hooks';
import type { Issuer, JwtTest } from '../../wire/http/issuers.js';
import { api } from '../data/api.js';
import { useWrite } from '../data/use-write.js';
import { count } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { Dialog } from '../ui/dialog.js';
import { Fact } from '../ui/layout.js';
import { Notice, WriteFailure } from '../ui/notice.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { WriteFields } from '../ui/write-form.js';
import { PairsField, pairsOf } from './pairs-field.js';

interface Props {
  readonly issuer: Issuer;
  readonly onClose: () => void;
}

type TextSetting = 'name' | 'url' | 'audience' | 'clientId' | 'clientSecret';

/** Sends only the settings that were edited, so that it does not undo another administrator's change. */
export function IssuerDialog({ issuer, onClose }: Partial<Props> & Pick<Props, 'onClose'>) {
  const [edits, setEdits] = useState<Partial<Record<TextSetting, string>>>({});
  const [inCluster, setInCluster] = useState<boolean>();
  const [mapText, setMapText] = useState<string>();
  const field = (setting: TextSetting) => ({
    value: edits[setting] ?? (setting === 'clientSecret' ? undefined : issuer?.[setting]) ?? '',
    onChange: (value: string) => setEdits({ ...edits, [setting]: value.trim() }),
  });
  const { name = issuer?.name ?? '', url = '', clientSecret, ...texts } = edits;
  const pairs = pairsOf(mapText ?? '', 'last');
  const groupMap = mapText === undefined ? undefined : pairs?.map(([group, role]) => ({ group, role }));
  const settings = { ...texts, clientSecret: clientSecret || undefined, inCluster, groupMap };
  const isUnchanged = Object.values(settings).every((value) => value === undefined);
  return (
    <WriteDialog
      title={issuer ? `Edit issuer ${name}` : 'New issuer'}
      button="Save issuer"
      busy="Saving…"
      disabled={(!pairs && 'Write each group as group=role') || (issuer && isUnchanged && 'Nothing was changed')}
      whether="the issuer was saved"
      send={(requestId) =>
        issuer
          ? api('PUT /issuers/{name}', { name, ...settings, requestId })
          : api('POST /issuers', { name, url, ...settings, requestId })
      }
      onClose={onClose}
    >
      {!issuer && <TextField label="Name" required {...field('name')} />}
      {!issuer && <TextField label="URL" required hint="Exactly as in the iss claim of its JWTs." {...field('url')} />}
      <TextField
        label="Audience"
        hint="For workloads. Choose one that only this cluster uses."
        {...field('audience')}
      />
      <Checkbox checked={inCluster ?? issuer?.inCluster ?? false} onChange={setInCluster}>
        Read the keys from the members’ Kubernetes API server
      </Checkbox>
      <TextField
        label="Client ID"
        hint={`For single sign-on. Register ${location.origin}/login as a redirect URL.`}
        {...field('clientId')}
      />
      <TextField
        label="Client secret"
        autocomplete="new-password"
        hint={issuer?.hasClientSecret ? 'Leave it empty to keep the secret.' : 'Leave it empty for a public client.'}
        {...field('clientSecret')}
      />
      <PairsField
        label="Group map"
        hint="For single sign-on. One group=role per line."
        value={mapText ?? issuer?.groupMap.map(({ group, role }) => `${group}=${role}`).join('\n') ?? ''}
        onChange={setMapText}
      />
      <p class="hint">
        Set a private CA, fixed keys, scopes, the groups claim, the session lifetime and the device flow with{' '}
        <code>quorate issuer set</code>.
      </p>
    </WriteDialog>
  );
}

export function TestIssuer({ issuer: { name }, onClose }: Props) {
  const [jwt, setJwt] = useState('');
  const [result, setResult] = useState<{ issuer: Issuer; jwt?: JwtTest | undefined }>();
  const write = useWrite();
  const test = () => {
    setResult(undefined);
    write.run(async () => setResult(await api('POST /issuers/{name}/test', { name, jwt: jwt.trim() })));
  };
  const actions = (
    <>
      <Button onClick={onClose}>Close</Button>
      <Button kind="main" submit busy={write.busy && 'Testing…'}>
        Run test
      </Button>
    </>
  );
  return (
    <Dialog title={`Test issuer ${name}`} onClose={onClose} onSubmit={test} actions={actions}>
      <WriteFields of={write}>
        <TextField
          label="JWT"
          hint="Optional. Without one, only the keys are refreshed."
          value={jwt}
          onChange={setJwt}
        />
      </WriteFields>
      {result?.issuer.error && (
        <Notice tone="warn" title="The keys cannot be refreshed">
          {result.issuer.error}
        </Notice>
      )}
      {result && !result.issuer.error && <p>The issuer has {count(result.issuer.keys.length, 'key')}.</p>}
      {result?.jwt && <Decision of={result.jwt} />}
      <WriteFailure whether="the test ran" of={write} />
    </Dialog>
  );
}

function Decision({ of: { claims, error, user, rule, rules } }: { of: JwtTest }) {
  return (
    <dl class="facts">
      <Fact name="Result">{error ? `Rejected: ${error}` : `Accepted as ${user}, by the rule ${rule}`}</Fact>
      <Fact name="Claims" mono>
        {claims}
      </Fact>
      {rules.map((each) => (
        <Fact key={`${each.user}\n${each.name}`} name={`${each.user} / ${each.name}`}>
          {each.unmet ? `Needs ${each.unmet}` : 'Conditions met'}
        </Fact>
      ))}
    </dl>
  );
}

export function RemoveIssuer({ issuer: { name }, onClose }: Props) {
  return (
    <WriteDialog
      title={`Remove issuer ${name}?`}
      button="Remove issuer"
      busy="Removing…"
      harms
      whether="the issuer was removed"
      send={(requestId) => api('DELETE /issuers/{name}', { name, requestId })}
      onClose={onClose}
    >
      <p>Its rules and users are deleted, and everyone who authenticated through it loses access immediately.</p>
    </WriteDialog>
  );
}
