/** The alert rules use only exported metrics, and link to existing runbook entries. */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { SyncMetrics } from '../../src/programs/kubernetes/metrics.js';
import { RegionMetrics } from '../../src/programs/region/metrics.js';
import { alarmKinds } from '../../src/replica/monitor/alarms.js';
import { Page } from '../docs/page.js';
import { TestCluster } from '../support/cluster.js';

interface Rule {
  alert: string;
  expr: string;
  annotations: { runbook_url: string };
}

const read = (file: string) => readFileSync(new URL(file, import.meta.url), 'utf8');
const { groups }: { groups: { rules: Rule[] }[] } = parse(read('../../deploy/prometheus/alerts.yml'));
const rules = groups.flatMap((group) => group.rules);

/** Returns the metric names in a PromQL expression: the words that are not labels, functions or operators. */
function metricsOf(expression: string): string[] {
  const bare = expression.replace(/\{.*?\}|\[.*?\]|\b(by|on|without) \(.*?\)/g, '');
  return (bare.match(/\b[a-z]\w*\b(?! *\()/g) ?? []).filter((word) => !['and', 'or', 'unless'].includes(word));
}

test('a member or a sync exports every metric that the rules use', async () => {
  const cluster = await TestCluster.start({ members: 1, tls: true, settings: 'snapshots: { directory: backups }' });
  onTestFinished(() => cluster.stop());
  const text = await (await fetch(`http://${cluster.endpoints[0]}/metrics`)).text();
  // Prometheus itself adds "up", and some metrics have no samples in a new cluster.
  const exported = [
    'up',
    ...(`${new SyncMetrics()}${new RegionMetrics()}`.match(/(?<=^# TYPE )\w+/gm) ?? []),
    ...(text.match(
      /^\w+|(?<=^# TYPE )quorate_(?:alarm|disk_sync_seconds|releases_open|services_in_failover|(?:condition_start|token_expiry|tenant_quota|config_rejecting|service_unhealthy)_\w+)\b/gm,
    ) ?? []),
  ];
  for (const { alert, expr } of rules) {
    expect(metricsOf(expr), alert).not.toEqual([]);
    expect(metricsOf(expr).filter((name) => !exported.includes(name))).toEqual([]);
  }
  expect(text).toContain('\nquorate_stage_seconds_bucket{stage="sync",');
});

test.each(rules)('$alert links to a runbook entry, and is documented and tested', ({ alert, annotations }) => {
  const runbook = new Page('docs/operations/runbook.md');
  const entries = runbook.anchors.map((anchor) => `${runbook.file}#${anchor}`);
  for (const kind of alarmKinds) expect(entries).toContain(annotations.runbook_url.replace('{{ $labels.kind }}', kind));
  expect(new Page('docs/reference/metrics.md').text).toContain(`| \`${alert}\` |`);
  expect(read('manifests/alert-cases.yml')).toContain(`alertname="${alert}"`);
});
