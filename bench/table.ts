/** The summary table printed at the end of a run. */
import { median } from '../test/support/median.js';
import type { Unit } from './rows/row.js';

/** A row's samples, one per run. */
export interface RowResult {
  readonly name: string;
  readonly about: string;
  readonly unit: Unit;
  readonly better: 'higher' | 'lower';
  readonly bar?: number;
  /** Whether `bar` applies to Quorate's own value instead of the ratio. */
  readonly absolute?: boolean;
  readonly isCost?: boolean;
  readonly etcd: readonly number[];
  readonly quorate: readonly number[];
  /** The failures of all runs. */
  readonly failures: readonly string[];
}

export interface Verdict {
  readonly etcd: number | undefined;
  readonly quorate: number | undefined;
  /** Quorate's median divided by etcd's, or the inverse for a cost. */
  readonly ratio: number | undefined;
  /** Whether the target was met. Undefined if there is no target, nothing to compare, or a failure. */
  readonly met: boolean | undefined;
}

export function verdictOf({ etcd, quorate, better, bar, absolute, isCost, failures }: RowResult): Verdict {
  const ours = quorate.length > 0 ? median(quorate) : undefined;
  const theirs = etcd.length > 0 ? median(etcd) : undefined;
  const ratio = ours !== undefined && theirs !== undefined ? (isCost ? theirs / ours : ours / theirs) : undefined;
  const judged = absolute ? ours : ratio;
  const known = judged !== undefined && bar !== undefined && failures.length === 0;
  const met = known ? (better === 'higher' || isCost ? judged >= bar : judged <= bar) : undefined;
  return { etcd: theirs, quorate: ours, ratio, met };
}

/** Formats a value with its unit, such as "12,345/s" or "1.23 ms". */
export function quantity(value: number | undefined, unit: Unit): string {
  if (value === undefined) return '';
  const digits = Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2;
  const text = value.toLocaleString('en', { minimumFractionDigits: digits, maximumFractionDigits: digits });
  return unit === '/s' || unit === '%' ? `${text}${unit}` : `${text} ${unit}`;
}

/** Formats the results as a table with one line per row. */
export function tableOf(rows: readonly RowResult[], ratioName = 'ratio'): string {
  const lines = rows.map((row) => {
    const { etcd, quorate, ratio, met } = verdictOf(row);
    return [
      row.name,
      quantity(etcd, row.unit),
      quantity(quorate, row.unit),
      times(ratio),
      barOf(row),
      row.failures.length > 0 ? 'FAILED' : verdictText(met),
    ];
  });
  return aligned([['', 'etcd', 'Quorate', ratioName, 'should be', ''], ...lines]);
}

function times(ratio: number | undefined): string {
  return ratio === undefined ? '' : `${ratio.toFixed(2)} ×`;
}

function barOf({ bar, better, absolute, isCost, unit }: RowResult): string {
  if (bar === undefined) return '';
  return `${better === 'higher' || isCost ? '≥' : '≤'} ${absolute ? quantity(bar, unit) : bar.toFixed(1)}`;
}

function verdictText(met: boolean | undefined): string {
  return met === undefined ? '' : met ? 'met' : 'NOT MET';
}

/** Aligns cells in columns: the first and last to the left, the others to the right. */
export function aligned(lines: readonly (readonly string[])[]): string {
  const columns = Math.max(...lines.map((cells) => cells.length));
  const widths = Array.from({ length: columns }, (_, column) =>
    Math.max(...lines.map((cells) => cells[column]?.length ?? 0)),
  );
  return lines
    .map((cells) => {
      const padded = cells.map((cell, column) => {
        const width = widths[column] ?? 0;
        return column === 0 || column === columns - 1 ? cell.padEnd(width) : cell.padStart(width);
      });
      return padded.join('  ').trimEnd();
    })
    .join('\n');
}
