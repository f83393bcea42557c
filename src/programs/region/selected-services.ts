/**
 * Finds the selected services, and keeps a ServiceFailover running for each, on the standby too. Each has its own
 * watches, so the sync needs no permission for other services, and their drains do not wait for it.
 */

import { concurrently } from '../../base/async/concurrently.js';
import { pause } from '../../base/async/timers.js';
import { errorMessage } from '../../base/thrown.js';
import type { RegistryClient } from '../../client/registry/registry.js';
import {
  matchesText,
  namespacesOf,
  patternText,
  type ServiceSelection,
  selects,
} from '../../core/model/service-pattern.js';
import { LeaseRenewer } from '../reconcile/lease-renewer.js';
import { WorkQueue } from '../reconcile/work-queue.js';
import type { RegionContext } from './context.js';
import { findCopies } from './copies.js';
import { Evacuations } from './evacuations.js';
import { ServiceFailover } from './service-failover.js';

export class SelectedServices {
  readonly evacuations: Evacuations;
  /** The positions of the patterns that match no service at the source. */
  unmatched: readonly number[] = [];
  /** By `namespace/service`. */
  private readonly services = new Map<string, ServiceFailover>();
  private readonly queue: WorkQueue;
  private readonly renewer: LeaseRenewer;
  private renewedAt = Number.NEGATIVE_INFINITY;
  /** The term of office in which the local cluster was last searched for copies. */
  private searchedTerm: number | undefined;

  constructor(
    private readonly context: RegionContext,
    private readonly sourceRegistry: RegistryClient,
    private readonly selection: ServiceSelection,
    onVerdict: () => void,
  ) {
    const { connection, timing, metrics, signal, log } = context;
    const onError = (service: string, error: unknown) => {
      metrics.errors++;
      log.debug({ service, error: errorMessage(error) }, 'failed to sync a service; retrying');
    };
    this.queue = new WorkQueue(async (path) => this.services.get(path)?.reconcile(), onError, signal);
    this.renewer = new LeaseRenewer(connection, timing.leaseTtlMs);
    this.evacuations = new Evacuations(context, sourceRegistry, {
      hasAllCopies: (path) => this.services.get(path)?.hasAllCopies ?? false,
      onChange: () => this.queue.addAll(this.services.keys()),
      onVerdict,
    });
    const total = (count: (service: ServiceFailover) => number) => () =>
      [...this.services.values()].reduce((sum, each) => sum + count(each), 0);
    const failovers = total(({ isInFailover }) => Number(isInFailover));
    const instances = total(({ copies }) => copies.size);
    metrics.track('failovers', {}, failovers, signal);
    metrics.track('instances', {}, instances, signal);
    for (const { namespace, name, isPrefix } of selection.patterns) if (!isPrefix) this.follow(namespace, name);
  }

  get problems(): string[] {
    return [...this.services].flatMap(([path, { problem }]) => (problem ? `${path}: ${problem}` : []));
  }

  /** Runs until the signal is aborted. */
  async run(): Promise<void> {
    await Promise.all([this.tick(), this.discover(), this.evacuations.run()]);
  }

  /** Call this when the replica becomes active, or stops being active. */
  onRoleChange(): void {
    this.renewedAt = Number.NEGATIVE_INFINITY;
    this.renewer.stop();
    this.queue.addAll(this.services.keys());
  }

  private follow(namespace: string, service: string): void {
    const path = `${namespace}/${service}`;
    if (this.services.has(path)) return;
    const isSelected = selects(this.selection, namespace, service);
    const schedule = () => this.queue.add(path);
    const evacuation = () => this.evacuations.stageOf(path);
    this.services.set(
      path,
      new ServiceFailover(this.context, { namespace, service, isSelected, schedule, evacuation }),
    );
  }

  private async tick(): Promise<void> {
    const { timing, signal, activeSince } = this.context;
    while (!signal.aborted) {
      for (const [path, { isDue }] of this.services) if (isDue) this.queue.add(path);
      if (activeSince() !== undefined && performance.now() - this.renewedAt >= timing.renewMs) {
        this.renewedAt = performance.now();
        this.renewer.renew([...this.services.values()].flatMap(({ leases }) => leases));
      }
      await pause(timing.tickMs, signal);
    }
  }

  private async discover(): Promise<void> {
    const { timing, signal, metrics, log } = this.context;
    while (!signal.aborted) {
      const results = await Promise.allSettled([this.searchSource(), this.searchLocal(), this.pollSettings()]);
      for (const { reason } of results.filter(isRejected)) {
        metrics.errors++;
        if (!signal.aborted) log.debug({ error: errorMessage(reason) }, 'failed to list services; retrying');
      }
      await pause(timing.probeMs, signal);
    }
  }

  /** A list omits the services that the caller may not read, so it only ends watches that have nothing to lose. */
  private async searchSource(): Promise<void> {
    const { selection, context } = this;
    const { patterns } = selection;
    const { signal, timing } = context;
    const found = new Set(patterns.filter(({ isPrefix }) => !isPrefix).map(patternText));
    for (const namespace of namespacesOf(patterns.filter(({ isPrefix }) => isPrefix))) {
      const listed = await this.sourceRegistry.listServices(namespace, { signal, timeoutMs: timing.requestMs });
      for (const { name } of listed.filter(({ name }) => selects(selection, namespace, name))) {
        found.add(`${namespace}/${name}`);
        this.follow(namespace, name);
      }
    }
    for (const [path, service] of this.services) {
      if (found.has(path) || !service.isIdle) continue;
      service.close();
      this.services.delete(path);
    }
    this.warnOfUnmatched([...found].filter((path) => !this.services.get(path)?.isAbsentAtSource));
  }

  /** A misspelled pattern would otherwise show only when its service fails. */
  private warnOfUnmatched(paths: readonly string[]): void {
    const before = this.unmatched;
    const texts = this.selection.patterns.map(patternText);
    this.unmatched = texts.flatMap((text, at) => (paths.some((path) => matchesText(text, path)) ? [] : at));
    for (const at of this.unmatched.filter((each) => !before.includes(each)))
      this.context.log.warn(
        { pattern: texts[at] },
        'a pattern matches no service at the source; check --services and --source-context',
      );
  }

  private async pollSettings(): Promise<void> {
    await concurrently([...this.services.values()], (each) => each.pollSettings(this.sourceRegistry));
  }

  /** Adopts the copies of services that the source no longer has, or that only an earlier run selected. */
  private async searchLocal(): Promise<void> {
    const { registry, origin, signal, activeSince } = this.context;
    const term = activeSince();
    if (term === undefined || term === this.searchedTerm) return;
    const skips = (namespace: string, service: string) => this.services.has(`${namespace}/${service}`);
    for (const { namespace, service } of await findCopies(registry, origin.name, this.selection.patterns, {
      signal,
      skips,
    }))
      this.follow(namespace, service);
    this.searchedTerm = term;
  }
}

function isRejected(result: PromiseSettledResult<void>): result is PromiseRejectedResult {
  return result.status === 'rejected';
}
