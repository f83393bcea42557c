import { useId, useState } from 'preact/hooks';
import { visibleName } from '../../base/text/visible-name.js';
import type { Token } from '../../wire/http/access.js';
import { api } from '../data/api.js';
import { useSession } from '../data/session.js';
import { useLive } from '../data/use-live.js';
import { count } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { Command } from '../ui/command.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { readUsers } from './accounts.js';
import { GrantList } from './grant-fields.js';
import { type GrantDraft, grantsProblem, grantText } from './grants.js';

const dayMs = 86_400_000;
const lifetimesInDays = [1, 7, 30, 90, 365, 3_650];

export function NewTokenDialog({ onClose }: { onClose: () => void }) {
  const session = useSession();
  // The browser generates the secret, so that a retry after a lost response still shows the right one.
  const [secret] = useState(newSecret);
  const [name, setName] = useState('');
  const [user, setUser] = useState(session.issuer ? '' : (session.user ?? ''));
  const [days, setDays] = useState(90);
  const [grants, setGrants] = useState<GrantDraft[]>([]);
  const [secrets, setSecrets] = useState(false);
  const [isCreated, setCreated] = useState(false);
  const id = useId();
  if (isCreated) return <Secret name={name.trim()} secret={secret} onClose={onClose} />;
  const fields = { user, name: name.trim(), ttlMs: days * dayMs, grants: grants.map(grantText), secrets, secret };
  return (
    <WriteDialog
      title="New token"
      button="Create token"
      busy="Creating…"
      disabled={grantsProblem(grants)}
      whether="the token was created"
      send={(requestId) => api('POST /tokens', { ...fields, requestId })}
      onDone={() => setCreated(true)}
      onClose={onClose}
    >
      <TextField
        label="Name"
        required
        hint="For example, the program that will use it."
        value={name}
        onChange={setName}
      />
      {session.may.admin && <UserField user={user} onChange={setUser} />}
      <div class="field">
        <label for={id}>Expires after</label>
        <select id={id} value={days} onChange={(event) => setDays(Number(event.currentTarget.value))}>
          {lifetimesInDays.map((each) => (
            <option key={each} value={each}>
              {each < 365 ? count(each, 'day') : count(each / 365, 'year')}
            </option>
          ))}
        </select>
      </div>
      <GrantList
        grants={grants}
        none="Without grants, the token gets its user's access to documents, services, keys, sessions and metrics. It never has more permissions than its user."
        onChange={setGrants}
      />
      <Checkbox checked={secrets} onChange={setSecrets}>
        Read the secrets that its user may read
      </Checkbox>
    </WriteDialog>
  );
}

export function UserField({ user, onChange }: { user: string; onChange: (user: string) => void }) {
  const id = useId();
  const names = useLive(readUsers, []).data?.flatMap(({ name, issuer }) => (issuer ? [] : name)) ?? [];
  return (
    <div class="field">
      <label for={id}>User</label>
      <select id={id} required value={user} onChange={(event) => onChange(event.currentTarget.value)}>
        {(names.includes(user) ? names : [user, ...names]).map((name) => (
          <option key={name} value={name}>
            {name}
          </option>
        ))}
      </select>
    </div>
  );
}

function Secret({ name, secret, onClose }: { name: string; secret: string; onClose: () => void }) {
  const done = (
    <Button kind="main" onClick={onClose}>
      Done
    </Button>
  );
  return (
    <Dialog title={`Token ${name} was created`} onClose={onClose} actions={done}>
      <p>Copy the secret now. The cluster stores only its hash, so it cannot be shown again.</p>
      <Command words={[secret]} what="secret" />
      <p class="hint">
        Pass it in <code>QUORATE_TOKEN</code>, with <code>--token-file</code>, or as a bearer token.
      </p>
    </Dialog>
  );
}

export function RevokeToken({ token: { user, name }, onClose }: { token: Token; onClose: () => void }) {
  return (
    <WriteDialog
      title={`Revoke the token ${visibleName(name)} of ${visibleName(user)}?`}
      button="Revoke token"
      busy="Revoking…"
      harms
      whether="the token was revoked"
      send={(requestId) => api('DELETE /tokens/{user}/{name}', { user, name, requestId })}
      onClose={onClose}
    >
      <p>Programs that use it lose access immediately, including their open watches. This cannot be undone.</p>
    </WriteDialog>
  );
}

/** Has the format of `newTokenSecret`, which needs Node.js. */
function newSecret(): string {
  const base64 = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))));
  return `qt_${base64.replaceAll('+', '-').replaceAll('/', '_').replace('=', '')}`;
}
