import { useState } from 'preact/hooks';
import type { Role, User } from '../../wire/http/access.js';
import { api } from '../data/api.js';
import { useWrite } from '../data/use-write.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Dialog } from '../ui/dialog.js';
import { Fact } from '../ui/layout.js';
import { WriteFailure } from '../ui/notice.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { LeaveButton, lockReason, WriteButton, WriteFields } from '../ui/write-form.js';
import { type LastAdmin, neededReason } from './accounts.js';

interface Props {
  readonly roles: readonly Role[];
  readonly onClose: () => void;
}

export function NewUserDialog({ roles, onClose }: Props) {
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  const [chosen, setChosen] = useState<string[]>([]);
  const fields = { user: name.trim(), password: password || undefined, roles: chosen };
  const turn = (role: string, on: boolean) =>
    setChosen(on ? [...chosen, role] : chosen.filter((each) => each !== role));
  return (
    <WriteDialog
      title="New user"
      button="Add user"
      busy="Adding…"
      whether="the user was added"
      send={(requestId) => api('POST /users', { ...fields, requestId })}
      onClose={onClose}
    >
      <TextField label="Name" required value={name} onChange={setName} />
      <TextField
        label="Password"
        autocomplete="new-password"
        hint="Without a password, the user needs a token or a certificate."
        value={password}
        onChange={setPassword}
      />
      <fieldset class="roles field">
        <legend class="label">Roles</legend>
        {roles.map((role) => (
          <label key={role.name}>
            <input type="checkbox" onChange={(event) => turn(role.name, event.currentTarget.checked)} />
            <RoleText of={role} />
          </label>
        ))}
      </fieldset>
    </WriteDialog>
  );
}

/**
 * Each button makes exactly one write, so no change can be partly applied.
 * @param props.last Set if this user is the last administrator.
 */
export function UserDialog({
  user: { name: user, roles: own },
  roles,
  last,
  onClose,
}: Props & { user: User; last: LastAdmin | undefined }) {
  const [password, setPassword] = useState('');
  const [deleting, setDeleting] = useState(false);
  const write = useWrite();
  if (deleting) return <DeleteUser user={user} onClose={onClose} />;
  const turn = (role: string) =>
    write.run((requestId) =>
      api(`${own.includes(role) ? 'DELETE' : 'PUT'} /users/{user}/roles/{role}`, { user, role, requestId }),
    );
  const submit = () =>
    write.run((requestId) => api('PUT /users/{user}/password', { user, password, requestId }).then(onClose));
  const actions = (
    <>
      <Button kind="harm" writes disabled={lockReason(write) ?? neededReason(last)} onClick={() => setDeleting(true)}>
        Delete
      </Button>
      <LeaveButton of={write} onClick={onClose}>
        Close
      </LeaveButton>
      <WriteButton of={write} submit disabled={!password && 'Enter a new password'} busy="Saving…">
        Set password
      </WriteButton>
    </>
  );
  return (
    <Dialog title={`User ${user}`} onClose={onClose} onSubmit={submit} busy={write.busy} actions={actions}>
      <WriteFields of={write}>
        <TextField
          label="New password"
          autocomplete="new-password"
          hint={`Changing it ends all of ${user}'s sessions.`}
          value={password}
          onChange={setPassword}
        />
        <fieldset class="roles field">
          <legend class="label">Roles: {list(own) || 'none'}</legend>
          {roles.map((role) => (
            <div key={role.name}>
              <RoleText of={role} />
              <Button writes disabled={neededReason(last, role.name)} onClick={() => turn(role.name)}>
                {own.includes(role.name) ? 'Revoke' : 'Grant'} <span class="hidden">{role.name}</span>
              </Button>
            </div>
          ))}
        </fieldset>
      </WriteFields>
      {last && (
        <p class="hint">
          {neededReason(last)}. To change that, first give the role root to another user with a password.
        </p>
      )}
      <WriteFailure whether="the user was changed" of={write} />
    </Dialog>
  );
}

/** The issuer decides about the user's credentials and roles, so it can only be deleted here. */
export function SsoUserDialog({ user: { name, issuer, sub, roles }, onClose }: { user: User; onClose: () => void }) {
  const [deleting, setDeleting] = useState(false);
  if (deleting) return <DeleteUser user={name} onClose={onClose} />;
  const actions = (
    <>
      <Button kind="harm" writes onClick={() => setDeleting(true)}>
        Delete
      </Button>
      <Button onClick={onClose}>Close</Button>
    </>
  );
  return (
    <Dialog title={`User ${name}`} onClose={onClose} actions={actions}>
      <dl class="facts">
        <Fact name="Issuer">{issuer}</Fact>
        <Fact name="Subject" mono>
          {sub}
        </Fact>
        <Fact name="Roles">{list(roles) || 'none'}</Fact>
      </dl>
      <p class="hint">
        The roles follow the issuer’s group map. Deleting the user ends its sessions, but only the issuer can prevent
        the next login.
      </p>
    </Dialog>
  );
}

function DeleteUser({ user, onClose }: { user: string; onClose: () => void }) {
  return (
    <WriteDialog
      title={`Delete ${user}?`}
      button="Delete user"
      busy="Deleting…"
      harms
      whether="the user was deleted"
      send={(requestId) => api('DELETE /users/{user}', { user, requestId })}
      onClose={onClose}
    >
      <p>
        All sessions and tokens of {user} are revoked immediately, including any that applications use. This cannot be
        undone.
      </p>
    </WriteDialog>
  );
}

function RoleText({ of }: { of: Role }) {
  return (
    <span class="breaks">
      {of.name} <span class="faint small">{list(of.grants, 3)}</span>
    </span>
  );
}
