/** A plot's values as text. */
import { useState } from 'preact/hooks';
import { Time } from '../ui/time.js';
import { knownValues, type PlotData, valueText } from './model.js';

export function Legend({ of: { series, unit }, index }: { of: PlotData; index: number }) {
  return (
    <div class="plot-legend">
      {series.map(({ label, kind, values }) => (
        <span key={label} data-series={kind}>
          {label} <b>{valueText(values[index], unit)}</b>
        </span>
      ))}
    </div>
  );
}

/** Describes the range of each line, such as "Usable: between 1 and 3. Registered: 3". */
export function rangeText({ series, unit }: PlotData): string {
  const ranges = series.map((each) => {
    const sorted = knownValues(each).sort((a, b) => a - b);
    const [low, high] = [valueText(sorted[0], unit), valueText(sorted.at(-1), unit)];
    return `${each.label}: ${low === high ? low : `between ${low} and ${high}`}`;
  });
  return ranges.join('. ');
}

export function ValueTable({ title, of: { times, series, unit } }: { title: string; of: PlotData }) {
  const [isOpen, setOpen] = useState(false);
  const row = (atMs: number, index: number) => (
    <tr key={index}>
      <th scope="row">
        <Time at={atMs} as="clock" />
      </th>
      {series.map(({ label, values }) => (
        <td key={label} class="num">
          {valueText(values[index], unit)}
        </td>
      ))}
    </tr>
  );
  return (
    <details class="plot-table" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Values as a table</summary>
      {isOpen && (
        <div tabIndex={0}>
          <table aria-label={`${title} over time`}>
            <thead>
              <tr>
                <th scope="col">Time</th>
                {series.map(({ label }) => (
                  <th key={label} scope="col" class="num">
                    {label}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>{times.map(row).reverse()}</tbody>
          </table>
        </div>
      )}
    </details>
  );
}
