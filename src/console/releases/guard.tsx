import type { Release } from '../../wire/http/releases.js';
import { ahead } from '../text/times.js';
import { count, number, sentence } from '../text/words.js';
import { Section } from '../ui/layout.js';
import { State } from '../ui/state.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';

type Side = NonNullable<Release['judgement']>['chosen'] & { readonly who: string };

const verdicts = {
  GOOD: { tone: 'ok', text: 'sees no harm' },
  BAD: { tone: 'bad', text: 'sees harm' },
  UNSURE: { tone: 'warn', text: 'cannot tell' },
} as const;

const columns: Column<Side>[] = [
  { title: 'Who', names: true, cell: ({ who }) => who },
  { title: 'Programs', class: 'num', cell: ({ consumers }) => number(consumers) },
  { title: 'Failing', class: 'num', cell: ({ failing }) => number(failing) },
  { title: 'Refused', class: 'num', cell: ({ refused }) => number(refused) },
  { title: 'Unchecked', class: 'num opt', cell: ({ unchecked }) => number(unchecked) },
  {
    title: 'Errors',
    class: 'num opt',
    cell: ({ calls, errors }) => (calls > 0 ? `${number(errors)} in ${count(calls, 'call')}` : 'not reported'),
  },
];

/** Its last judgement, with the numbers that it compared. */
export function Guard({ of: { judgement, state, steps, step } }: { of: Release }) {
  const runs = state === 'RUNNING';
  if (!judgement)
    return runs ? (
      <Section title="The guard">
        <p class="lead">It has not judged yet.</p>
      </Section>
    ) : null;
  const { verdict, why, chosen, rest, before, goodMs, atMs } = judgement;
  const leftMs = (steps[step - 1]?.forMs ?? 0) - goodMs;
  const outlook = {
    GOOD: `If it stays so, the next step comes ${ahead(leftMs)}.`,
    BAD: 'If it stays so, the release is taken back.',
    UNSURE: 'Meanwhile no step is taken, and only a refusal takes the release back.',
  };
  return (
    <Section title="The guard" beside={<State tone={verdicts[verdict].tone}>{verdicts[verdict].text}</State>}>
      <p class="lead breaks">
        Judged <Time at={atMs} />. {runs && `${sentence(why)} ${outlook[verdict]}`}
      </p>
      <Table
        label="What the guard compared"
        columns={columns}
        rows={[
          { ...chosen, who: 'With it' },
          before ? { ...before, who: 'Before the step' } : { ...rest, who: 'The rest' },
        ]}
        keyOf={({ who }) => who}
      />
    </Section>
  );
}
