import type { ComponentChildren } from 'preact';
import { verdictWord } from '../../base/text/verdicts.js';
import type { Release, ServiceAnalysis } from '../../wire/http/releases.js';
import { ahead } from '../text/times.js';
import { count, list, number, sentence } from '../text/words.js';
import { Section } from '../ui/layout.js';
import { State } from '../ui/state.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { HistoryPlots } from './history-plots.js';
import { isOpen } from './release-state.js';
import { RequestComparison } from './request-comparison.js';

type Side = NonNullable<Release['judgement']>['chosen'] & { readonly who: string };

const tones = { healthy: 'ok', unverified: 'warn', unhealthy: 'bad', inconclusive: 'warn' } as const;

const columns: Column<Side>[] = [
  { title: 'Group', names: true, cell: ({ who }) => who },
  { title: 'Consumers', class: 'num', cell: ({ consumers }) => number(consumers) },
  { title: 'Failing', class: 'num', cell: ({ failing }) => number(failing) },
  { title: 'Rejected', class: 'num', cell: ({ refused }) => number(refused) },
  { title: 'Unchecked', class: 'num opt', cell: ({ unchecked }) => number(unchecked) },
];

const errorColumn: Column<Side> = {
  title: 'Errors',
  class: 'num opt',
  cell: ({ calls, errors }) => (calls > 0 ? `${number(errors)} in ${count(calls, 'request')}` : 'not reported'),
};

const healths: Readonly<Record<string, readonly [tone: 'ok' | 'warn' | 'rest', text: string]>> = {
  healthy: ['ok', 'healthy'],
  unverified: ['warn', 'unverified'],
  unknown: ['rest', 'no result'],
  untried: ['rest', 'no canary'],
};

function healthCell({ health }: { readonly health: string }) {
  const [tone, text] = healths[health] ?? ['bad', health];
  return <State tone={tone}>{text}</State>;
}

const canaryColumns: Column<{ readonly name: string; readonly health: string }>[] = [
  { title: 'Canary', names: true, cell: ({ name }) => name },
  { title: 'Health', cell: healthCell },
];

const serviceColumns: Column<ServiceAnalysis>[] = [
  { title: 'Service', names: true, cell: ({ service }) => service },
  {
    title: 'Canaries',
    class: 'opt',
    cell: ({ canaries, consumers }) => `${number(canaries)} of ${number(consumers)}`,
  },
  { title: 'Health', cell: healthCell },
  {
    title: 'Evidence of health',
    cell: ({ evidence }) =>
      evidence.join() === 'health check' ? 'only a health check' : list([...evidence]) || 'none',
  },
];

/**
 * Shows the latest canary analysis result and the counts that it compared.
 * @param props.children Shown between the result and its details.
 */
export function CanaryAnalysis({ of: release, children }: { of: Release; children: ComponentChildren }) {
  const { judgement, state, steps, step, suspended } = release;
  const runs = state === 'RUNNING';
  if (!judgement)
    return (
      <>
        {runs && (
          <Section title="Canary analysis">
            <p class="lead">No result yet.</p>
          </Section>
        )}
        {children}
      </>
    );
  const { why, chosen, rest, before, goodMs, atMs, canaries = [], services = [] } = judgement;
  const hasRequestTables = services.some(({ outcomes }) => outcomes?.length);
  const verdict = verdictWord(judgement);
  const leftMs = (steps[step - 1]?.forMs ?? 0) - goodMs;
  const next = `the release ${steps[step - 1]?.approval ? 'asks for approval' : 'advances'} ${ahead(leftMs)}`;
  const outlook = {
    healthy: `If the canaries stay healthy, ${next}.`,
    unverified: `Unless a failure shows, ${next}.`,
    unhealthy: 'Unless something else explains the failure, the release is rolled back.',
    inconclusive: `${suspended ? 'The canaries have the stable version until the retry' : 'Until there is a result, the release does not advance'}. After 15 minutes, it pauses.`,
  };
  const beside = (
    <>
      <span class={`badge ${tones[verdict]}`}>{verdict}</span>
      <span class="more quiet">
        Analyzed <Time at={atMs} />
      </span>
    </>
  );
  return (
    <>
      <Section title="Canary analysis" beside={beside}>
        {isOpen(release) && (
          <p class="lead breaks">
            {sentence(why)} {runs && outlook[verdict]}
          </p>
        )}
        {services.length > 0 && (
          <Table label="Services" columns={serviceColumns} rows={services} keyOf={({ service }) => service} />
        )}
      </Section>
      {children}
      <HistoryPlots of={release} />
      <div class="release-tables">
        {services.map((each) => (
          <RequestComparison key={each.service} of={each} />
        ))}
        <Section title={judgement.history?.at(-1)?.suspended ? 'Consumers while suspended' : 'Consumers'}>
          <Table
            label="Canary analysis counts"
            columns={hasRequestTables ? columns : [...columns, errorColumn]}
            rows={[
              { ...chosen, who: 'Canaries' },
              before ? { ...before, who: 'Canaries before this step' } : { ...rest, who: 'Control group' },
            ]}
            keyOf={({ who }) => who}
          />
          {canaries.length > 0 && (
            <Table label="Canaries" columns={canaryColumns} rows={canaries} keyOf={({ name }) => name} />
          )}
        </Section>
      </div>
    </>
  );
}
