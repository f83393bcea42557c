import { useState } from 'preact/hooks';
import { type SideEffect, sideEffects } from '../../base/documents/side-effects.js';
import { type Plan, planProblems } from '../documents/plan.js';
import { Checkbox } from '../ui/checkbox.js';
import { TextField } from '../ui/text-field.js';
import { useCandidates } from './candidates.js';
import { TargetPicker } from './target-picker.js';

interface Props {
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly plan: Plan;
  readonly onChange: (plan: Plan) => void;
}

const intentions: Record<SideEffect, string> = {
  refusals: 'Tolerate refusals: more 4xx responses are intended',
  slowdown: 'Tolerate a slowdown: slower responses are intended',
};

/** The settings of a canary release: its canaries, steps and analysis. */
export function CanaryFields(props: Props) {
  const { plan, onChange } = props;
  return (
    <>
      <Checkbox checked={plan.analyzed} onChange={(analyzed) => onChange({ ...plan, analyzed })}>
        Advance or roll back automatically, based on canary analysis
      </Checkbox>
      {plan.policySteps !== undefined && (
        <Checkbox checked={plan.policySteps} onChange={(policySteps) => onChange({ ...plan, policySteps })}>
          Use the steps of the release policy
        </Checkbox>
      )}
      {!plan.policySteps && <StepFields {...props} />}
      {plan.analyzed && (
        <>
          <TextField
            label="Metric condition"
            value={plan.condition}
            onChange={(condition) => onChange({ ...plan, condition })}
            hint="Optional PromQL with a threshold, such as max(queue_length) < 100."
          />
          <TextField
            label="Bake time"
            value={plan.bakeTime}
            onChange={(bakeTime) => onChange({ ...plan, bakeTime })}
            problem={planProblems(plan).bakeTime}
            hint="Keeps analyzing all consumers before the promotion. A release policy may set a minimum."
          />
          {sideEffects.map((effect) => (
            <Checkbox
              key={effect}
              checked={plan.tolerate.includes(effect)}
              onChange={(isOn) =>
                onChange({
                  ...plan,
                  tolerate: isOn ? [...plan.tolerate, effect] : plan.tolerate.filter((each) => each !== effect),
                })
              }
            >
              {intentions[effect]}
            </Checkbox>
          ))}
        </>
      )}
    </>
  );
}

function StepFields({ namespace, keys, plan, onChange }: Props) {
  const [search, setSearch] = useState('');
  const candidates = useCandidates(namespace, keys, plan.target === 'any' ? '' : search);
  const problems = planProblems(plan);
  const byName = plan.target === 'names';
  const labels = new Set([plan.by, ...(candidates.data?.labels.map(({ name }) => name) ?? [])]);
  return (
    <>
      <TargetPicker
        plan={plan}
        candidates={candidates}
        search={search}
        problem={problems.target}
        onSearch={setSearch}
        onChange={onChange}
      />
      <div class="beside">
        <TextField
          label={byName ? 'Further steps' : 'Steps'}
          value={byName ? plan.laterSteps : plan.steps}
          onChange={(text) => onChange({ ...plan, [byName ? 'laterSteps' : 'steps']: text })}
          problem={problems.steps}
          hint={`${byName ? 'Optional counts or percentages of all consumers' : 'Consumer counts or percentages'}. The release is then promoted.`}
        />
        {plan.analyzed && (
          <TextField
            label="Step duration"
            value={plan.stepTime}
            onChange={(stepTime) => onChange({ ...plan, stepTime })}
            problem={problems.stepTime}
          />
        )}
        <label class="field">
          Group by label
          <select value={plan.by} onChange={(event) => onChange({ ...plan, by: event.currentTarget.value })}>
            <option value="">No grouping</option>
            {[...labels]
              .filter(Boolean)
              .sort()
              .map((label) => (
                <option key={label} value={label}>
                  {label}
                </option>
              ))}
          </select>
        </label>
      </div>
    </>
  );
}
