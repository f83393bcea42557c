/**
 * A metric condition is a PromQL query and a threshold, such as `sum(rate(errors[1m])) < 5`. We compare the threshold
 * ourselves, because Prometheus returns the same empty result for a false comparison as for missing data.
 */
import { limits } from '../../../../base/limits.js';
import { checkAtMost, invalidField } from '../../../../core/model/validate.js';

const groups = ['canary', 'control'] as const;
const attributes = ['names', 'ids', 'hosts', 'addresses'] as const;

export interface Variable {
  readonly group: (typeof groups)[number];
  readonly attribute: (typeof attributes)[number];
}

export interface MetricCondition {
  readonly query: string;
  /** The operator and the threshold, such as `< 5`. */
  readonly comparison: string;
  readonly variables: readonly Variable[];
  /** The longest range in the query. Until it has passed, the result includes data from before the release. */
  readonly rangeMs: number;
  holds(value: number): boolean;
}

const comparisons: Readonly<Record<string, (value: number, threshold: number) => boolean>> = {
  '<': (value, threshold) => value < threshold,
  '<=': (value, threshold) => value <= threshold,
  '>': (value, threshold) => value > threshold,
  '>=': (value, threshold) => value >= threshold,
  '==': (value, threshold) => value === threshold,
  '!=': (value, threshold) => value !== threshold,
};
const finalComparison = /([<>]=?|[=!]=)\s*([-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?)\s*$/i;
/** `$1`, which label_replace uses, is not a variable. */
const variable = /\$(?:\{([a-z_]\w*)\}|([a-z_]\w*))/gi;
const literalOrComment = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|#.*/g;
const token = new RegExp(`${literalOrComment.source}|${variable.source}`, 'gi');
const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000 };

/** @throws QuorateError INVALID_FIELD */
export function parseCondition(text: string, field = 'conditions'): MetricCondition {
  checkAtMost(field, text.length, 'characters', limits.releaseConditionLength);
  const source = text.replace(literalOrComment, (found) => (found.startsWith('#') ? '' : found));
  const match = finalComparison.exec(source);
  const compare = comparisons[match?.[1] ?? ''];
  const query = source.slice(0, match?.index).trim();
  if (!match || !compare || query === '')
    throw invalidField(field, 'must compare a PromQL query with a number, as in "QUERY < 0.5" or "(A) / (B) < 1.2"');
  if (/(?:^|[^~=])=\s*["'`]?\$\{?[a-z]/i.test(query))
    throw invalidField(field, 'must match a variable with =~, because it is a regular expression');
  const syntax = query.replace(literalOrComment, '');
  if (/[<>]|[=!]=/.test(topLevelOf(syntax)))
    throw invalidField(field, 'has more than one comparison: give each as a condition of its own');
  return {
    query,
    comparison: `${match[1]} ${Number(match[2])}`,
    variables: [...query.matchAll(variable)].map(([name]) => variableOf(name, field)),
    rangeMs: Math.max(0, ...[...syntax.matchAll(/\[\s*(\w+)/g)].map(([, range = '']) => durationOf(range))),
    holds: (value) => compare(value, Number(match[2])),
  };
}

/** Replaces each variable with a regular expression that matches exactly its values. */
export function expand({ query }: MetricCondition, valuesOf: (variable: Variable) => readonly string[]): string {
  const pattern = (name: string, backslash: string) =>
    `(?:${valuesOf(variableOf(name, 'conditions'))
      .map((value) => escaped(value, backslash))
      .join('|')})`;
  return query.replace(token, (found) => {
    if (found.startsWith('$')) return `"${pattern(found, '\\\\')}"`;
    return found.replace(variable, (name) => pattern(name, found.startsWith('`') ? '\\' : '\\\\'));
  });
}

/** Consumers choose their names, so no character of one may end a string or be an operator. */
function escaped(value: string, backslash: string): string {
  return value.replace(/[^\w:/@-]/gu, (character) =>
    character === '.' ? `${backslash}.` : `${backslash}x{${character.codePointAt(0)?.toString(16)}}`,
  );
}

function variableOf(written: string, field: string): Variable {
  const name = written.replace(/[${}]/g, '');
  for (const group of groups)
    for (const attribute of attributes) if (name === `${group}_${attribute}`) return { group, attribute };
  const known = attributes.map((attribute) => `$canary_${attribute}`).join(', ');
  throw invalidField(field, `has the unknown variable $${name}; use ${known}, or the same with $control`);
}

/** Removes everything in parentheses and braces. */
function topLevelOf(syntax: string): string {
  let depth = 0;
  return [...syntax]
    .filter((character) => {
      depth += Number('({'.includes(character)) - Number(')}'.includes(character));
      return depth === 0;
    })
    .join('');
}

function durationOf(range: string): number {
  const parts = [...range.matchAll(/(\d+)([a-z]*)/g)];
  const ms = parts.reduce((sum, [, n, unit]) => sum + Number(n) * (unitMs[unit || 's'] ?? limits.signalDelayMs), 0);
  return Math.min(ms, limits.signalDelayMs);
}
