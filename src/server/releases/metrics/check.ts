/**
 * Evaluates the metric conditions of a release, for each service by itself. A condition vouches for a canary only with
 * a number that comes from that canary's own samples, taken after it got the release.
 */
import { limits } from '../../../base/limits.js';
import type { Release } from '../../../core/model/releases/release.js';
import { invalidField } from '../../../core/model/validate.js';
import { expand, type MetricCondition, parseCondition, withRangesUpTo } from '../../../validation/metric-condition.js';
import { type Cohort, wasFailing } from '../cohort.js';
import type { ExaminedConsumer } from '../consumer-health.js';
import { type Explanation, joined } from '../explanation.js';
import type { Observations } from '../observations.js';
import type { MetricSource, QueryResult } from './prometheus.js';
import { attributeOf, ownersOf, queriesFor, sampleAges } from './queries.js';

/**
 * What the conditions say about a canary, from the worst to the best:
 * - `vanished`: it had series before the release, and has had none for long.
 * - `inconclusive`: Prometheus gave no usable answer.
 * - `missing`: it had series before the release, but has no new samples yet.
 * - `pending`: there is not enough data yet.
 */
const kinds = ['violated', 'vanished', 'inconclusive', 'missing', 'pending', 'met'] as const;

interface Outcome extends Explanation {
  readonly kind: (typeof kinds)[number];
  readonly value?: number | undefined;
}

export interface ServiceMetrics {
  /** Has the canaries and the withheld consumers to which a condition applies. */
  readonly byConsumer: ReadonlyMap<string, Outcome>;
  /** Describes an inconclusive condition. */
  readonly hold?: Explanation | undefined;
  /** True if the control group violates a condition that the canaries do. */
  readonly isControlViolated: boolean;
  /** True if the canaries violated such a condition before the release too. */
  readonly wasViolated: boolean;
  /** How long a canary must have had the release before the results reflect it. */
  readonly delayMs: number;
}

export const noMetrics: ServiceMetrics = {
  byConsumer: new Map(),
  isControlViolated: false,
  wasViolated: false,
  delayMs: 0,
};

export interface MetricFindings {
  readonly byService: ReadonlyMap<string, ServiceMetrics>;
  /** For each condition, the value that is closest to violating it. */
  readonly values: readonly (number | null)[];
}

type Consumers = readonly ExaminedConsumer[];
type Timing = Pick<Observations, 'runningMs' | 'versionAge' | 'startedMs' | 'hasHadRival'>;

interface Evaluation {
  readonly source: MetricSource;
  readonly condition: MetricCondition;
  readonly timing: Timing;
  readonly beganAtMs: number;
  /** In a retry, a violation from before may be the release's own. */
  readonly isRetry?: boolean;
}

const notConfigured = 'an administrator must set releases.prometheus.url in cluster.yml';
/** Series count as gone after two and a half of Prometheus' default scrape intervals. */
const vanishedMs = 150_000;
/** A few consumers of the control group show whether a service exports a metric at all. */
const sampledControls = 3;

export async function checkMetrics(
  source: MetricSource | undefined,
  { guard, beganAtMs, undo }: Pick<Release, 'guard' | 'beganAtMs' | 'undo'>,
  cohorts: readonly Cohort[],
  timing: Timing,
): Promise<MetricFindings> {
  const conditions = (guard?.conditions ?? []).map((text) => parseCondition(text));
  if (conditions.length === 0) return { byService: new Map(), values: [] };
  const isRetry = undo?.resumedAt !== undefined;
  const results = await Promise.all(
    conditions.map((condition) =>
      evaluate({ source: forOneRound(source), condition, timing, beganAtMs, isRetry }, cohorts),
    ),
  );
  const delayMs = Math.min(limits.signalDelayMs, Math.max(...conditions.map(({ rangeMs }) => rangeMs)));
  const summarize = (cohort: Cohort): ServiceMetrics => {
    const byConsumer = new Map<string, Outcome>();
    for (const { name } of cohort.consumers)
      for (const [at, { outcomes }] of results.entries()) {
        const outcome = outcomes.get(name);
        if (outcome && isWorse(outcome, byConsumer.get(name))) byConsumer.set(name, described(outcome, at));
      }
    const hold = cohort.canaries.map(({ name }) => byConsumer.get(name)).find((each) => each?.kind === 'inconclusive');
    const isControlViolated = results.some(({ violatedControls }) => violatedControls.has(cohort.name));
    const wasViolated = results.some(({ violatedBefore }) => violatedBefore.has(cohort.name));
    return { byConsumer, hold, isControlViolated, wasViolated, delayMs };
  };
  return {
    byService: new Map(cohorts.map((cohort) => [cohort.name, summarize(cohort)])),
    values: results.map(({ value = Number.NaN }) => (Number.isFinite(value) ? rounded(value) : null)),
  };
}

