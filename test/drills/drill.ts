/** Crosses consumers with events, and prints the results as a table. It knows nothing about a drill's subject. */
import { present } from '../../src/base/assert.js';

export interface Row {
  readonly name: string;
  /** The consumer is broken on purpose, so each of its cells must fail. */
  readonly isControl?: boolean;
  /** Reasons for not running an event, by the event's name. */
  readonly notApplicable?: Readonly<Record<string, string>>;
  /** Known limits of the product, by event name. These cells run unchanged and must fail, so the list stays true. */
  readonly gaps?: Readonly<Record<string, string>>;
}

export interface Verdict {
  /** A few words for the table. */
  readonly summary: string;
  /** Set if the user did not get the outcome. */
  readonly violation?: string | undefined;
}

export interface Column<R extends Row> {
  readonly name: string;
  /** Makes the event happen to all consumers at once. An exception is never an expected failure. */
  run(rows: readonly R[]): Promise<ReadonlyMap<R, Verdict>>;
}

export interface Report {
  readonly table: string;
  /** Empty if the drill passed. */
  readonly problems: readonly string[];
}

interface Cell {
  readonly text: string;
  readonly note?: string | undefined;
  readonly problem?: string;
}

export async function runDrill<R extends Row>(rows: readonly R[], columns: readonly Column<R>[]): Promise<Report> {
  const applies = (row: R, { name }: Column<R>) => row.notApplicable?.[name] === undefined;
  if (!rows.some((row) => row.isControl && columns.some((column) => applies(row, column))))
    throw new Error('a drill needs a control that must fail');
  const runs = columns.map((column) => ({
    event: column.name,
    verdicts: column.run(rows.filter((row) => applies(row, column))),
  }));
  await Promise.allSettled(runs.map(({ verdicts }) => verdicts));
  const lines = [['', ...columns.map(({ name }) => name)]];
  const notes: string[] = [];
  const problems: string[] = [];
  for (const row of rows) {
    const line = [row.name];
    for (const { event, verdicts } of runs) {
      const { text, note, problem } = await cellOf(row, event, verdicts);
      if (problem) problems.push(`${row.name}, ${event}: ${problem}`);
      if (note && !notes.includes(note)) notes.push(note);
      line.push(note ? `${text} [${notes.indexOf(note) + 1}]` : text);
    }
    lines.push(line);
  }
  return { table: [...aligned(lines), '', ...notes.map((note, at) => `[${at + 1}] ${note}`)].join('\n'), problems };
}

async function cellOf<R extends Row>(row: R, event: string, verdicts: Promise<ReadonlyMap<R, Verdict>>): Promise<Cell> {
  const [reason, gap] = [row.notApplicable?.[event], row.gaps?.[event]];
  if (reason !== undefined) return { text: 'n/a', note: reason };
  try {
    const { summary, violation } = present((await verdicts).get(row), 'the cell has a verdict');
    if (!row.isControl && gap === undefined)
      return violation ? { text: `FAILED ${summary}`, problem: violation } : { text: `ok ${summary}` };
    if (violation) return { text: `${gap ? 'gap' : 'caught'} ${summary}`, note: gap };
    const surprise = gap ? 'the known gap did not show' : 'the control did not fail';
    return { text: `UNEXPECTED ${summary}`, problem: `${surprise} (${summary})` };
  } catch (error) {
    return { text: 'ERROR', problem: String(error) };
  }
}

function aligned(lines: readonly string[][]): string[] {
  const width = (at: number) => Math.max(...lines.map((line) => line[at]?.length ?? 0));
  return lines.map((line) =>
    line
      .map((text, at) => text.padEnd(width(at)))
      .join('  ')
      .trimEnd(),
  );
}
