/** Formats stored results as a Markdown table that is also readable in a terminal. */
import type { Result, Results } from './results.js';

const statuses = ['passed', 'failed', 'skipped', 'not run'] as const;

export interface Row extends Partial<Pick<Result, 'commit' | 'seconds'>> {
  readonly task: string;
  readonly status: (typeof statuses)[number];
  readonly note: string;
}

export function rowOf(task: string, results: Results): Row {
  return { task, ...(results.get(task) ?? { status: 'not run', note: '' }) };
}

export function hasPassedOn(commit: string, row: Row): boolean {
  return row.status === 'passed' && row.commit === commit;
}

export function tableOf(rows: readonly Row[], commit: string): string {
  const header = ['Task', 'Result', 'Commit', 'Time', 'Note'];
  const cells = rows.map((row) => [
    row.task,
    row.status,
    row.commit?.slice(0, 8) ?? '',
    row.seconds === undefined ? '' : `${row.seconds} s`,
    row.note.replaceAll('|', '\\|'),
  ]);
  const widths = header.map((_, i) => Math.max(...[header, ...cells].map((row) => row[i]?.length ?? 0)));
  const lines = [header, widths.map((width) => '-'.repeat(width)), ...cells].map(
    (row) => `| ${row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join(' | ')} |`,
  );
  const totals = statuses.map((wanted) => `${rows.filter(({ status }) => status === wanted).length} ${wanted}`);
  const current = rows.filter((row) => hasPassedOn(commit, row)).length;
  return [...lines, '', `${totals.join(', ')}; ${current} passed on ${commit.slice(0, 8)}`].join('\n');
}
