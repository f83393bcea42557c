/** Fills a condition's variables with consumers, and finds the consumers behind the series of a result. */
import { limits } from '../../../base/limits.js';
import { formatAddress } from '../../../base/settings/address.js';
import { expand, type MetricCondition, type Selector, type Variable } from '../../../validation/metric-condition.js';
import type { ExaminedConsumer } from '../consumer-health.js';
import type { MetricSource } from './prometheus.js';

type Consumers = readonly ExaminedConsumer[];

export const attributeOf: Readonly<Record<Variable['attribute'], (consumer: ExaminedConsumer) => string[]>> = {
  names: ({ name }) => [name],
  ids: ({ name, instance, instances, pods }) => [instance || name, ...instances.map(({ id }) => id), ...pods],
  hosts: ({ instances }) => instances.flatMap(({ address }) => address || []),
  addresses: ({ instances }) =>
    instances.flatMap(({ address: host, port: main, ports }) =>
      [main, ...Object.values(ports)].map((port) => formatAddress({ host, port })),
    ),
};

/** Returns as many queries as it takes to keep each within the size limit. A large control group is sampled. */
export function queriesFor(
  template: Pick<MetricCondition, 'query'>,
  canaries: Consumers,
  control: Consumers = [],
): { readonly query: string; readonly canaries: Consumers }[] {
  const query = expand(template, ({ group, attribute }) => [
    ...new Set((group === 'canary' ? canaries : control).flatMap(attributeOf[attribute])),
  ]);
  if (Buffer.byteLength(query) <= limits.prometheusQueryBytes || canaries.length + control.length <= 2)
    return [{ query, canaries }];
  if (control.length >= canaries.length)
    return queriesFor(
      template,
      canaries,
      control.filter((_, at) => at % 2 === 0),
    );
  const half = Math.ceil(canaries.length / 2);
  return [canaries.slice(0, half), canaries.slice(half)].flatMap((part) => queriesFor(template, part, control));
}

/** Returns a function that finds the consumers for a label's value, which may have a prefix or a suffix such as a port. */
export function ownersOf(
  consumers: Consumers,
  attribute: Variable['attribute'],
): (value: string | undefined) => Consumers {
  const byValue = new Map<string, ExaminedConsumer[]>();
  for (const consumer of consumers)
    for (const value of attributeOf[attribute](consumer))
      if (!byValue.get(value)?.push(consumer)) byValue.set(value, [consumer]);
  return (value = '') => {
    const exact = byValue.get(value);
    if (exact || value.length > limits.labelLength) return exact ?? [];
    const separators = [...value.matchAll(/[^a-z\d]/gi)].map(({ index }) => index).slice(0, 16);
    const parts = [-1, ...separators].flatMap((at) =>
      [...separators, value.length].map((end) => value.slice(at + 1, end)),
    );
    const [longest] = parts.filter((part) => byValue.has(part)).sort((a, b) => b.length - a.length);
    return byValue.get(longest ?? '') ?? [];
  };
}

/**
 * Returns the age of each consumer's newest sample, or the reason why Prometheus could not tell. The age of a series
 * that belongs to no consumer holds for all.
 */
export async function sampleAges(
  source: MetricSource,
  selectors: readonly Selector[],
  consumers: Consumers,
  atMs?: number,
): Promise<Map<string, number> | string> {
  const ages = new Map<string, number>();
  for (const { query: series, match } of selectors) {
    const selected = match ? consumers.filter((each) => attributeOf[match.attribute](each).length > 0) : consumers;
    if (selected.length === 0) continue;
    const owners = match && ownersOf(selected, match.attribute);
    const template = { query: `min by (${match?.written ?? ''}) (time() - timestamp(${series}))` };
    for (const { query } of queriesFor(template, selected)) {
      const result = await source.query(query, atMs);
      if (result.kind !== 'values') return result.why;
      for (const [at, seconds] of result.values.entries())
        for (const { name } of owners?.(result.labels?.[at]?.[match?.label ?? '']) ?? selected)
          ages.set(name, Math.min(seconds * 1_000, ages.get(name) ?? Number.POSITIVE_INFINITY));
    }
  }
  return ages;
}
