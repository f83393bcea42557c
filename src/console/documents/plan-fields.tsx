import { useEffect, useRef } from 'preact/hooks';
import { covers, useSession } from '../data/session.js';
import { Checkbox } from '../ui/checkbox.js';
import { TextField } from '../ui/text-field.js';
import type { DocumentName } from './names.js';
import { atOnce, type Plan, planProblems, timeZone } from './plan.js';

interface Props {
  readonly name: DocumentName;
  readonly plan: Plan;
  /** That the namespace asks for. */
  readonly approvals: number;
  readonly onChange: (plan: Plan) => void;
}

type Keys<Value> = { [Key in keyof Plan]: Plan[Key] extends Value ? Key : never }[keyof Plan];

export function PlanFields({ name, plan, approvals, onChange }: Props) {
  const { usersOn, may } = useSession();
  const box = useRef<HTMLFieldSetElement>(null);
  useEffect(() => {
    // They take the place of the button that had the focus.
    if (plan === atOnce) box.current?.querySelector('input')?.focus();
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
    <fieldset ref={box} class="plan" aria-label="To whom and when">
      <Checkbox {...flag('inSteps')}>Release it step by step</Checkbox>
      {plan.inSteps && (
        <>
          <Checkbox {...flag('guarded')}>A guard takes the steps, and takes it back if it does harm</Checkbox>
          <div class="beside">
            <TextField label="Steps" {...text('steps')} problem={problems.steps} hint="So many programs; then all." />
            {plan.guarded && <TextField label="Time of each step" {...text('stepTime')} problem={problems.stepTime} />}
            <TextField label="Only of the services" {...text('services')} hint="Such as prod/web" />
            <TextField label="Only where" {...text('where')} hint="Such as zone=eu-1, tier=beta" />
            <TextField label="Together by the label" {...text('by')} hint="Such as host or zone" />
          </div>
        </>
      )}
      <div class="beside">
        <TextField label="Not before" isTime {...text('at')} hint={`Times are in ${timeZone()}.`} />
        {!plan.inSteps && <TextField label="Until" isTime {...text('until')} hint="Then it is undone." />}
      </div>
      {usersOn && approvals === 0 && <Checkbox {...flag('reviewed')}>Wait until somebody else approves</Checkbox>}
      {approvals > 0 && covers(may.overrideDocuments, name.namespace, name.key) && (
        <TextField
          label="Reason to go without review"
          {...text('override')}
          hint="For an emergency. History and audit show it."
        />
      )}
    </fieldset>
  );
}
