/** Edits TOML, properties and env files in place, keeping their comments and layout. The caller verifies the result. */
import { type Assignment, type EnvLine, readEnv, readProperties } from '../formats/assignments.js';
import { arrangeEnv, assignmentText } from '../formats/env-lines.js';
import { isScalar, type Node } from '../formats/node.js';
import { inline, keyText, tomlTokens } from '../formats/toml.js';
import { nextLine, type Splice, spliced, withoutLines } from './splice.js';

export interface PathChange {
  readonly path: readonly string[];
  /** Undefined removes the value. */
  readonly value: Node | undefined;
}

export function editProperties(text: string, changes: readonly PathChange[]): string {
  return editAssignments(text, readProperties(text).flat(), changes, (_old, line) => line);
}

/** A changed line keeps its `export` and its comment. */
export function editEnv(text: string, changes: readonly PathChange[]): string {
  const lines = readEnv(text);
  const last = new Map(lines.map((line) => [line.key, line]));
  const edited = editAssignments(text, lines, changes, (old, line) => {
    const [copied] = readEnv(line);
    // An earlier line for the same variable may be what the last one extends.
    return copied && last.get(old.key) === old ? assignmentText(copied, old.isExported) + old.comment : old.written;
  });
  // In a file that assigns a variable twice, other lines may depend on being between the two.
  return last.size < lines.length ? edited : inOrderOfUse(edited, new Set(changes.map(({ path }) => path[0])));
}

/** Moves the copied lines after the variables that they use, as a merge does. */
function inOrderOfUse(text: string, copied: ReadonlySet<string | undefined>): string {
  const lines = readEnv(text);
  const rangeOf = ({ offset, written }: EnvLine) => withoutLines(text, offset, offset + written.length);
  const ends = new Map<string | undefined, number>(lines.map((line) => [line.key, rangeOf(line)[1]]));
  const splices = arrangeEnv(lines, ({ key }) => copied.has(key)).flatMap(({ lines: moved, movedAfter }): Splice[] => {
    const at = ends.get(movedAfter);
    return at === undefined ? [] : moved.flatMap((line) => [rangeOf(line), [at, at, `${line.written}\n`]]);
  });
  return spliced(text, splices);
}

function editAssignments<Line extends Assignment>(
  text: string,
  assignments: readonly Line[],
  changes: readonly PathChange[],
  replacement: (old: Line, line: string) => string,
): string {
  const lines = new Map(
    changes.map(({ path, value }) => [path[0], value && isScalar(value) ? value.source?.text : undefined]),
  );
  const edit = (old: Line): Splice => {
    const { key, offset, written } = old;
    const line = lines.get(key);
    const end = offset + written.length;
    return line === undefined ? withoutLines(text, offset, end) : [offset, end, replacement(old, line)];
  };
  const existing = new Set<string | undefined>(assignments.map(({ key }) => key));
  const added = [...lines].map(([key, line]) => (existing.has(key) ? '' : `${line}\n`));
  return spliced(text, assignments.filter(({ key }) => lines.has(key)).map(edit)) + added.join('');
}

export function editToml(text: string, changes: readonly PathChange[]): string {
  const { values, tableEnds } = outlineOf(text);
  const splices: Splice[] = [];
  const newTables = new Map<string, string>();
  for (const { path, value } of changes) {
    const range = values.get(dotted(path));
    if (range) splices.push(value ? [...range, inline(value)] : withoutLines(text, ...range));
    if (range || !value) continue;
    const table = dotted(path.slice(0, -1));
    const line = `${dotted(path.slice(-1))} = ${inline(value)}\n`;
    const end = tableEnds.get(table);
    if (end === undefined) newTables.set(table, (newTables.get(table) ?? `\n[${table}]\n`) + line);
    else splices.push([end, end, line]);
  }
  return spliced(text, splices) + [...newTables.values()].join('');
}

function dotted(path: readonly string[]): string {
  return path.map(keyText).join('.');
}

/** Finds the range of each value, and the line after each table's last statement, by their dotted names. */
function outlineOf(text: string) {
  const values = new Map<string, readonly [number, number]>();
  const tableEnds = new Map([['', 0]]);
  const keysOf = (tokens: readonly RegExpExecArray[]) =>
    tokens.flatMap(([token]) => (/^["']/.test(token) ? token.slice(1, -1) : (token.match(/[\w-]+/g) ?? [])));
  let table: string[] = [];
  for (const tokens of statementsOf(text)) {
    const last = tokens.at(-1);
    const end = last ? last.index + last[0].length : 0;
    const equals = tokens.findIndex(([token]) => token === '=');
    const value = equals < 0 ? undefined : tokens[equals + 1];
    if (value) values.set(dotted([...table, ...keysOf(tokens.slice(0, equals))]), [value.index, end]);
    else table = keysOf(tokens);
    tableEnds.set(dotted(table), nextLine(text, end));
  }
  return { values, tableEnds };
}

/** Yields the tokens of each table header and assignment, without comments. */
function* statementsOf(text: string): Generator<RegExpExecArray[]> {
  let tokens: RegExpExecArray[] = [];
  let depth = 0;
  for (const match of text.matchAll(tomlTokens)) {
    const [token] = match;
    if (token === '[' || token === '{') depth++;
    if (token === ']' || token === '}') depth--;
    if (token !== '\n' && !token.startsWith('#')) tokens.push(match);
    else if (depth === 0 && tokens.length > 0) {
      yield tokens;
      tokens = [];
    }
  }
}
