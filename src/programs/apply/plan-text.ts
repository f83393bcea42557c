/** Formats a plan as text, Markdown or JSON. Names and values come from files and from other users, so they stay text. */
import type { ResourceRef } from '../../core/model/ownership.js';
import { type Color, paint } from '../../terminal/output/colors.js';
import { counted, escapeControls } from '../../terminal/output/table.js';
import { type Change, idOf } from './change.js';
import type { Plan } from './plan.js';
import { type Problem, problemLine } from './problems.js';

const signs = { create: '+', update: '~', delete: '-', abort: '!', withdraw: '!' } as const;
const colors: Readonly<Record<string, Color>> = { '+': 'green', '-': 'red', '~': 'yellow', '!': 'yellow', '@': 'cyan' };
/** GitHub rejects a comment of more than 65,536 characters. */
const maxMarkdownLength = 60_000;
const maxMarkdownDiffLines = 200;
const maxMarkdownLineLength = 500;

export function planText(plan: Plan, { diffs, colours }: { diffs: boolean; colours: boolean }): string {
  const painted = (line: string) => paint(line, colors[line.charAt(0)], colours);
  // The bar keeps a line of a document from being read as a command by a CI runner, which ignores leading spaces.
  const linesOf = (change: Change) => [
    painted(changeLine(change)),
    ...(diffs ? change.diff.map((line) => `    | ${painted(diffLine(line))}`) : []),
  ];
  const lines = [...plan.changes.flatMap(linesOf), ...keptLines(plan), ...lossLines(plan).map(painted)];
  return [...lines, ...(lines.length > 0 ? [''] : []), summaryOf(plan)].join('\n');
}

export function planMarkdown(plan: Plan, { diffs }: { diffs: boolean }): string {
  const parts = [
    `### Plan for ${code(plan.directory)} on cluster ${code(plan.cluster.name || plan.cluster.id)}`,
    summaryOf(plan),
  ];
  let room = maxMarkdownLength;
  const add = (lines: readonly string[], language: string, share: number) => {
    const shown = fitting(lines, room * share);
    const omitted = lines.length - shown.length;
    const block = fenced(omitted > 0 ? [...shown, `(${counted(omitted, 'more line')})`] : shown, language);
    room -= block.length;
    return block;
  };
  if (plan.warnings.length > 0)
    parts.push(
      add(
        plan.warnings.map((each) => escapeControls(`warning: ${each}`)),
        'text',
        0.1,
      ),
    );
  if (plan.losses.length > 0) parts.push(add(lossLines(plan), 'diff', 0.2));
  const overview = [...plan.changes.map(changeLine), ...keptLines(plan)];
  if (overview.length > 0) parts.push(add(overview, 'diff', 0.5));
  const changes = diffs ? plan.changes.filter(({ diff }) => diff.length > 0) : [];
  for (const [at, change] of changes.entries()) {
    const shown = change.diff.slice(0, maxMarkdownDiffLines).map((line) => shortened(diffLine(line)));
    if (shown.length < change.diff.length) shown.push(`(${counted(change.diff.length - shown.length, 'more line')})`);
    const section = `#### ${code(idOf(change))}\n\n${fenced(fitting(shown, maxMarkdownLength / 4), 'diff')}`;
    room -= section.length + 2;
    parts.push(room > 0 ? section : `${counted(changes.length - at, 'more diff')} did not fit.`);
    if (room <= 0) break;
  }
  return parts.join('\n\n');
}

export function problemsMarkdown(problems: readonly Problem[]): string {
  const lines = fitting(
    problems.map((each) => shortened(problemLine(each))),
    maxMarkdownLength,
  );
  return `### The plan has ${counted(problems.length, 'problem')}\n\n${fenced(lines, 'text')}`;
}

export function planJson(
  { directory, cluster, changes, adopted, kept, losses, warnings }: Plan,
  { diffs }: { diffs: boolean },
) {
  const plain = ({ kind, name }: ResourceRef) => ({ kind, name });
  return {
    directory,
    cluster,
    changes: changes.map(({ kind, name, action, notes, diff, pending, deferred, fingerprint }) => ({
      kind,
      name,
      action,
      notes,
      diff: diffs ? diff : undefined,
      pending,
      deferred: deferred || undefined,
      fingerprint,
    })),
    adopted: adopted.map(plain),
    kept: kept.map(plain),
    losses,
    warnings,
  };
}

export function changeLine(change: Change): string {
  const { action, pending, deferred } = change;
  const state = pending ? [`pending in ${pending.kind} ${pending.id}`] : deferred ? ['after a release or review'] : [];
  const notes = [...change.notes, ...state].join('; ');
  return escapeControls(`${signs[action]} ${action} ${idOf(change)}${notes && `  (${notes})`}`);
}

function keptLines({ kept, disowns }: Plan): string[] {
  const disowned = new Set(disowns.map(idOf));
  const line = (id: string) =>
    disowned.has(id)
      ? `  disown ${id}  (stays in the cluster)`
      : `  keep ${id}  (not in the directory; --prune deletes it)`;
  return kept.map((each) => escapeControls(line(idOf(each))));
}

function lossLines({ losses }: Plan): string[] {
  return losses.map((loss) => escapeControls(`! access lost by ${loss}`));
}

function summaryOf({ changes, adopted, kept }: Plan): string {
  const counts = Object.keys(signs).flatMap((action) => {
    const count = changes.filter((each) => each.action === action && !each.pending).length;
    return count > 0 ? `${count} to ${action}` : [];
  });
  const pending = changes.filter((each) => each.pending).length;
  if (pending > 0) counts.push(`${pending} pending`);
  const adoption = adopted.length > 0 ? ` Applying it adopts ${counted(adopted.length, 'existing resource')}.` : '';
  const state = kept.length > 0 ? 'has everything in' : 'matches';
  return `${counts.length > 0 ? `Plan: ${counts.join(', ')}.` : `No changes: the cluster ${state} the directory.`}${adoption}`;
}

function diffLine(line: string): string {
  return line.split('\t').map(escapeControls).join('\t');
}

function shortened(line: string): string {
  return line.length > maxMarkdownLineLength ? `${line.slice(0, maxMarkdownLineLength)}…` : line;
}

function fitting(lines: readonly string[], maxLength: number): readonly string[] {
  let length = 0;
  const end = lines.findIndex((line) => {
    length += line.length + 1;
    return length > maxLength;
  });
  return end < 0 ? lines : lines.slice(0, end);
}

/** Returns more backticks than the text has in a row, so that it cannot end its own code span or block. */
function backticks(text: string, atLeast: number): string {
  return '`'.repeat((text.match(/`+/g) ?? []).reduce((most, run) => Math.max(most, run.length + 1), atLeast));
}

function code(text: string): string {
  const marks = backticks(text, 1);
  const padding = text.includes('`') ? ' ' : '';
  return marks + padding + escapeControls(text) + padding + marks;
}

function fenced(lines: readonly string[], language: string): string {
  const text = lines.join('\n');
  const fence = backticks(text, 3);
  return `${fence}${language}\n${text}\n${fence}`;
}
