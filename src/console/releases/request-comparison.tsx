import { requestRows, requestTitles } from '../../base/documents/requests-text.js';
import type { ServiceAnalysis } from '../../wire/http/releases.js';
import { Section } from '../ui/layout.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';

type Figure = (typeof requestTitles)[number];

const labels: Partial<Record<Figure, string>> = {
  p50: 'Median duration',
  p90: '90th percentile',
};

/** Shows a service's canaries beside its control group. The groups are the columns, so that it fits a narrow window. */
export function RequestComparison({ of: analysis }: { of: ServiceAnalysis }) {
  const groups = requestRows(analysis).map(
    ({ group, cells }): Column<Figure> => ({
      title: group.charAt(0).toUpperCase() + group.slice(1),
      class: 'num',
      cell: (figure) => cells[requestTitles.indexOf(figure)],
    }),
  );
  if (groups.length === 0) return null;
  const names: Column<Figure> = { title: 'Over 30 s', names: true, cell: (figure) => labels[figure] ?? figure };
  return (
    <Section title={`Requests of ${analysis.service}`}>
      <Table
        label={`Outcomes in ${analysis.service}`}
        columns={[names, ...groups]}
        rows={requestTitles}
        keyOf={(figure) => figure}
      />
    </Section>
  );
}
