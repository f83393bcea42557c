import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { metadataFilter } from '../../core/model/expression.js';
import { checkStatus, healthName } from '../../core/model/instance-status.js';
import { checkLabel, checkMetadata } from '../../core/model/validate.js';
import type { Instance, InstanceSelector } from '../../wire/proto/gen/quorate.js';

/** The fields of an instance that a selector can test. */
export type Selectable = Pick<Instance, 'status' | 'health' | 'zone' | 'version' | 'metadata'>;

export interface InstanceFilter {
  /** The selector in canonical form: equal strings imply equivalent selectors. */
  readonly text: string;
  matches(instance: Selectable): boolean;
}

/**
 * Compiles a selector to a filter. All conditions must match. Returns undefined for an empty selector, which matches
 * every instance.
 * @throws QuorateError INVALID_FIELD
 */
export function instanceFilter(selector: InstanceSelector | null): InstanceFilter | undefined {
  if (!selector) return undefined;
  check(selector);
  const text = canonicalText(selector);
  if (text === undefined) return undefined;
  const { statuses, zones, versions, healths } = selector;
  const metadata = Object.entries(selector.metadata);
  const expressions = selector.expressions.map((expression) => metadataFilter(expression, 'selector.expressions'));
  const matches = (instance: Selectable): boolean =>
    (statuses.length === 0 || statuses.includes(instance.status)) &&
    (healths.length === 0 || healths.includes(instance.health)) &&
    (zones.length === 0 || zones.includes(instance.zone)) &&
    (versions.length === 0 || versions.includes(instance.version)) &&
    metadata.every(([key, value]) => Object.hasOwn(instance.metadata, key) && instance.metadata[key] === value) &&
    expressions.every((holds) => holds(instance.metadata));
  return { text, matches };
}

/** Returns undefined for an empty selector. */
function canonicalText(selector: InstanceSelector): string | undefined {
  const { statuses, zones, versions, healths, expressions } = selector;
  const sets = [statuses, zones, versions, healths, expressions].map((list) => [...new Set<unknown>(list)].sort());
  const lists = [...sets, Object.entries(selector.metadata).sort()];
  return lists.every((list) => list.length === 0) ? undefined : JSON.stringify(lists);
}

function check(selector: InstanceSelector): void {
  for (const status of selector.statuses) checkStatus(status, 'selector.statuses');
  for (const health of selector.healths) checkHealth(health);
  checkLabels(selector.zones, 'selector.zones', limits.zonesPerSelector);
  checkLabels(selector.versions, 'selector.versions', limits.versionsPerSelector);
  checkMetadata(selector.metadata, 'selector.metadata');
  checkCount(selector.expressions, 'selector.expressions', limits.expressionsPerSelector);
}

function checkLabels(labels: readonly string[], field: string, max: number): void {
  checkCount(labels, field, max);
  for (const label of labels) checkLabel(label, field);
}

function checkCount(list: readonly unknown[], field: string, max: number): void {
  if (list.length > max)
    throw new QuorateError('INVALID_FIELD', `${field} has ${list.length} entries, but the limit is ${max}`, { field });
}

function checkHealth(health: number): void {
  if (healthName(health) !== undefined) return;
  const field = 'selector.healths';
  const text = `${field} ${health} must be PASSING (1), FAILING (2), SUSPECT (3) or UNCHECKED (4)`;
  throw new QuorateError('INVALID_FIELD', text, { field });
}
