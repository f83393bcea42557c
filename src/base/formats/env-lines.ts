/** Orders the lines of an env file for their references, which shells and dotenv libraries resolve from top to bottom. */
import { present } from '../assert.js';
import { groupBy } from '../collections/group-by.js';
import type { EnvLine } from './assignments.js';

/** Returns the line without its comment. */
export function assignmentText({ written, comment, isExported }: EnvLine, mustExport: boolean): string {
  return (mustExport && !isExported ? 'export ' : '') + written.slice(0, written.length - comment.length);
}

/** Matches an escape, `$$`, an arithmetic expression or a reference. */
const expansion = /\\.|\$\$|\$\(\(([^)]*)|\$\{?([A-Za-z_]\w*)/gs;

function referencesOf({ key, literal }: EnvLine): string[] {
  const names = [...literal.replace(/^'[^']*'/, '').matchAll(expansion)].flatMap(
    ([, arithmetic, name]) => arithmetic?.match(/\b[A-Za-z_]\w*/g) ?? name ?? [],
  );
  // `PORT=${PORT:-80}` is a default for the environment. After an earlier line for PORT, it would have no effect.
  const isDefault = /^"?\$\{(\w+):?[-=?](?:[^{}]|\{[^{}]*\})*\}"?$/.exec(literal)?.[1] === key;
  return isDefault ? names.slice(1) : names;
}

/** The lines that remain of a variable, or of several that use each other. They are in their original order. */
export interface EnvGroup {
  readonly lines: readonly EnvLine[];
  /** If the group has left its position, the variable that it had to move behind. */
  readonly movedAfter: string | undefined;
}

/**
 * Drops overridden lines, and orders the rest. A variable keeps the position of its first line, unless it uses one that
 * ends up further down. A line that uses its own variable, even through others, keeps the line before it.
 * @param isOverride whether a line may also use variables that are defined only after it
 */
export function arrangeEnv(lines: readonly EnvLine[], isOverride: (line: EnvLine) => boolean): EnvGroup[] {
  const uses = referredLines(lines, isOverride);
  const last = new Map(lines.map((line) => [line.key, line]));
  const keys = [...last.keys()];
  const positions = new Map(keys.map((key, at) => [key, at]));
  const kept = new Set(last.values());
  const usedBy = (users: readonly EnvLine[] = []) => users.flatMap((line) => [...(uses.get(line)?.keys() ?? [])]);

  let components: ReadonlyMap<string, Component>;
  // A kept line has references of its own, which can close further cycles.
  for (let size = -1; ; ) {
    const byKey = groupBy(kept, ({ key }) => key);
    components = componentsOf(keys, (key) => usedBy(byKey.get(key)));
    if (size === kept.size) break;
    size = kept.size;
    for (const line of kept)
      for (const [key, earlier] of uses.get(line) ?? [])
        if (earlier && components.get(key) === components.get(line.key)) kept.add(earlier);
  }

  const members = groupBy(
    lines.filter((line) => kept.has(line)),
    ({ key }) => components.get(key)?.[0] ?? key,
  );
  const ranks = new Map<Component | undefined, number>();
  const groups = [...new Set(components.values())].map((component) => {
    const group = present(members.get(component[0] ?? ''), 'every variable keeps a line');
    const position = component.reduce((max, key) => Math.max(max, positions.get(key) ?? 0), 0);
    const rank = usedBy(group).reduce((max, key) => Math.max(max, ranks.get(components.get(key)) ?? 0), position);
    ranks.set(component, rank);
    return { lines: group, rank, movedAfter: rank > position ? keys[rank] : undefined };
  });
  return groups.sort((a, b) => a.rank - b.rank);
}

/** Returns the variables that each line uses, with their last line before it. */
function referredLines(lines: readonly EnvLine[], isOverride: (line: EnvLine) => boolean) {
  const defined = new Set(lines.map(({ key }) => key));
  const latest = new Map<string, EnvLine>();
  const uses = new Map<EnvLine, ReadonlyMap<string, EnvLine | undefined>>();
  for (const line of lines) {
    const known = isOverride(line) ? defined : latest;
    const names = referencesOf(line).filter((name) => known.has(name));
    if (names.length > 0) uses.set(line, new Map(names.map((name) => [name, latest.get(name)])));
    latest.set(line.key, line);
  }
  return uses;
}

type Component = readonly string[];

/** Finds strongly connected components with Tarjan's algorithm. Each comes after those that it reaches. */
function componentsOf(keys: readonly string[], next: (key: string) => readonly string[]): Map<string, Component> {
  const components = new Map<string, Component>();
  const stack: string[] = [];
  const depths = new Map<string, number>();
  const visit = (key: string): number => {
    if (components.has(key)) return Number.POSITIVE_INFINITY;
    const known = depths.get(key);
    if (known !== undefined) return known;
    const depth = stack.push(key) - 1;
    depths.set(key, depth);
    const lowest = next(key).reduce((min, each) => Math.min(min, visit(each)), depth);
    const component = lowest === depth ? stack.splice(depth) : [];
    for (const each of component) components.set(each, component);
    return lowest;
  };
  for (const key of keys) visit(key);
  return components;
}
