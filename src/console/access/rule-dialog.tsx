import { useId, useState } from 'preact/hooks';
import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import { Checkbox } from '../ui/checkbox.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { GrantList } from './grant-fields.js';
import { type GrantDraft, grantsProblem, grantText } from './grants.js';
import { PairsField, pairsOf } from './pairs-field.js';
import { UserField } from './token-dialogs.js';

export function NewRuleDialog({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState('');
  const [user, setUser] = useState('');
  const [chosen, setIssuer] = useState<string>();
  const [conditionText, setConditionText] = useState('');
  const [grants, setGrants] = useState<GrantDraft[]>([]);
  const [secrets, setSecrets] = useState(false);
  const id = useId();
  const listed = useLive(() => api('GET /issuers', { stale: true }), []).data?.issuers ?? [];
  const issuers = listed.filter(({ audience }) => audience !== '').map((each) => each.name);
  const issuer = chosen ?? issuers[0] ?? '';
  const pairs = pairsOf(conditionText, 'first');
  const claims = Object.fromEntries(pairs ?? []);
  const isValid = pairs !== undefined && pairs.length > 0 && Object.keys(claims).length === pairs.length;
  const fields = { user, name: name.trim(), issuer, claims, grants: grants.map(grantText), secrets };
  return (
    <WriteDialog
      title="New rule"
      button="Create rule"
      busy="Creating…"
      disabled={
        (!issuer && 'Add an issuer with an audience first') ||
        (!isValid && 'Write one condition per claim') ||
        grantsProblem(grants)
      }
      whether="the rule was created"
      send={(requestId) => api('POST /rules', { ...fields, requestId })}
      onClose={onClose}
    >
      <TextField label="Name" required value={name} onChange={setName} />
      <UserField user={user} onChange={setUser} />
      <div class="field">
        <label for={id}>Issuer</label>
        <select id={id} value={issuer} onChange={(event) => setIssuer(event.currentTarget.value)}>
          {issuers.map((each) => (
            <option key={each} value={each}>
              {each}
            </option>
          ))}
        </select>
      </div>
      <PairsField
        label="Conditions"
        hint="One claim=value per line, such as sub=system:serviceaccount:prod:api. A value may end with *. If other organizations use the same issuer, one condition must name your account."
        value={conditionText}
        onChange={setConditionText}
      />
      <GrantList
        grants={grants}
        none="Without grants, a JWT gets its user's access to documents, services, keys, sessions and metrics."
        onChange={setGrants}
      />
      <Checkbox checked={secrets} onChange={setSecrets}>
        Read the secrets that its user may read
      </Checkbox>
    </WriteDialog>
  );
}