/** Evaluates the conditions as they are now, and describes those that do not hold. */
export async function describeConditions(
  source: MetricSource | undefined,
  conditions: readonly string[],
  cohorts: readonly Cohort[],
): Promise<string[]> {
  const always = Number.POSITIVE_INFINITY;
  const timing = {
    runningMs: () => always,
    versionAge: () => ({ ms: always, isExact: true }),
    startedMs: () => undefined,
    hasHadRival: false,
  };
  const describe = async (text: string, at: number) => {
    const evaluation = { source: forOneRound(source), condition: parseCondition(text), timing, beganAtMs: Date.now() };
    const [worst] = [...(await evaluate(evaluation, cohorts)).outcomes.values()].sort((a, b) => rankOf(a) - rankOf(b));
    return worst && worst.kind !== 'met' ? joined(described(worst, at)) : [];
  };
  return (await Promise.all(conditions.map(describe))).flat();
}

/**
 * Has Prometheus parse the conditions, so that a typo fails the request. An outage of Prometheus does not.
 * @throws QuorateError INVALID_FIELD
 */
export async function checkQueries(
  source: MetricSource | undefined,
  conditions: readonly string[] = [],
): Promise<void> {
  const check = async (text: string, at: number): Promise<void> => {
    if (!source) throw invalidField(`conditions[${at}]`, `needs Prometheus: ${notConfigured}`);
    const result = await source.query(expand(parseCondition(text), () => ['example']));
    if (result.kind === 'invalid') throw invalidField(`conditions[${at}]`, `is not valid: ${result.why}`);
  };
  await Promise.all(conditions.map(check));
}

/** Asks each query once, and no more after Prometheus has failed, so that a timeout delays the round only once. */
function forOneRound(source: MetricSource | undefined): MetricSource {
  const results = new Map<string, Promise<QueryResult>>();
  let failure: QueryResult | undefined = source ? undefined : { kind: 'failed', why: notConfigured };
  const ask = async (query: string, atMs?: number): Promise<QueryResult> => {
    const result = failure ?? (await source?.query(query, atMs)) ?? { kind: 'values', values: [] };
    if (result.kind === 'failed') failure = result;
    return result;
  };
  return {
    query(query, atMs) {
      const result = results.get(`${atMs} ${query}`) ?? ask(query, atMs);
      results.set(`${atMs} ${query}`, result);
      return result;
    },
  };
}

async function evaluate(evaluation: Evaluation, cohorts: readonly Cohort[]) {
  const { source, condition, timing, beganAtMs } = evaluation;
  const outcomes = new Map<string, Outcome>();
  const [violatedControls, violatedBefore] = [new Set<string>(), new Set<string>()];
  const values: number[] = [];
  const uses = (wanted: string) => condition.variables.some(({ group }) => group === wanted);
  const subjectsOf = ({ consumers, control }: Cohort) =>
    uses('control') && control.length === 0
      ? []
      : consumers.filter((each) => (each.has || each.isWithheld) && each.live && !wasFailing(each));
  const subjects = cohorts.flatMap(subjectsOf);
  if (subjects.length === 0) return { outcomes, violatedControls, violatedBefore };
  const { selectors } = condition;
  const ages = await sampleAges(source, selectors, [
    ...subjects,
    ...cohorts.flatMap(({ control }) => control.slice(0, sampledControls)),
  ]);
  const unscraped = typeof ages === 'string' ? [] : subjects.filter(({ name }) => !ages.has(name));
  const earlier = await sampleAges(source, selectors, unscraped, beganAtMs);
  if (typeof ages === 'string' || typeof earlier === 'string') {
    for (const { name } of subjects)
      outcomes.set(name, { kind: 'inconclusive', why: String(typeof ages === 'string' ? ages : earlier) });
    return { outcomes, violatedControls, violatedBefore };
  }
  const isPerCanary = selectors.some(({ match }) => match);
  for (const cohort of cohorts) {
    const own = subjectsOf(cohort);
    const exportsIt = cohort.consumers.some(({ name }) => ages.has(name) || earlier.has(name));
    // The condition is about another service.
    if (own.length === 0 || (isPerCanary && !exportsIt && ages.size + earlier.size > 0)) continue;
    for (const group of isPerCanary && !exportsIt ? [] : byAge(own, evaluation))
      for (const [consumers, outcome] of await compare(evaluation, group, cohort.control)) {
        if (outcome.value !== undefined && group.some(({ has }) => has)) values.push(outcome.value);
        for (const { name } of consumers) if (isWorse(outcome, outcomes.get(name))) outcomes.set(name, outcome);
      }
    for (const { name } of own) {
      const gap = gapOf(name, ages.get(name), earlier.has(name), timing.runningMs(name), isPerCanary);
      if (gap && isWorse(gap, outcomes.get(name))) outcomes.set(name, gap);
      // A query that only excludes the canaries, with !~, can stop a release but says nothing about them.
      if (uses('canary') && !isPerCanary && outcomes.get(name)?.kind === 'met') outcomes.delete(name);
    }
    const isFailing = own.some(({ name }) => /violated|vanished/.test(outcomes.get(name)?.kind ?? ''));
    if (!isFailing) continue;
    if (isPerCanary && !uses('control') && (await failsToo(evaluation, cohort.control, own, ages)))
      violatedControls.add(cohort.name);
    if (await isViolated(evaluation, condition, own, cohort.control, beganAtMs)) violatedBefore.add(cohort.name);
  }
  return { outcomes, violatedControls, violatedBefore, value: closestOf(condition, values) };
}

