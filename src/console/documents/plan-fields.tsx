import { useEffect, useRef } from 'preact/hooks';
import { covers, useSession } from '../data/session.js';
import { Checkbox } from '../ui/checkbox.js';
import { TextField } from '../ui/text-field.js';
import type { DocumentName } from './names.js';
import { defaultPlan, type Plan, planProblems, timeZone } from './plan.js';

interface Props {
  readonly name: DocumentName;
  readonly plan: Plan;
  /** The number of approvals that the namespace requires. */
  readonly approvals: number;
  readonly onChange: (plan: Plan) => void;
}

type Keys<Value> = { [Key in keyof Plan]: Plan[Key] extends Value ? Key : never }[keyof Plan];

export function PlanFields({ name, plan, approvals, onChange }: Props) {
  const { usersOn, may } = useSession();
  const box = useRef<HTMLFieldSetElement>(null);
  useEffect(() => {
    // The rollout fields replace the button that opened them, so move the focus to the first field.
    if (plan === defaultPlan) box.current?.querySelector('input')?.focus();
  }, []);
  const problems = planProblems(plan);
  const text = (key: Keys<string>) => ({
    value: plan[key],
    onChange: (value: string) => onChange({ ...plan, [key]: value }),
  });
  const flag = (key: Keys<boolean>) => ({
    checked: plan[key],
    onChange: (value: boolean) => onChange({ ...plan, [key]: value }),
  });
  return (
    <fieldset ref={box} class="plan" aria-label="Rollout and schedule">
      <Checkbox {...flag('inSteps')}>Roll out as a canary release</Checkbox>
      {plan.inSteps && (
        <>
          <Checkbox {...flag('guarded')}>Advance or roll back automatically, based on canary analysis</Checkbox>
          <div class="beside">
            <TextField
              label="Steps"
              {...text('steps')}
              problem={problems.steps}
              hint="Consumer counts or percentages. The release is then promoted."
            />
            {plan.guarded && <TextField label="Step duration" {...text('stepTime')} problem={problems.stepTime} />}
            <TextField label="Limit to services" {...text('services')} hint="For example: prod/web" />
            <TextField label="Label selector" {...text('where')} hint="For example: zone=eu-1, tier=beta" />
            <TextField label="Group by label" {...text('by')} hint="For example: host or zone" />
          </div>
        </>
      )}
      <div class="beside">
        <TextField label="Publish at" isTime {...text('at')} hint={`Times are in ${timeZone()}.`} />
        {!plan.inSteps && <TextField label="Revert at" isTime {...text('until')} hint="Makes the change temporary." />}
      </div>
      {usersOn && approvals === 0 && <Checkbox {...flag('reviewed')}>Require approval from someone else</Checkbox>}
      {approvals > 0 && covers(may.overrideDocuments, name.namespace, name.key) && (
        <TextField
          label="Reason for bypassing review"
          {...text('override')}
          hint="For emergencies. Recorded in the history and the audit log."
        />
      )}
    </fieldset>
  );
}
