import type { AnalysisSample } from '../../wire/http/releases.js';
import { Time } from '../ui/time.js';

interface Line {
  readonly group: 'canaries' | 'control';
  readonly label: string;
  /** Returns undefined where the line has a gap. */
  readonly read: (sample: AnalysisSample) => number | undefined;
}

interface History {
  readonly samples: readonly AnalysisSample[];
  readonly endMs: number;
}

const [width, height] = [400, 100];
/** The last sample gets a visible length, because it is the one that ended the release. */
const lastSampleShare = 0.04;

/** Plots the canaries against the control group, and the value of each metric condition. */
export function HistoryPlots({ conditions, ...history }: History & { conditions: readonly string[] }) {
  return (
    <div class="plots">
      <Plot
        {...history}
        title="Failing consumers"
        unit="%"
        minTop={100}
        lines={bothGroups(({ failing, consumers }) => (consumers > 0 ? (100 * failing) / consumers : undefined))}
      />
      <Plot
        {...history}
        title="Failed requests"
        unit="%"
        minTop={1}
        lines={bothGroups(({ errorRate }) => errorRate && 100 * errorRate)}
      />
      {conditions.map((condition, at) => (
        <Plot
          {...history}
          key={condition}
          title={`Metric condition ${at + 1}`}
          lines={[
            { group: 'canaries', label: 'Value', read: ({ values }) => values[at] ?? undefined },
            thresholdOf(condition),
          ]}
        />
      ))}
    </div>
  );
}

function thresholdOf(condition: string): Line {
  const threshold = Number.parseFloat(condition.split(/[<>=]/).at(-1) ?? '');
  return { group: 'control', label: 'Threshold', read: () => (Number.isFinite(threshold) ? threshold : undefined) };
}

function bothGroups(read: (group: AnalysisSample['canaries']) => number | undefined): Line[] {
  return [
    { group: 'canaries', label: 'Canaries', read: ({ canaries }) => read(canaries) },
    { group: 'control', label: 'Control group', read: ({ control }) => read(control) },
  ];
}

interface PlotProps extends History {
  readonly title: string;
  readonly unit?: string;
  readonly minTop?: number;
  readonly lines: readonly Line[];
}

function Plot({ samples, endMs, title, unit = '', minTop = 0, lines }: PlotProps) {
  const values = lines.flatMap(({ read }) => samples.flatMap((sample) => read(sample) ?? []));
  const [first, last] = [samples[0], samples.at(-1)];
  if (!first || !last || values.length === 0) return null;
  const [bottom, top] = [Math.min(0, ...values), Math.max(minTop, ...values) || 1];
  const text = (value: number | undefined) => (value === undefined ? 'none' : `${Number(value.toPrecision(3))}${unit}`);
  const x = (sample?: AnalysisSample) =>
    sample ? (width * (1 - lastSampleShare) * (sample.atMs - first.atMs)) / (endMs - first.atMs || 1) : width;
  const pathOf = ({ read }: Line) =>
    samples.flatMap((sample, at) => {
      const [value, before] = [read(sample), samples[at - 1]];
      if (value === undefined) return [];
      const move = before && read(before) !== undefined ? 'L' : 'M';
      return `${move}${x(sample)} ${(height * (top - value)) / (top - bottom)}H${x(samples[at + 1])}`;
    });
  return (
    <figure class="plot">
      <figcaption>
        <strong>{title}</strong>
        {lines.map(({ group, label, read }) => (
          <span key={label} class={group}>
            {label}: {text(read(last))}
          </span>
        ))}
      </figcaption>
      <div class="values quiet small">
        <span>{text(top)}</span>
        <span>{text(bottom)}</span>
      </div>
      <svg
        viewBox={`0 0 ${width} ${height}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`${title} over time, between ${text(Math.min(...values))} and ${text(Math.max(...values))}`}
      >
        {lines.map((line) => (
          <path key={line.label} class={line.group} d={pathOf(line).join('')} />
        ))}
      </svg>
      <div class="times quiet small">
        <Time at={first.atMs} as="clock" />
        <Time at={endMs} as="clock" />
      </div>
    </figure>
  );
}