function gapOf(
  name: string,
  ageMs: number | undefined,
  hadSeries: boolean,
  runningMs: number,
  isPerCanary: boolean,
): Outcome | undefined {
  // Harm needs a moment to show, so a sample must be from well after the delivery.
  if (ageMs !== undefined)
    return ageMs <= runningMs - limits.minStepMs
      ? undefined
      : { kind: 'missing', why: `Prometheus has no new sample for ${name} yet` };
  if (!hadSeries) return isPerCanary ? { kind: 'pending', why: `Prometheus has no series for ${name}` } : undefined;
  return { kind: runningMs >= vanishedMs ? 'vanished' : 'missing', why: `the series of ${name} have disappeared` };
}

/**
 * Splits off the consumers that got their version lately, so that they do not shorten the range of the others, and those
 * that started with it, for which the others cannot vouch.
 */
function byAge(consumers: Consumers, evaluation: Evaluation): Consumers[] {
  const ageOf = (consumer: ExaminedConsumer) => Math.min(evaluation.condition.rangeMs, cleanMs(consumer, evaluation));
  const kindOf = (each: ExaminedConsumer) => `${each.has} ${evaluation.timing.startedMs(each) === undefined}`;
  return [...new Set(consumers.map(kindOf))].flatMap((kind) => {
    const all = consumers.filter((each) => kindOf(each) === kind);
    const oldestMs = all.reduce((most, each) => Math.max(most, ageOf(each)), 0);
    const isSettled = (each: ExaminedConsumer) => oldestMs - ageOf(each) <= limits.minStepMs;
    return [all.filter(isSettled), all.filter((each) => !isSettled(each))].filter(({ length }) => length > 0);
  });
}

/** Returns how far back to look: to the delivery or a later start. After a suspension, only the present matters. */
function cleanMs(consumer: ExaminedConsumer, { timing }: Evaluation): number {
  const { ms } = timing.versionAge(consumer.name);
  return Math.min(ms, consumer.isWithheld ? vanishedMs : (timing.startedMs(consumer) ?? ms));
}

async function compare(evaluation: Evaluation, group: Consumers, control: Consumers): Promise<[Consumers, Outcome][]> {
  const { source, condition } = evaluation;
  // An empty pattern would match every series that lacks the label.
  const empty = condition.variables.find(
    ({ group: name, attribute }) => (name === 'canary' ? group : control).flatMap(attributeOf[attribute]).length === 0,
  );
  if (empty)
    return [
      [
        group,
        { kind: 'inconclusive', why: `$${empty.group}_${empty.attribute} is empty: no registered instance is known` },
      ],
    ];
  const ageMs = group.reduce((least, each) => Math.min(least, cleanMs(each, evaluation)), Number.POSITIVE_INFINITY);
  const found: [Consumers, Outcome][] = [];
  for (const { query, canaries } of queriesFor(withRangesUpTo(condition, ageMs), group, control)) {
    const result = await source.query(query);
    const outcome = outcomeOf(condition, result);
    if (outcome.kind === 'inconclusive' && result.kind === 'values' && ageMs < condition.rangeMs)
      found.push([canaries, { ...outcome, kind: 'pending' }]);
    else if (outcome.kind !== 'violated') found.push([canaries, outcome]);
    else {
      const excuse = await excuseFor(evaluation, canaries, control, ageMs);
      found.push([canaries, { kind: 'pending', why: 'another canary violates the condition' }]);
      found.push([
        violatorsOf(condition, result, canaries),
        excuse ? { ...outcome, kind: 'inconclusive', why: excuse } : outcome,
      ]);
    }
  }
  return found;
}

