/**
 * A metric condition is a PromQL query and a threshold, such as `sum(rate(errors[1m])) < 5`. We compare the threshold
 * ourselves, because Prometheus returns the same empty result for a false comparison as for missing data.
 */
import { limits } from '../base/limits.js';
import { checkAtMost, invalidField } from '../core/model/validate.js';

const groups = ['canary', 'control'] as const;
const attributes = ['names', 'ids', 'hosts', 'addresses'] as const;

export interface Variable {
  readonly group: (typeof groups)[number];
  readonly attribute: (typeof attributes)[number];
}

export interface Selector {
  /** With variables, and without a range. */
  readonly query: string;
  /** The label that is matched against a canary variable. */
  readonly match?: LabelMatch | undefined;
}

interface LabelMatch {
  /** The label's name in results. */
  readonly label: string;
  /** The name as the query spells it, which may be in quotes. */
  readonly written: string;
  readonly attribute: Variable['attribute'];
}

export interface MetricCondition {
  readonly query: string;
  /** The operator and the threshold, such as `< 5`. */
  readonly comparison: string;
  readonly variables: readonly Variable[];
  /** The longest range in the query. Until it has passed, the result includes data from before the release. */
  readonly rangeMs: number;
  /** True if a shorter range makes the value smaller, as with `increase`. */
  readonly growsWithRange: boolean;
  /** The series that the query reads: those of the canaries if it selects any, and otherwise the general ones. */
  readonly selectors: readonly Selector[];
  /** A canary variable outside any label matcher. Nothing then shows which canaries the result covers. */
  readonly unmatched: Variable | undefined;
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
const range = new RegExp(`${literalOrComment.source}|\\[\\s*(\\w+)([^\\]]*\\])(\\s*(?:offset\\b|@))?`, 'gi');
const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5, w: 6048e5, y: 31536e6 };
const literal = literalOrComment.source.replace('|#.*', '');
/** Everything in which a word is not a metric name, and then a vector selector. */
const selector = new RegExp(
  `${literal}|\\[[^\\]]*\\]|\\b(?:by|without|on|ignoring|group_left|group_right)\\s*\\([^)]*\\)|[\\d$][\\w.]*|` +
    `[a-z_:][\\w:]*\\s*(?=\\(|by\\b|without\\b)|((?:[a-z_:][\\w:.]*\\s*)?\\{(?:${literal}|\\$\\{\\w+\\}|[^}"'\`])*\\}|[a-z_:][\\w:.]*)`,
  'gi',
);
const keyword = /^(?:and|or|unless|bool|offset|atan2|inf|nan|group_left|group_right)$/i;
/**
 * A word or a string, and the rest of a label matcher if one follows. Prometheus 3 quotes a label such as
 * "k8s.pod.name", and VictoriaMetrics also accepts it without quotes.
 */
const matcher = new RegExp(`(${literal}|(?:[\\p{L}\\w.:]|\\\\.)+)(?:\\s*([=!]~)\\s*(${literal}|\\$\\{?\\w+))?`, 'gu');
const maxSelectors = 4;
const defaultResolutionMs = 60_000;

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
    rangeMs: Math.max(0, ...[...syntax.matchAll(/\[\s*(\w+)/g)].map(([, length = '']) => durationOf(length))),
    growsWithRange: /\b(?:increase|delta|changes|resets|(?:sum|count)_over_time)\s*\(/.test(syntax),
    selectors: selectorsOf(query),
    unmatched: canaryVariableIn(query.replace(matcher, (found, _label, operator) => (operator ? '' : found))),
    holds: (value) => compare(value, Number(match[2])),
  };
}

/** Replaces each variable with a regular expression that matches exactly its values. */
export function expand(
  { query }: Pick<MetricCondition, 'query'>,
  valuesOf: (variable: Variable) => readonly string[],
): string {
  const pattern = (name: string, backslash: string) =>
    `(?:${valuesOf(variableOf(name, 'conditions'))
      .map((value) => escaped(value, backslash))
      .join('|')})`;
  return query.replace(token, (found) => {
    if (found.startsWith('$')) return `"${pattern(found, '\\\\')}"`;
    return found.replace(variable, (name) => pattern(name, found.startsWith('`') ? '\\' : '\\\\'));
  });
}

/** Shortens the query's ranges, so that they do not reach back to before the release. One with an offset is meant to. */
export function withRangesUpTo({ query }: MetricCondition, ms: number): Pick<MetricCondition, 'query'> {
  const shortened = (found: string, length?: string, rest = '', offset?: string) => {
    // A subquery that is shorter than its resolution may have no point at all.
    const leastMs = rest.includes(':') ? durationOf(rest) || defaultResolutionMs : 1_000;
    const keptMs = Math.max(ms, leastMs);
    return length && !offset && durationOf(length) > keptMs ? `[${Math.floor(keptMs / 1_000)}s${rest}` : found;
  };
  return { query: query.replace(range, shortened) };
}

function selectorsOf(query: string): Selector[] {
  const texts = new Set([...query.matchAll(selector)].flatMap(([, text]) => (text && !keyword.test(text) ? text : [])));
  const all = [...texts].map((text) => ({ query: text, match: labelMatchOf(text) }));
  const own = all.filter(({ match }) => match);
  return (own.length > 0 ? own : all.filter((each) => !each.query.match(variable))).slice(0, maxSelectors);
}

function labelMatchOf(series: string): LabelMatch | undefined {
  for (const [, written = '', operator, pattern = ''] of series.matchAll(matcher)) {
    const found = operator === '=~' && canaryVariableIn(pattern);
    if (found) return { label: unquoted(written), written, attribute: found.attribute };
  }
  return undefined;
}

function canaryVariableIn(text: string): Variable | undefined {
  const [name] = /\$\{?canary_\w+/.exec(text) ?? [];
  return name === undefined ? undefined : variableOf(name, 'conditions');
}

function unquoted(label: string): string {
  const name = /^["'`]/.test(label) ? label.slice(1, -1) : label;
  return label.startsWith('`') ? name : name.replace(/\\(.)/g, '$1');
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

function durationOf(length: string): number {
  const parts = [...length.matchAll(/(\d+)([a-z]*)/g)];
  return parts.reduce((sum, [, n, unit]) => sum + Number(n) * (unitMs[unit || 's'] ?? limits.signalDelayMs), 0);
}
