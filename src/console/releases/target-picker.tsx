/** Chooses a release's canaries from the connected consumers, by name or by label. */
import { useId } from 'preact/hooks';
import type { ReleaseCandidates } from '../../wire/http/releases.js';
import type { Live } from '../data/use-live.js';
import type { Plan } from '../documents/plan.js';
import { compare, count, list, number } from '../text/words.js';
import { Loading } from '../ui/loading.js';
import { ReadFailure } from '../ui/notice.js';
import { TextField } from '../ui/text-field.js';

interface Props {
  readonly plan: Plan;
  readonly candidates: Live<ReleaseCandidates>;
  readonly search: string;
  readonly problem: string | undefined;
  readonly onSearch: (search: string) => void;
  readonly onChange: (plan: Plan) => void;
}

const targets = [
  ['any', 'Any consumers'],
  ['names', 'Specific consumers'],
  ['labels', 'By service or label'],
] as const;

export function TargetPicker(props: Props) {
  const { plan, candidates, search, problem, onSearch, onChange } = props;
  const { data, error } = candidates;
  const group = useId();
  return (
    <fieldset class="field">
      <legend class="label">Canaries</legend>
      <div class="ticks inline">
        {targets.map(([target, text]) => (
          <label key={target} class="checkbox">
            <input
              type="radio"
              name={group}
              checked={plan.target === target}
              onChange={() => onChange({ ...plan, target })}
            />
            {text}
          </label>
        ))}
      </div>
      {plan.target !== 'any' && (
        <div class="targets">
          <ReadFailure what="the consumers" of={candidates} />
          <input
            type="search"
            aria-label="Filter by name or label"
            placeholder="Filter by name or label"
            autocomplete="off"
            autocapitalize="none"
            spellcheck={false}
            maxLength={512}
            value={search}
            onInput={(event) => onSearch(event.currentTarget.value)}
            // Enter would submit the form, and so start the release.
            onKeyDown={(event) => event.key === 'Enter' && !event.ctrlKey && !event.metaKey && event.preventDefault()}
          />
          {!data && !error && <Loading what="the consumers" />}
          {plan.target === 'names' ? <Names {...props} /> : <Labels {...props} />}
          <p class="hint breaks" role="status">
            {data && summaryOf(data, plan, search)} {problem && <span class="is-warn">{problem}.</span>}
          </p>
        </div>
      )}
    </fieldset>
  );
}

function Names({ plan, candidates: { data }, search, onChange }: Props) {
  const choices = data?.consumers.map(({ name, labels }) => ({
    value: name,
    note: Object.entries(labels)
      .map((pair) => pair.join('='))
      .join(', '),
  }));
  return (
    <Ticks
      label="Consumers"
      choices={choices ?? []}
      isComplete={search === '' && data !== undefined && data.consumers.length === data.total}
      ticked={plan.names}
      onChange={(names) => onChange({ ...plan, names })}
    />
  );
}

function Labels({ plan, candidates: { data }, search, onChange }: Props) {
  const valuesOf = (found: ReleaseCandidates['services'] | undefined) => ({
    choices: found?.values.map(({ value, consumers }) => ({ value, note: count(consumers, 'consumer') })) ?? [],
    unlisted: found?.unlisted,
    isComplete: search === '' && data?.unlistedLabels === 0 && !found?.unlisted,
  });
  const tick = (label: string, values: readonly string[]) => {
    const labels = new Map(plan.labels).set(label, values);
    if (values.length === 0) labels.delete(label);
    onChange({ ...plan, labels });
  };
  const names = new Set([...(data?.labels.map(({ name }) => name) ?? []), ...plan.labels.keys()]);
  return (
    <>
      <div class="beside">
        <Ticks
          label="Service"
          {...valuesOf(data?.services)}
          ticked={plan.services}
          onChange={(services) => onChange({ ...plan, services })}
        />
        {[...names].sort().map((label) => (
          <Ticks
            key={label}
            label={label}
            {...valuesOf(data?.labels.find(({ name }) => name === label))}
            isUsable={/^[^\s=!(),]+$/.test(label)}
            ticked={plan.labels.get(label) ?? []}
            onChange={(values) => tick(label, values)}
          />
        ))}
      </div>
      <TextField
        label="Other label selectors"
        value={plan.where}
        onChange={(where) => onChange({ ...plan, where })}
        hint="Optional, for conditions such as tier!=gold. A canary must match these and one selected value in each group."
      />
    </>
  );
}

interface TicksProps {
  readonly label: string;
  readonly choices: readonly { readonly value: string; readonly note: string }[];
  readonly unlisted?: number | undefined;
  /** True if `choices` has the values of all connected consumers. */
  readonly isComplete: boolean;
  /** False if a label selector cannot refer to this label. */
  readonly isUsable?: boolean;
  readonly ticked: readonly string[];
  readonly onChange: (ticked: readonly string[]) => void;
}

/** A group of checkboxes. A ticked value stays in it when its consumers disconnect or the filter hides them. */
function Ticks({ label, choices, unlisted = 0, isComplete, isUsable = true, ticked, onChange }: TicksProps) {
  const absent = ticked.filter((value) => !choices.some((each) => each.value === value));
  const rows = [...choices, ...absent.map((value) => ({ value, note: isComplete ? 'not connected' : '' }))];
  if (rows.length === 0) return null;
  rows.sort((a, b) => compare(a.value, b.value));
  return (
    <fieldset class="field">
      <legend class="label breaks">{label}</legend>
      <div class="ticks">
        {rows.map(({ value, note }) => {
          const isSelectable = isUsable && /^[^,()]+$/.test(value) && value === value.trim();
          const toggle = (on: boolean) =>
            onChange(on ? [...ticked, value].sort() : ticked.filter((each) => each !== value));
          return (
            <label key={value} class="checkbox">
              <input
                type="checkbox"
                checked={ticked.includes(value)}
                disabled={!isSelectable}
                onChange={(event) => toggle(event.currentTarget.checked)}
              />
              <span class="breaks">
                {value || '(empty)'}{' '}
                <span class="quiet small">{isSelectable ? note : 'not valid in a label selector'}</span>
              </span>
            </label>
          );
        })}
      </div>
      {unlisted > 0 && <p class="hint">and {number(unlisted)} more (use the filter)</p>}
    </fieldset>
  );
}

function summaryOf(found: ReleaseCandidates, { target, names }: Plan, search: string): string {
  const { total, matching, consumers, unlistedLabels, withheld, truncated, silent } = found;
  const byName = target === 'names';
  return [
    total === 0 ? 'No consumers are connected.' : `${count(total, 'consumer is', 'consumers are')} connected.`,
    byName && search !== '' && `${count(matching, 'matches', 'match')} the filter.`,
    byName && matching > consumers.length && `The first ${number(consumers.length)} are listed.`,
    byName && names.length > 0 && `${count(names.length, 'is', 'are')} selected.`,
    !byName && unlistedLabels > 0 && `Use the filter to find ${count(unlistedLabels, 'more label')}.`,
    withheld > 0 && `The labels of ${count(withheld, 'consumer')} are hidden, because you cannot read their service.`,
    truncated && 'There are too many consumers to count them all.',
    silent.length > 0 && `Consumers on ${list(silent)} are not counted.`,
  ]
    .filter(Boolean)
    .join(' ');
}
