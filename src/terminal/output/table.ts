import { controlCharacters, escapeOf } from '../../base/text/control-characters.js';
import { formatInstant } from '../../base/text/instant.js';

/** The room that tables have. */
export interface Layout {
  readonly width: number;
  /** False in a pipe, where `grep` and `awk` need each row on one line. */
  readonly wraps: boolean;
}

export const unlimited: Layout = { width: Number.POSITIVE_INFINITY, wraps: false };
let layout = unlimited;

/** Fits the tables that `render` formats, however deep in a command's helpers. It must be synchronous. */
export function withLayout<T>(wanted: Layout, render: () => T): T {
  const outer = layout;
  layout = wanted;
  try {
    return render();
  } finally {
    layout = outer;
  }
}

interface Column {
  /** The title, then one cell per row. */
  readonly cells: readonly string[];
  readonly isNumeric: boolean;
  width: number;
}

const gap = '  ';
/** Narrower text is hard to read. This also keeps sizes on one line. */
const minWrappedWidth = 20;

/**
 * Formats a table. Columns are padded to their widest cell and two spaces apart. Numbers are right-aligned. A table that
 * is too wide for the layout drops columns first, and then wraps between words. It never cuts or splits a word.
 *
 * @param header column titles
 * @param rows one cell per column; undefined is shown as "-"
 * @param optional the titles of the columns that may be dropped, least important first
 * @returns the lines, without a trailing newline
 */
export function table(
  header: readonly string[],
  rows: readonly (readonly Cell[])[],
  optional: readonly string[] = [],
): string {
  const all = header.map((title, at) =>
    columnOf(
      title,
      rows.map((row) => row[at]),
    ),
  );
  const columns = withoutMinorColumns(all, optional);
  if (layout.wraps) narrow(columns);
  return Array.from({ length: rows.length + 1 }, (_, row) => rowText(columns, row)).join('\n');
}

function columnOf(title: string, values: readonly Cell[]): Column {
  const cells = [title, ...values.map(text)];
  const given = values.filter((value) => value !== undefined);
  return {
    cells,
    isNumeric: given.length > 0 && given.every((value) => typeof value === 'number'),
    width: longest(cells),
  };
}

function withoutMinorColumns(all: readonly Column[], optional: readonly string[]): readonly Column[] {
  const isEmpty = ({ cells }: Column) => cells.length > 1 && cells.slice(1).every((cell) => cell === '-');
  const candidates = [
    ...(layout.wraps ? all.slice(1).filter(isEmpty) : []),
    ...optional.flatMap((title) => all.filter(({ cells }) => cells[0] === title)),
  ];
  return candidates.reduce((kept, minor) => (excessOf(kept) > 0 ? kept.filter((each) => each !== minor) : kept), all);
}

/** Narrows the widest columns. The first one names the row, and stays as it is. */
function narrow(columns: readonly Column[]): void {
  if (excessOf(columns) <= 0) return;
  const flexible = columns.slice(1).map((column) => {
    // A long word in the last column can stick out without moving any other cell.
    const words = column === columns.at(-1) ? [] : column.cells.flatMap(wordsOf).map((word) => word.trimEnd());
    const least = Math.max(minWrappedWidth, longest(words));
    column.width = Math.min(column.width, Math.max(least, layout.width));
    return { column, least };
  });
  while (excessOf(columns) > 0) {
    const [widest] = flexible
      .filter(({ column, least }) => column.width > least)
      .sort((a, b) => b.column.width - a.column.width);
    if (!widest) return;
    widest.column.width--;
  }
}

function rowText(columns: readonly Column[], row: number): string {
  const cells = columns.map(({ cells, width }) => wrapped(cells[row] ?? '', width));
  return Array.from({ length: longest(cells) }, (_, line) =>
    columns
      .map(({ isNumeric, width }, at) => (cells[at]?.[line] ?? '')[isNumeric ? 'padStart' : 'padEnd'](width))
      .join(gap)
      .trimEnd(),
  ).join('\n');
}

function wrapped(cell: string, width: number): string[] {
  if (cell.length <= width) return [cell];
  const lines: string[] = [];
  let line = '';
  for (const word of wordsOf(cell)) {
    if (line !== '' && (line + word).trimEnd().length > width) {
      lines.push(line.trimEnd());
      line = '';
    }
    line += word;
  }
  return [...lines, line.trimEnd()];
}

/** Splits after spaces, and after the commas of lists such as `a=1,b=2`. */
function wordsOf(cell: string): string[] {
  return cell.split(/(?<=[ ,])(?! )/);
}

function excessOf(columns: readonly Column[]): number {
  return columns.reduce((sum, { width }) => sum + width + gap.length, -gap.length) - layout.width;
}

function longest(items: readonly { readonly length: number }[]): number {
  return items.reduce((most, { length }) => Math.max(most, length), 0);
}

export type Cell = string | number | undefined;

/** Escapes control characters, so that a cell cannot break its row. */
function text(cell: Cell): string {
  if (cell === undefined || cell === '') return '-';
  return escapeControls(String(cell));
}

/** Escapes every control character, line breaks and tabs included, for text that must stay on one line. */
export function escapeControls(value: string): string {
  return value.replace(controlCharacters, (character) => layoutEscapes[character] ?? escapeOf(character, 0x100));
}

const layoutEscapes: Readonly<Record<string, string>> = { '\n': '\\n', '\t': '\\t' };

export { formatSize as size } from '../../base/text/size.js';

/** Formats a Unix time in milliseconds with formatInstant. Returns an empty string for 0. */
export function time(ms: number): string {
  return ms > 0 ? formatInstant(ms) : '';
}

/** Formats a count with a pluralized noun: "1 file", "2 files". Pass `plural` if adding an s does not form it. */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : plural}`;
}
