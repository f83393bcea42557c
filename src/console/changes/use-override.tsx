import { useState } from 'preact/hooks';
import { useSession } from '../data/session.js';
import { TextField } from '../ui/text-field.js';

/** Provides the field for an emergency override, to users who have that permission. */
export function useOverride(hint: string) {
  const [typed, setTyped] = useState('');
  const mayOverride = useSession().may.overrideDocuments.length > 0;
  return {
    reason: typed.trim() || undefined,
    reset: () => setTyped(''),
    /** Once it has a reason, the field stays, although the override has removed the need for it. */
    field: (isNeeded: boolean) =>
      mayOverride &&
      (isNeeded || typed !== '') && (
        <TextField label="Reason for an override" hint={hint} value={typed} onChange={setTyped} />
      ),
  };
}
