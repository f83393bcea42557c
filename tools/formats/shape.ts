/** The structure of a JSON format, without anything that only the source code has: names, comments and order. */
import { absent, type Composite, type Group, type JsonType } from './declarations.js';

/** The alternatives of a value, as in JsonType. */
export type Shape = readonly (string | Steps)[];

/** The parts of a composite, by the step that leads to each: `.name` and `.*` in an object, `[0]` and `[*]` in an array. */
export interface Steps {
  readonly [step: string]: Shape;
}

/** Returns the shape of each format, by its group and name. */
export function shapesOf(groups: readonly Group[]): Steps {
  return sorted(
    groups.flatMap((group) => group.formats.map(({ name, type }) => [`${group.name}[${name}]`, shapeOf(type)])),
  );
}

export function shapeOf({ alternatives }: JsonType, enclosing: readonly Composite[] = []): Shape {
  const shapes = alternatives.map((each) => (typeof each === 'string' ? each : stepsOf(each, enclosing)));
  const distinct = sorted(shapes.map((each) => [JSON.stringify(each), each]));
  return Object.values(distinct);
}

function stepsOf(composite: Composite, enclosing: readonly Composite[]): string | Steps {
  if (enclosing.includes(composite)) return `recursion ${enclosing.length - enclosing.indexOf(composite)}`;
  const steps = composite.fields.map(({ name, type }) => {
    const step = composite.kind === 'object' ? `.${name}` : `[${name}]`;
    return [step, shapeOf(type, [...enclosing, composite])] as const;
  });
  // A field such as `other?: never` is never written.
  return sorted(steps.filter(([, shape]) => shape.some((each) => each !== absent)));
}

function sorted<T>(entries: readonly (readonly [string, T])[]): Record<string, T> {
  return Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

export interface Difference {
  /** Such as `commands[webhookReport].reports[*].id`, or `….status = "UP"` for one value of a field. */
  readonly path: string;
  /** Every change but `added` makes released JSON invalid. */
  readonly change: 'added' | 'removed' | 'made required' | 'added as required';
}

export function differencesOf(released: Steps, current: Steps): Difference[] {
  const all = betweenSteps(released, current, '');
  // The variants of a union often share a field.
  return [...new Map(all.map((each) => [`${each.path} ${each.change}`, each])).values()];
}

function betweenSteps(before: Steps, after: Steps, path: string): Difference[] {
  return Object.keys({ ...before, ...after }).flatMap((step): Difference[] => {
    const [from, to] = [before[step], after[step]];
    if (from && to) return betweenShapes(from, to, path + step);
    if (!to) return [{ path: path + step, change: 'removed' }];
    return [{ path: path + step, change: path === '' || to.includes(absent) ? 'added' : 'added as required' }];
  });
}

function betweenShapes(before: Shape, after: Shape, path: string): Difference[] {
  const [from, to] = [without(before, after), without(after, before)];
  const differences: Difference[] = [];
  const unmatched = new Set(to);
  for (const old of from) {
    const match = typeof old === 'string' ? undefined : closest(old, to, path);
    if (match) {
      unmatched.delete(match.steps);
      differences.push(...match.differences);
    } else if (old === absent) differences.push({ path, change: 'made required' });
    else differences.push({ path: `${path} = ${labelOf(old)}`, change: 'removed' });
  }
  for (const added of unmatched) differences.push({ path: `${path} = ${labelOf(added)}`, change: 'added' });
  return differences;
}

function without(shape: Shape, others: Shape): Shape {
  const known = new Set(others.map((each) => JSON.stringify(each)));
  return shape.filter((each) => !known.has(JSON.stringify(each)));
}

/** Variants have no identity, so a changed one is compared with the one that it most resembles. */
function closest(old: Steps, candidates: Shape, path: string) {
  const breaking = (differences: readonly Difference[]) =>
    differences.filter(({ change }) => change !== 'added').length;
  return candidates
    .filter((each) => typeof each !== 'string')
    .map((steps) => ({ steps, differences: betweenSteps(old, steps, path) }))
    .sort((a, b) => breaking(a.differences) - breaking(b.differences) || a.differences.length - b.differences.length)
    .at(0);
}

/** Names a variant by its fields that have only literal values, or else by all of its fields. */
function labelOf(alternative: string | Steps): string {
  if (typeof alternative === 'string') return alternative;
  const tags = Object.entries(alternative).flatMap(([step, shape]) =>
    shape.every((each) => typeof each === 'string' && each.startsWith('"')) ? `${step}=${shape.join('|')}` : [],
  );
  return `{${(tags.length > 0 ? tags : Object.keys(alternative)).join(' ')}}`;
}
