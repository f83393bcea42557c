/** Relates stored results to a commit, and formats them as a Markdown table that is also readable in a terminal. */
import type { Inputs, Reader } from './inputs.js';
import type { Repository } from './repository.js';
import type { Result, Results } from './results.js';

const statuses = ['passed', 'failed', 'skipped', 'stale', 'not run'] as const;

export interface Row extends Partial<Pick<Result, 'commit' | 'seconds'>> {
  readonly task: string;
  readonly status: (typeof statuses)[number];
  readonly note: string;
}

export interface Records {
  readonly repository: Repository;
  readonly inputs: Inputs;
  readonly results: Results;
}

/** A pass stands until a change affects the task. A failure or skip stands until the task runs again. */
export function rowOf(task: Reader & { readonly name: string }, commit: string, records: Records): Row {
  const result = records.results.get(task.name);
  if (result === undefined) return { task: task.name, status: 'not run', note: '' };
  const row = { task: task.name, ...result };
  if (result.status !== 'passed') return row;
  if (records.repository.find(result.commit) === undefined)
    return { ...row, status: 'stale', note: 'its commit is not in this repository' };
  const change = records.inputs.changeAffecting(task, { from: result.commit, to: commit });
  return change === undefined ? row : { ...row, status: 'stale', note: `${change} has changed` };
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
  return [...lines, '', `At ${commit.slice(0, 8)}: ${totals.join(', ')}`].join('\n');
}
