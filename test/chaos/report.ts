/** Summary statistics of a run. */

import { median } from '../support/median.js';
import type { Outcome } from './faults/fault.js';
import { acknowledgedWrites, longestGap } from './gaps.js';
import type { History, Watched } from './history.js';
import { type Excuse, excuseLine } from './validators/excuses.js';
import type { Finding } from './validators/finding.js';

/** The maximum number of violations printed per validator. */
const maxPrinted = 20;

export function reportOf(history: History): string[] {
  return [
    '',
    'calls:',
    ...callLines(history),
    '',
    'faults, with the longest gap between acknowledged writes and the time until the cluster recovered (ms):',
    row('', 'times', 'gap median', 'worst', 'recovery median', 'worst'),
    ...faultLines(history),
    '',
    'members:',
    ...memberLines(history),
    '',
    'watches:',
    ...watchLines(history),
  ];
}

export function findingLines(name: string, { violations, checked, excused = {} }: Finding): string[] {
  const counts = Object.entries(checked).map(([what, count]) => `${count} ${what}`);
  return [
    `  ${name.padEnd(9)} ${violations.length} violations; checked ${counts.join(', ')}`,
    ...Object.entries(excused).map(([excuse, count]) => `    ${excuseLine(excuse as Excuse, count)}`),
    ...violations.slice(0, maxPrinted).map((message) => `    VIOLATION ${name}: ${message}`),
  ];
}

/** Names the kinds of faults that a run did not cover, or covered only partly. */
export function coverageLines(kinds: readonly string[], outcomes: readonly Outcome[]): string[] {
  const missing = kinds.filter((kind) => !outcomes.some((outcome) => outcome.kind === kind));
  const companions = missing.filter((kind) => outcomes.some(({ companion }) => companion?.kind === kind));
  const absent = missing.filter((kind) => !companions.includes(kind));
  if (missing.length === 0) return ['every kind of fault ran'];
  return [
    ...(absent.length > 0 ? [`faults that did not run: ${absent.join(', ')}`] : []),
    ...(companions.length > 0 ? [`faults that ran only during a membership change: ${companions.join(', ')}`] : []),
    'a longer run, such as --minutes 10, covers more',
  ];
}

function callLines({ calls }: History): string[] {
  const kinds = new Map<string, Map<string, number>>();
  for (const { request, outcome, reason } of calls) {
    const outcomes = kinds.get(request.kind) ?? new Map<string, number>();
    kinds.set(request.kind, outcomes);
    const name = reason === undefined ? outcome : `${outcome} ${reason}`;
    outcomes.set(name, (outcomes.get(name) ?? 0) + 1);
  }
  const lines = [...kinds].map(([kind, outcomes]) => {
    const told = [...outcomes].sort((a, b) => b[1] - a[1]).map(([outcome, count]) => `${count} ${outcome}`);
    return `  ${kind.padEnd(12)} ${told.join(', ')}`;
  });
  return [...lines, `  ${calls.length} calls`];
}

function memberLines({ memberChanges }: History): string[] {
  return (['added', 'removed', 'replaced'] as const).map((kind) => {
    const made = memberChanges.filter((change) => change.kind === kind);
    const told = made.length === 0 ? '' : `, each within ${spread(made.map(({ begin, end }) => end - begin))}`;
    return `  ${String(made.length).padStart(3)} ${kind}${told}`;
  });
}

function watchLines({ watched, watchedRegistry, sightings }: History): string[] {
  const line = (what: string, events: readonly Pick<Watched, 'watcher' | 'kind' | 'conflated' | 'resync'>[]) => {
    const of = (is: (event: (typeof events)[number]) => boolean) => events.filter(is).length;
    return (
      `  ${what.padEnd(12)} ${of(({ kind }) => kind === 'changes')} changes, ${of(({ conflated }) => conflated)} of them conflated, ` +
      `${of(({ kind }) => kind === 'progress')} of progress, ${of(({ resync }) => resync)} resyncs, by ${new Set(events.map(({ watcher }) => watcher)).size} watches`
    );
  };
  return [
    line('documents', watched),
    line('instances', watchedRegistry),
    `  ${sightings.length} sightings of instances`,
  ];
}

function faultLines(history: History): string[] {
  const acknowledged = acknowledgedWrites(history);
  const faults = [...history.faults].sort((a, b) => a.begin - b.begin);
  const rows = faults.map((fault, i) => ({
    kind: fault.kind,
    window: longestGap(acknowledged, fault, faults[i + 1]?.begin ?? Number.POSITIVE_INFINITY),
    recovery: fault.end - fault.healed,
  }));
  const kinds = [...new Set(rows.map(({ kind }) => kind))];
  const line = (name: string, chosen: typeof rows) => {
    const windows = chosen.map(({ window }) => window);
    const recoveries = chosen.map(({ recovery }) => recovery);
    const times = [median(windows) || 0, Math.max(0, ...windows), median(recoveries) || 0, Math.max(0, ...recoveries)];
    return row(name, String(chosen.length), ...times.map((time) => String(Math.round(time))));
  };
  return [
    ...kinds.map((kind) =>
      line(
        kind,
        rows.filter((row) => row.kind === kind),
      ),
    ),
    line('all', rows),
  ];
}

function row(name: string, ...cells: readonly string[]): string {
  const widths = [6, 12, 8, 17, 8];
  return `  ${name.padEnd(12)}${cells.map((cell, i) => cell.padStart(widths[i] ?? 0)).join('')}`;
}

function spread(times: readonly number[]): string {
  return `median ${ms(median(times) || 0)}, worst ${ms(Math.max(0, ...times))}`;
}

function ms(time: number): string {
  return `${Math.round(time)} ms`;
}
