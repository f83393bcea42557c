import { useId } from 'preact/hooks';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { TextField } from '../ui/text-field.js';
import { type GrantDraft, nameProblem, namesHint, newGrant, permissions, takesRange } from './grants.js';

/** The fields of one grant. */
export function GrantFields({ grant, onChange }: { grant: GrantDraft; onChange: (grant: GrantDraft) => void }) {
  const id = useId();
  const hint = namesHint(grant.permission);
  const { end } = grant;
  const choose = (permission: string) =>
    onChange({ ...grant, permission, end: takesRange(permission) ? end : undefined });
  return (
    <div class="grant">
      <div class="field">
        <label for={id}>Permission</label>
        <select
          id={id}
          aria-describedby={`${id}-note`}
          value={grant.permission}
          onChange={(event) => choose(event.currentTarget.value)}
        >
          {Object.keys(permissions).map((permission) => (
            <option key={permission}>{permission}</option>
          ))}
        </select>
        <p id={`${id}-note`} class="hint">
          {permissions[grant.permission]}
        </p>
      </div>
      {hint && (
        <TextField
          label={end === undefined ? 'Applies to' : 'From'}
          hint={end === undefined ? hint : 'The first key of the range.'}
          problem={nameProblem(grant.names)}
          required
          value={grant.names}
          onChange={(names) => onChange({ ...grant, names })}
        />
      )}
      {takesRange(grant.permission) && (
        <Checkbox checked={end !== undefined} onChange={(on) => onChange({ ...grant, end: on ? '' : undefined })}>
          A range of keys
        </Checkbox>
      )}
      {end !== undefined && (
        <TextField
          label="Up to"
          hint="The grant covers every key that sorts from the first one up to, but not including, this one."
          problem={nameProblem(end)}
          required
          value={end}
          onChange={(end) => onChange({ ...grant, end })}
        />
      )}
    </div>
  );
}

/** The grants of a new role or token. @param props.none Describes the result of having no grants. */
export function GrantList(props: {
  grants: readonly GrantDraft[];
  none: string;
  onChange: (grants: GrantDraft[]) => void;
}) {
  const { grants, onChange } = props;
  return (
    <fieldset class="grants field">
      <legend class="label">Grants</legend>
      {grants.length === 0 && <p class="hint">{props.none}</p>}
      {grants.map((grant, at) => (
        <GrantFields key={at} grant={grant} onChange={(changed) => onChange(grants.with(at, changed))} />
      ))}
      <p class="grant-buttons">
        <Button onClick={() => onChange([...grants, newGrant])}>Add grant</Button>
        <Button
          kind="bare"
          disabled={grants.length === 0 && 'There are no grants'}
          onClick={() => onChange(grants.slice(0, -1))}
        >
          Remove last grant
        </Button>
      </p>
    </fieldset>
  );
}