/** Returns why a violation does not count yet. */
async function excuseFor(evaluation: Evaluation, canaries: Consumers, control: Consumers, ageMs: number) {
  const { condition } = evaluation;
  const needsRange = ageMs < condition.rangeMs && condition.growsWithRange && !condition.holds(0);
  if (needsRange && !(await isViolated(evaluation, condition, canaries, control)))
    return "the query's time range still reaches back before the step";
  // A queue, or a recording rule with a long range, needs time to show that the release has fixed it.
  if (ageMs >= limits.signalDelayMs || evaluation.isRetry) return undefined;
  // The earlier violation may be another release's, which the shortened range no longer covers.
  if (evaluation.timing.hasHadRival && condition.rangeMs > 0) return undefined;
  for (const atMs of [evaluation.beganAtMs, Date.now() - ageMs - limits.analysisIntervalMs])
    if (!(await isViolated(evaluation, withRangesUpTo(condition, ageMs), canaries, control, atMs))) return undefined;
  return 'it was already violated before the release';
}

async function isViolated(
  { source, condition }: Evaluation,
  template: Pick<MetricCondition, 'query'>,
  canaries: Consumers,
  control: Consumers,
  atMs?: number,
): Promise<boolean> {
  const [first] = queriesFor(template, canaries, control);
  return first !== undefined && outcomeOf(condition, await source.query(first.query, atMs)).kind === 'violated';
}

/** If the violating series still have the canaries' label, only those canaries are to blame. */
function violatorsOf({ selectors, holds }: MetricCondition, result: QueryResult, canaries: Consumers): Consumers {
  const match = selectors[0]?.match;
  if (!match || result.kind !== 'values') return canaries;
  const owners = ownersOf(canaries, match.attribute);
  const found = result.values.flatMap((value, at) =>
    Number.isNaN(value) || holds(value) ? [] : [owners(result.labels?.[at]?.[match.label])],
  );
  return found.every(({ length }) => length > 0) ? found.flat() : canaries;
}

async function failsToo(evaluation: Evaluation, control: Consumers, own: Consumers, ages: ReadonlyMap<string, number>) {
  if (control.length === 0) return false;
  if (!control.some(({ name }) => ages.has(name))) return true;
  const ageMs = own.reduce((most, each) => Math.max(most, cleanMs(each, evaluation)), 0);
  const { source, condition } = evaluation;
  const [recent] = queriesFor(withRangesUpTo(condition, ageMs), control, []);
  const kind = recent && outcomeOf(condition, await source.query(recent.query)).kind;
  // Targets are scraped at different times, so the shortened range may hold enough samples of the canaries only.
  return kind === 'inconclusive' ? isViolated(evaluation, condition, control, []) : kind === 'violated';
}

function outcomeOf(condition: MetricCondition, result: QueryResult): Outcome {
  if (result.kind !== 'values') return { kind: 'inconclusive', why: result.why };
  const { values } = result;
  const violation = values.find((value) => !Number.isNaN(value) && !condition.holds(value));
  if (violation !== undefined)
    return {
      kind: 'violated',
      why: `its value is ${rounded(violation)}, not ${condition.comparison}`,
      value: violation,
    };
  if (condition.unmatched) {
    const name = `$canary_${condition.unmatched.attribute}`;
    const why = `no label is matched against ${name}, so the canaries' samples cannot be checked; use {LABEL=~${name}}`;
    return { kind: 'inconclusive', why };
  }
  if (values.length === 0) return { kind: 'inconclusive', why: 'the query returned no data' };
  if (values.some(Number.isNaN)) return { kind: 'inconclusive', why: 'the query returned NaN' };
  return { kind: 'met', why: '', value: closestOf(condition, values) };
}

function closestOf({ holds }: MetricCondition, values: readonly number[]): number | undefined {
  const closest = holds(Number.NEGATIVE_INFINITY) ? Math.max : Math.min;
  return values.length > 0 ? values.reduce((a, b) => closest(a, b)) : undefined;
}

function described(outcome: Outcome, at: number): Outcome {
  const state = outcome.kind === 'violated' ? 'violated' : 'inconclusive';
  return { ...outcome, why: `metric condition ${at + 1} is ${state}`, detail: outcome.why };
}

function rankOf({ kind }: Outcome): number {
  return kinds.indexOf(kind);
}

function isWorse(outcome: Outcome, other: Outcome | undefined): boolean {
  return !other || rankOf(outcome) < rankOf(other);
}

function rounded(value: number): number {
  return Number(value.toPrecision(4));
}
