import { useState } from 'preact/hooks';
import { ApiError, api } from '../data/api.js';
import { sessionChanged, useSession } from '../data/session.js';
import { Button } from '../ui/button.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';

export function PasswordDialog({ onDone, onClose }: { onDone: () => void; onClose: () => void }) {
  const { user = '' } = useSession();
  const [password, setPassword] = useState('');
  const [repeated, setRepeated] = useState('');
  const mismatch = 'The passwords differ';
  const send = async (requestId: string) => {
    await api('PUT /users/{user}/password', { user, password, requestId });
    // The change has ended this session too. If the new login fails, the login page appears.
    await api('POST /session', { user, password }).catch(ApiError.of);
    sessionChanged();
  };
  return (
    <WriteDialog
      title="Change your password"
      button="Change password"
      busy="Saving…"
      disabled={(!password && 'Enter a new password') || (password !== repeated && mismatch)}
      whether="the password was changed"
      send={send}
      onDone={onDone}
      onClose={onClose}
    >
      <p>This ends your other sessions, also those of programs that log in as {user}. Your tokens keep working.</p>
      <TextField label="New password" autocomplete="new-password" value={password} onChange={setPassword} />
      <TextField
        label="Repeat the password"
        autocomplete="new-password"
        problem={password.startsWith(repeated) ? undefined : mismatch}
        value={repeated}
        onChange={setRepeated}
      />
    </WriteDialog>
  );
}

export function PasswordChanged({ onClose }: { onClose: () => void }) {
  const close = (
    <Button kind="main" onClick={onClose}>
      Close
    </Button>
  );
  return (
    <Dialog title="Your password was changed" onClose={onClose} actions={close}>
      <p>Use the new password from now on.</p>
    </Dialog>
  );
}
