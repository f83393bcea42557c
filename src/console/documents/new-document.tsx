import { useState } from 'preact/hooks';
import { covers, useSession } from '../data/session.js';
import { navigate } from '../frame/router.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/text-field.js';
import { useDocuments } from './document-list.js';
import { documentHref, fullName, nameProblem, parseName } from './names.js';

export function NewDocument({ onClose }: { onClose: () => void }) {
  const taken = useDocuments().data ?? [];
  const allowed = useSession().may.writeDocuments;
  const [typed, setTyped] = useState('');
  const [tried, setTried] = useState(false);
  const name = parseName(typed.trim());
  const problem =
    nameProblem(name) ??
    (covers(allowed, name.namespace, name.key) ? undefined : `You can publish only to ${list(allowed)}`);
  const isTaken = taken.some((each) => fullName(each) === fullName(name));
  const actions = (
    <>
      <Button onClick={onClose}>Cancel</Button>
      <Button kind="main" submit>
        {isTaken ? 'Open' : 'Open editor'}
      </Button>
    </>
  );
  const open = () => {
    if (problem) return setTried(true);
    onClose();
    navigate(documentHref(name));
  };
  return (
    <Dialog title="New document" onClose={onClose} onSubmit={open} actions={actions}>
      <TextField
        label="Name"
        placeholder="prod/checkout/limits.json"
        value={typed}
        onChange={setTyped}
        problem={tried ? problem : undefined}
        hint={
          isTaken
            ? 'This document already exists.'
            : 'If the name ends in .json or .yaml, the syntax is checked as you type.'
        }
      />
    </Dialog>
  );
}
