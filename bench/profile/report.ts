import type { FunctionTime, Summary } from './cpu-profile.js';

/** The totals that the member recorded while it was profiled (agent.mjs). */
export interface Facts {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly collections: Readonly<Record<'minor' | 'major', { readonly count: number; readonly ms: number }>>;
}

/** Profile entries that do not represent work. */
const notWork = new Set(['(root)', '(idle)']);

/** Formats the summary for a terminal. Percentages are of non-idle time. */
export function report(summary: Summary, top: number): string {
  const busy = summary.whole - summary.idle;
  const line = (ms: number, text: string) => `${share(ms, busy).padStart(7)} ${ms.toFixed(0).padStart(7)} ms  ${text}`;
  const by = (key: 'self' | 'total') =>
    summary.functions
      .filter(({ name }) => !notWork.has(name))
      .sort((a: FunctionTime, b: FunctionTime) => b[key] - a[key])
      .slice(0, top)
      .map((one) => line(one[key], one.name));
  const files = [...summary.files]
    .filter(([file]) => file !== '')
    .sort((a, b) => b[1] - a[1])
    .slice(0, top)
    .map(([file, ms]) => line(ms, file));
  return [
    'Functions by self time:',
    ...by('self'),
    '',
    'Functions by total time:',
    ...by('total'),
    '',
    'Files by self time:',
    ...files,
    '',
    `busy ${busy.toFixed(0)} ms of ${summary.whole.toFixed(0)} ms: ${share(busy, summary.whole)}; ` +
      `idle ${share(summary.idle, summary.whole)}; garbage ${share(summary.garbage, busy)} of the busy time`,
  ].join('\n');
}

/** Formats the process-wide totals. `details` are the load's own measurements. */
export function reportFacts(facts: Facts, details: Readonly<Record<string, number>>): string {
  const { seconds, cpuSeconds, collections } = facts;
  const { minor, major } = collections;
  const { perSecond, ...others } = details;
  const each =
    perSecond === undefined ? '' : ` (${((1e6 * cpuSeconds) / seconds / perSecond).toFixed(1)} µs per request)`;
  const seen = Object.entries({ ...(perSecond === undefined ? {} : { perSecond }), ...others });
  return [
    `GC as counted by V8: ${minor.count} minor (mean ${(minor.ms / Math.max(1, minor.count)).toFixed(2)} ms), ${major.count} major (mean ${(major.ms / Math.max(1, major.count)).toFixed(2)} ms), ${share((minor.ms + major.ms) / 1_000, seconds)} of the time`,
    `CPU time of all threads: ${share(cpuSeconds, seconds)} of one core${each}`,
    `the load, while profiled: ${seen.map(([name, value]) => `${name} ${value.toFixed(2)}`).join(', ')}`,
  ].join('\n');
}

function share(part: number, whole: number): string {
  return `${((100 * part) / whole).toFixed(1)} %`;
}
