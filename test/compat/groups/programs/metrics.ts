import type { HttpResponse } from '../../request.js';

interface Metric {
  readonly type: string;
  readonly labels: Record<string, true>;
}

/** Labels whose values are fixed by the product and are therefore compared too. */
const namedValues = new Set(['stage', 'cause']);
/** It has samples only shortly after a named user's write. The other usage metrics have the same labels. */
const shortLived = 'quorate_usage_writes_per_second';

/** Returns the types and labels of all metrics. */
export function metricsOf({ status, type, text }: HttpResponse): Record<string, unknown> {
  const metrics = new Map<string, Metric>();
  for (const [, name = '', kind = ''] of text.matchAll(/^# TYPE (\S+) (\S+)/gm))
    metrics.set(name, { type: kind, labels: {} });
  for (const [, name = '', labels = ''] of text.matchAll(/^([a-z]\w*)(?:\{(.*)\})? /gm)) {
    const metric = metrics.get(name) ?? metrics.get(name.replace(/_(bucket|sum|count)$/, ''));
    if (!metric) throw new Error(`the metric ${name} has no type`);
    if (name === shortLived) continue;
    for (const [, label = '', value = ''] of labels.matchAll(/(\w+)="([^"]*)"/g))
      metric.labels[namedValues.has(label) ? `${label}=${value}` : label] = true;
  }
  return { 'GET /metrics': { status, type }, ...Object.fromEntries(metrics) };
}
