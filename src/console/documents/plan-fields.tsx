import { useEffect, useId, useRef } from 'preact/hooks';
import { covers, useSession } from '../data/session.js';
import { CanaryFields } from '../releases/canary-fields.js';
import { ReleasePreview } from '../releases/preview.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { TextField } from '../ui/text-field.js';
import { type Plan, planProblems, rolloutOf, timeZone } from './plan.js';

interface Props {
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly plan: Plan;
  /** The number of approvals that the namespace requires. */
  readonly approvals: number;
  /** Whether a release policy restricts changes to the documents. */
  readonly hasRules: boolean;
  readonly onChange: (plan: Plan) => void;
}

const audiences = [
  [false, 'To everyone at once'],
  [true, 'As a canary release'],
] as const;

type Keys<Value> = { [Key in keyof Plan]-?: Plan[Key] extends Value ? Key : never }[keyof Plan];

export function PlanFields({ namespace, keys, plan, approvals, hasRules, onChange }: Props) {
  const { usersOn, may } = useSession();
  const group = useId();
  const firstOption = useRef<HTMLInputElement>(null);
  const hadOptions = useRef(plan.showsOptions);
  useEffect(() => {
    // The options replace the button that opened them.
    if (!hadOptions.current) firstOption.current?.focus();
  }, [plan.showsOptions]);
  const rollout = !Object.values(planProblems(plan)).some(Boolean) && rolloutOf(plan);
  // The preview of affected consumers does not depend on the documents' content, so placeholder changes are sent
  // instead.
  const changes = keys.map((key) => ({ key, delete: true as const }));
  const text = (key: Keys<string>) => ({
    value: plan[key],
    onChange: (value: string) => onChange({ ...plan, [key]: value }),
  });
  const flag = (key: Keys<boolean>) => ({
    checked: plan[key],
    onChange: (value: boolean) => onChange({ ...plan, [key]: value }),
  });
  return (
    <>
      <fieldset class="field">
        <legend class="label">Rollout</legend>
        <div class="ticks inline">
          {audiences.map(([inSteps, label]) => (
            <label key={label} class="checkbox">
              <input
                type="radio"
                name={group}
                checked={plan.inSteps === inSteps}
                onChange={() => onChange({ ...plan, inSteps })}
              />
              {label}
            </label>
          ))}
        </div>
      </fieldset>
      {plan.inSteps && (
        <fieldset class="plan" aria-label="Canary release">
          <CanaryFields namespace={namespace} keys={keys} plan={plan} onChange={onChange} />
        </fieldset>
      )}
      {rollout && <ReleasePreview request={{ namespace, changes, ...rollout, skipChecks: true }} />}
      {plan.showsOptions ? (
        <fieldset class="plan" aria-label="Schedule and approval">
          <div class="beside">
            <TextField
              label="Publish at"
              inputRef={firstOption}
              isTime
              {...text('at')}
              hint={`Times are in ${timeZone()}.`}
            />
            {!plan.inSteps && (
              <TextField label="Revert at" isTime {...text('until')} hint="Makes the change temporary." />
            )}
          </div>
          {usersOn && approvals === 0 && <Checkbox {...flag('reviewed')}>Require approval from someone else</Checkbox>}
          {(approvals > 0 || hasRules) && keys.every((key) => covers(may.overrideDocuments, namespace, key)) && (
            <TextField
              label={`Reason for bypassing ${approvals > 0 ? 'review' : 'the release policy'}`}
              {...text('override')}
              hint="For emergencies. Recorded in the history and the audit log."
            />
          )}
        </fieldset>
      ) : (
        <p class="field">
          <Button onClick={() => onChange({ ...plan, showsOptions: true })}>Schedule and approval options</Button>
        </p>
      )}
    </>
  );
}
