/** Formats the results as a Markdown table that is also readable in a terminal. */
import type { Result, Results } from './results.js';
import type { Source } from './source.js';

const statuses = ['passed', 'failed', 'skipped', 'stale', 'not run'] as const;

/** A pass on other source code is stale. A failure or skip stands until the task runs again. */
export function statusOf(result: Result | undefined, source: Source): (typeof statuses)[number] {
  if (result === undefined) return 'not run';
  return result.status === 'passed' && result.tree !== source.tree ? 'stale' : result.status;
}

export function tableOf(
  tasks: readonly string[],
  results: Results,
  source: Source,
): { text: string; allPassed: boolean } {
  const header = ['Task', 'Result', 'Commit', 'Time', 'Note'];
  const rows = tasks.map((task) => {
    const result = results.get(task);
    const status = statusOf(result, source);
    if (result === undefined) return [task, status, '', '', ''];
    const note = status === 'stale' ? 'passed on other source code' : result.note.replaceAll('|', '\\|');
    return [task, status, result.commit, `${result.seconds} s`, note];
  });
  const widths = header.map((_, i) => Math.max(...[header, ...rows].map((row) => row[i]?.length ?? 0)));
  const lines = [header, widths.map((width) => '-'.repeat(width)), ...rows].map(
    (row) => `| ${row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join(' | ')} |`,
  );
  const count = (wanted: string) => rows.filter(([, status]) => status === wanted).length;
  const totals = statuses.map((status) => `${count(status)} ${status}`).join(', ');
  return {
    text: [...lines, '', `At ${source.commit}: ${totals}`].join('\n'),
    allPassed: count('passed') === tasks.length,
  };
}
