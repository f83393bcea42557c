import type { MemoryReport } from '../../base/memory/process-memory.js';
import type { MetricsPage } from '../../net/http/metrics-page.js';

export function addMemoryMetrics(page: MetricsPage, report: MemoryReport): void {
  page.gauge(
    'quorate_memory_limit_bytes',
    "Memory in bytes of the member's host or container, or its share of it under quorate up.",
    report.limitBytes,
  );
  page.gauges(
    'quorate_memory_unreclaimable_bytes',
    'Resident memory in bytes without mapped files, which the kernel can reclaim. Only on Linux.',
    report.usedBytes === undefined ? [] : [[{}, report.usedBytes]],
  );
  page.counter(
    'quorate_memory_rejections_total',
    'Total number of requests rejected by a budget that would be larger with more memory.',
    [[{}, report.rejections]],
  );
  page.counter(
    'quorate_memory_collections_total',
    'Total number of garbage collections that the member forced to stay within its memory.',
    [[{}, report.collections]],
  );
}
