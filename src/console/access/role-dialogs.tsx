import { useState } from 'preact/hooks';
import type { Role } from '../../wire/http/access.js';
import { api } from '../data/api.js';
import { useWrite } from '../data/use-write.js';
import { count, list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Dialog } from '../ui/dialog.js';
import { WriteFailure } from '../ui/notice.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { LeaveButton, lockReason, WriteButton, WriteFields } from '../ui/write-form.js';
import { GrantFields, GrantList } from './grant-fields.js';
import { grantsProblem, grantText, newGrant } from './grants.js';

/** The roles that apply without being assigned, and to whom. */
export const builtInRoles: ReadonlyMap<string, string> = new Map([
  ['anonymous', 'everyone, even without a login'],
  ['dns', 'all DNS queries'],
]);

export function NewRoleDialog({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState('');
  const [grants, setGrants] = useState([newGrant]);
  return (
    <WriteDialog
      title="New role"
      button="Add role"
      busy="Adding…"
      disabled={grantsProblem(grants)}
      whether="the role was added"
      send={(requestId) => api('POST /roles', { role: name.trim(), grants: grants.map(grantText), requestId })}
      onClose={onClose}
    >
      <TextField label="Name" required value={name} onChange={setName} />
      <GrantList grants={grants} none="The role allows nothing until you add grants." onChange={setGrants} />
    </WriteDialog>
  );
}

interface Props extends Role {
  readonly users: readonly string[];
  readonly exists: boolean;
  /** The reason why the role must keep the `admin` grant, if any. */
  readonly needed: string | undefined;
  readonly onClose: () => void;
}

/** Each button makes exactly one write, so no change can be partly applied. */
export function RoleDialog(props: Props) {
  const { name: role, grants, users, exists, needed, onClose } = props;
  const [grant, setGrant] = useState(newGrant);
  const [deleting, setDeleting] = useState(false);
  const write = useWrite();
  if (deleting) return <DeleteRole {...props} />;
  const add = () =>
    write.run(async (requestId) => {
      await api('POST /roles/{role}/grants', { role, grants: [grantText(grant)], requestId });
      setGrant({ permission: grant.permission, names: '' });
    });
  const revoke = (text: string) => {
    // The focused button is about to disappear.
    document.querySelector<HTMLElement>('dialog select')?.focus();
    write.run((requestId) => api('DELETE /roles/{role}/grants', { role, grants: [text], requestId }));
  };
  const actions = (
    <>
      <Button
        kind="harm"
        writes
        disabled={lockReason(write) ?? (exists ? needed : 'The role has no grants yet')}
        onClick={() => setDeleting(true)}
      >
        Delete
      </Button>
      <LeaveButton of={write} onClick={onClose}>
        Close
      </LeaveButton>
      <WriteButton of={write} submit disabled={grantsProblem([grant])} busy="Saving…">
        Add grant
      </WriteButton>
    </>
  );
  return (
    <Dialog title={`Role ${role}`} onClose={onClose} onSubmit={add} busy={write.busy} actions={actions}>
      <p class="breaks">
        Changes apply immediately to {builtInRoles.get(role) ?? (list(users) || 'its users; it has none yet')}.
      </p>
      <WriteFields of={write}>
        <GrantFields grant={grant} onChange={setGrant} />
        <fieldset class="roles field">
          <legend class="label">{count(grants.length, 'grant')}</legend>
          {grants.map((text) => (
            <div key={text}>
              <span class="mono breaks">{text}</span>
              <Button writes disabled={text === 'admin' && needed} onClick={() => revoke(text)}>
                Revoke <span class="hidden">{text}</span>
              </Button>
            </div>
          ))}
        </fieldset>
      </WriteFields>
      <WriteFailure whether="the role was changed" of={write} />
    </Dialog>
  );
}

function DeleteRole({ name: role, users, onClose }: Props) {
  const holders = builtInRoles.get(role) ?? list(users);
  return (
    <WriteDialog
      title={`Delete the role ${role}?`}
      button="Delete role"
      busy="Deleting…"
      harms
      whether="the role was deleted"
      send={(requestId) => api('DELETE /roles/{role}', { role, requestId })}
      onClose={onClose}
    >
      <p class="breaks">
        {holders ? `Its grants are revoked immediately from ${holders}.` : 'No user has this role.'} This cannot be
        undone.
      </p>
    </WriteDialog>
  );
}
