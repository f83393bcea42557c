import { useEffect, useRef } from 'preact/hooks';
import { covers, useSession } from '../data/session.js';
import { CanaryFields } from '../releases/canary-fields.js';
import { ReleasePreview } from '../releases/preview.js';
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
  readonly takesFocus: boolean;
  readonly onChange: (plan: Plan) => void;
}

type Keys<Value> = { [Key in keyof Plan]-?: Plan[Key] extends Value ? Key : never }[keyof Plan];

export function PlanFields({ namespace, keys, plan, approvals, hasRules, takesFocus, onChange }: Props) {
  const { usersOn, may } = useSession();
  const box = useRef<HTMLFieldSetElement>(null);
  useEffect(() => {
    // The rollout fields replace the button that opened them, so move the focus to the first field.
    if (takesFocus) box.current?.querySelector('input')?.focus();
  }, []);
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
      <fieldset ref={box} class="plan" aria-label="Rollout and schedule">
        <Checkbox {...flag('inSteps')}>Roll out as a canary release</Checkbox>
        {plan.inSteps && <CanaryFields namespace={namespace} keys={keys} plan={plan} onChange={onChange} />}
        <div class="beside">
          <TextField label="Publish at" isTime {...text('at')} hint={`Times are in ${timeZone()}.`} />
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
      {rollout && <ReleasePreview request={{ namespace, changes, ...rollout, skipChecks: true }} />}
    </>
  );
}
