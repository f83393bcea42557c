/**
 * Maintains the copies of one service. See docs/internals/regions.md.
 *
 * Every decision follows from the two registries, so a replica can take over at any point. A copy is removed only after
 * its drain. Its absence therefore tells both replicas that they may acknowledge the drain of its original.
 */
import { capacityOf, needsRemote } from '../../base/registry/capacity.js';
import { isRemote } from '../../base/registry/origin.js';
import { errorMessage } from '../../base/thrown.js';
import { type Instance, isUsable } from '../../client/registry/instance.js';
import type { RegistryClient } from '../../client/registry/registry.js';
import {
  InstanceReconciler,
  instanceIdOf,
  ownStatusOf,
  unchanged,
  type WantedInstance,
} from '../reconcile/instance-reconciler.js';
import { RegistryMirror } from '../reconcile/registry-mirror.js';
import { childOf } from '../reconcile/replica.js';
import { WatchedSettings } from '../reconcile/watched-settings.js';
import type { RegionContext } from './context.js';
import { copyOf, isCopy } from './copies.js';
import { awaitDrain, drainReason, newestOf, subscriberName } from './drain.js';
import type { EvacuationStage } from './evacuations.js';
import { initialState, type Offer, observe, offerOf, shouldList } from './failover-rule.js';

export interface ServiceOptions {
  readonly namespace: string;
  readonly service: string;
  /** False for a service that only an earlier run selected. Its copies are drained. */
  readonly isSelected: boolean;
  /** Asks for a call of `reconcile`. */
  readonly schedule: () => void;
  readonly evacuation: () => EvacuationStage | undefined;
}

/** One drain request, which stands for all copies that were DRAINING when it was sent. */
interface Drain {
  /** The copy that the request names. */
  readonly id: string;
  readonly stop: AbortController;
  isDone: boolean;
}

/** The time from the end of a local drain to its acknowledgment at the source. */
const drainMarginMs = 5_000;

type Instances = ReadonlyMap<string, Instance>;

export class ServiceFailover {
  private readonly stop: AbortController;
  private readonly local: RegistryMirror;
  private readonly source: RegistryMirror | undefined;
  private readonly localSettings = new WatchedSettings(() => this.onLocalChange());
  private readonly sourceSettings = new WatchedSettings(() => this.onSourceChange());
  private readonly reconciler: InstanceReconciler;
  /** By the ID of each copy that they cover. */
  private readonly drains = new Map<string, Drain>();
  /** For each copy whose original has left service, the last revision that did not show that, and the time. */
  private readonly outdated = new Map<string, { revision: number; readonly since: number }>();
  /** Derived from the mirrors, until they change. Deriving them for every run would double the peak memory. */
  private readonly derived: { copies?: Instances; originals?: Instances; offer?: Offer<Instance> } = {};
  private readonly copyByOriginal = new WeakMap<Instance, WantedInstance>();
  private examinedRevision = 0;
  /** The revision of this replica's last write, which the local mirror may not show yet. */
  private writtenRevision = 0;
  private state = initialState;
  /** These times are by performance.now(). */
  private sourceFitSince = Number.NEGATIVE_INFINITY;
  private rebuildNoticedAt: number | undefined;
  private dueAt = Number.POSITIVE_INFINITY;
  private readonly startedAt = performance.now();
  private wasCurrent = false;
  private wasListed = false;
  private writeProblem: string | undefined;

  constructor(
    private readonly context: RegionContext,
    private readonly options: ServiceOptions,
  ) {
    const { namespace, service, isSelected } = options;
    this.stop = childOf(context.signal);
    const follow = (settings: WatchedSettings, onChange: () => void, onReset = onChange) => {
      const { signal } = this.stop;
      return { namespace, services: [service], subscriber: subscriberName(), settings, onChange, onReset, signal };
    };
    this.local = new RegistryMirror(context.connection, follow(this.localSettings, this.onLocalChange));
    this.source = isSelected
      ? new RegistryMirror(context.source, follow(this.sourceSettings, this.onSourceChange, this.onSourceReset))
      : undefined;
    this.reconciler = new InstanceReconciler({
      ...context,
      namespace,
      mirror: this.local,
      owns: (instance) => isCopy(instance, context.origin.name),
      leaseTtlMs: context.timing.leaseTtlMs,
      beforeWrite: this.beforeWrite,
    });
  }

  get copies(): Instances {
    this.derived.copies ??= this.reconciler.owned(this.options.service);
    return this.derived.copies;
  }

  get isInFailover(): boolean {
    if (this.options.evacuation() === 'started') return false;
    return hasUp(this.copies) && needsRemote(capacityOf(this.local.instances(this.options.service).values()));
  }

  get isAbsentAtSource(): boolean {
    return !this.source || (this.source.isLoaded && this.source.instances(this.options.service).size === 0);
  }

  /** True if the source can serve, and all that it offers is listed. An operator may have overridden some copies. */
  get hasAllCopies(): boolean {
    if (!this.isSourceCurrent || this.offer.obstacle || !this.state.hasCopies) return false;
    return [...this.offer.weights.keys()].every((original) => {
      const copy = this.copies.get(this.idOf(original));
      return copy !== undefined && isUp(copy) && copy.health === 'PASSING';
    });
  }

  /** True if neither cluster has anything for the sync to follow. */
  get isIdle(): boolean {
    const isKnown = this.local.revision > 0 || this.local.failure !== undefined;
    return isKnown && this.copies.size === 0 && (this.source?.instances(this.options.service).size ?? 0) === 0;
  }

  /** True if time alone has changed what `reconcile` would do. */
  get isDue(): boolean {
    return performance.now() >= this.dueAt || this.isSourceCurrent !== this.wasCurrent;
  }

  /** The leases to renew. Copies that the source does not confirm must expire, or they would get traffic forever. */
  get leases(): string[] {
    return this.isSourceCurrent || !this.source ? this.reconciler.leases() : [];
  }

  /** Why the service is not in sync. */
  get problem(): string | undefined {
    const { local, source } = this;
    if (local.failure) return local.failure.message;
    if (source?.failure) return `at the source: ${source.failure.message}`;
    const isNew = performance.now() - this.startedAt < this.context.timing.confirmationMs;
    return source && !this.isSourceCurrent && !isNew ? 'the source does not confirm its instances' : this.writeProblem;
  }

  close(): void {
    this.stop.abort();
  }

  async pollSettings(sourceRegistry: RegistryClient): Promise<void> {
    if (!this.source || (this.copies.size === 0 && this.state.phase === 'normal' && this.sourceSettings.isLoaded))
      return;
    const { namespace, service } = this.options;
    const call = { signal: this.stop.signal, timeoutMs: this.context.timing.requestMs };
    await this.localSettings.poll(this.context.registry, namespace, service, call);
    await this.sourceSettings.poll(sourceRegistry, namespace, service, call);
  }

  /** @throws Error to be retried */
  async reconcile(): Promise<void> {
    this.dueAt = Number.POSITIVE_INFINITY;
    this.wasCurrent = this.isSourceCurrent;
    const { revision } = this.local;
    const activeSince = this.context.activeSince();
    try {
      this.acknowledgeSource();
      if (performance.now() >= this.state.dueAtMs) this.observe();
      this.dueAt = Math.min(this.dueAt, this.state.dueAtMs);
      if (activeSince !== undefined && this.local.isLoaded) await this.write(activeSince);
      else this.standBy();
    } finally {
      // The drain of the last local instance thus ends only when callers have somewhere else to go.
      this.local.acknowledge(revision);
    }
  }

  private get isSourceCurrent(): boolean {
    const { source, local, context } = this;
    if (!source?.isLoaded || performance.now() - source.confirmedAt >= context.timing.confirmationMs) return false;
    if (!this.sourceSettings.isLoaded) return false;
    // Another cluster may have taken over the source's addresses.
    return source.clusterId === context.origin.id && source.era !== local.era;
  }

  /** The source's own instances, by the IDs of their copies. Copying its copies would make a two-way sync loop. */
  private get originals(): Instances {
    if (this.derived.originals) return this.derived.originals;
    const originals = new Map<string, Instance>();
    for (const each of this.source?.instances(this.options.service).values() ?? [])
      if (!isRemote(each)) originals.set(this.idOf(each), each);
    this.derived.originals = originals;
    return originals;
  }

  private get offer(): Offer<Instance> {
    this.derived.offer ??= offerOf(this.source?.instances(this.options.service).values() ?? [], this.sourceSettings);
    return this.derived.offer;
  }

  private idOf(original: Instance): string {
    return this.copyByOriginal.get(original)?.id ?? instanceIdOf(this.context.origin.name, original.id);
  }

  /** The copy records the size of the service, for a replica that starts during the failover. */
  private wantedFor(original: Instance, weight: number): WantedInstance {
    const { origin, always } = this.context;
    const replaces = always ? 0 : this.state.size;
    let wanted = this.copyByOriginal.get(original);
    if (wanted?.weight !== weight || wanted.origin?.replaces !== replaces) {
      wanted = copyOf(original, { ...origin, id: this.source?.era ?? '', replaces }, weight);
      this.copyByOriginal.set(original, wanted);
    }
    return wanted;
  }

  private readonly onLocalChange = (): void => {
    this.derived.copies = undefined;
    if (this.local.revision > 0) this.observe();
    this.options.schedule();
  };

  private observe(): void {
    this.state = observe(this.state, {
      instances: this.local.instances(this.options.service).values(),
      guard: this.localSettings.guard,
      nowMs: performance.now(),
      failbackMs: this.context.timing.failbackMs,
    });
  }

  private readonly onSourceChange = (): void => {
    this.derived.originals = undefined;
    this.derived.offer = undefined;
    this.options.schedule();
  };

  /** A rebuilt source restarts its revision numbers. */
  private readonly onSourceReset = (): void => {
    this.examinedRevision = 0;
    for (const each of this.outdated.values()) each.revision = 0;
    this.onSourceChange();
  };

  private readonly beforeWrite = (): void => {
    if (this.stop.signal.aborted || this.context.activeSince() === undefined)
      throw new Error('this replica is no longer active');
    this.context.metrics.writes++;
  };

  private dueIn(ms: number): void {
    this.dueAt = Math.min(this.dueAt, performance.now() + ms);
  }

  /** Acknowledges the source's changes up to the first one that local callers may not have followed. */
  private acknowledgeSource(): void {
    const { source, local, outdated } = this;
    if (!source || (source.revision === this.examinedRevision && outdated.size === 0)) return;
    const { copies } = this;
    if (local.revision < this.writtenRevision || (local.revision === 0 && !local.failure)) {
      this.dueIn(0);
      return;
    }
    const originals = copies.size > 0 ? this.originals : copies;
    for (const id of outdated.keys()) if (!copies.has(id)) outdated.delete(id);
    for (const id of copies.keys()) {
      const original = originals.get(id);
      if (original && isUsable(original)) outdated.delete(id);
      else if (original && !outdated.has(id))
        outdated.set(id, { revision: this.examinedRevision, since: performance.now() });
    }
    this.examinedRevision = source.revision;
    source.acknowledge(
      [...outdated.values()].reduce((least, { revision }) => Math.min(least, revision), source.revision),
    );
  }

  /** Local callers may need longer than the source gives its subscribers by default. Each round of a drain repeats this. */
  private readonly extendSourceDrains = (remainingMs: number): void => {
    const [oldest] = this.outdated.values();
    if (!oldest) return;
    this.source?.extendDrains(performance.now() - oldest.since + remainingMs + drainMarginMs).catch(() => {
      this.context.metrics.errors++;
    });
  };

  private standBy(): void {
    for (const { stop } of this.drains.values()) stop.abort();
    this.drains.clear();
    this.writeProblem = undefined;
  }

  private async write(activeSince: number): Promise<void> {
    const { copies } = this;
    const wanted = this.isListed(copies) ? this.inService(copies, activeSince) : new Map<string, WantedInstance>();
    this.advanceDrains(copies, wanted);
    const draining = [...copies.values()]
      .filter(({ id }) => !wanted.has(id) && !this.drains.get(id)?.isDone)
      .map((copy): WantedInstance => ({ ...asListed(copy), status: 'DRAINING', reason: drainReason }));
    const result = await this.reconciler.reconcile(this.options.service, [...wanted.values(), ...draining]);
    this.writtenRevision = result.revision || this.writtenRevision;
    [this.writeProblem] = result.problems.values();
    if (result.error !== undefined) throw result.error;
  }

  /** Returns true if callers should get the source's instances. */
  private isListed(copies: Instances): boolean {
    const { always, log } = this.context;
    const { namespace, service, isSelected } = this.options;
    const isUsed = hasUp(copies);
    // A healthy service does not pay for deriving the offer.
    const isFailing = this.state.phase !== 'normal' && shouldList(this.state, this.offer);
    const isListed = isSelected && (always || this.isEvacuating(isUsed) || isFailing);
    if (!always && isUsed && isListed !== this.wasListed)
      log.info({ service: `${namespace}/${service}` }, isListed ? 'failing over' : 'failing back');
    this.wasListed = isListed && isUsed;
    return isListed;
  }

  /** If the local instances have had to serve again, they keep doing so until the source has recovered for good. */
  private isEvacuating(isUsed: boolean): boolean {
    const stage = this.options.evacuation();
    if (stage !== 'started' || isUsed) {
      this.sourceFitSince = Number.NEGATIVE_INFINITY;
      return stage !== undefined;
    }
    if (!this.isSourceCurrent) return false;
    const now = performance.now();
    this.sourceFitSince = this.offer.obstacle ? Number.POSITIVE_INFINITY : Math.min(this.sourceFitSince, now);
    const waitMs = this.sourceFitSince + this.context.timing.failbackMs - now;
    if (waitMs > 0) this.dueIn(waitMs);
    return waitMs <= 0;
  }

  /** Returns the copies that should get traffic. A copy stays until the source shows that its original has left. */
  private inService(copies: Instances, activeSince: number): Map<string, WantedInstance> {
    const { source, context } = this;
    const used = [...copies.values()].filter(isUp);
    if (!source || !this.isSourceCurrent) return new Map(used.map((copy) => [copy.id, asListed(copy)]));

    const { originals } = this;
    const wanted = new Map<string, WantedInstance>();
    for (const [original, weight] of this.offer.weights)
      wanted.set(this.idOf(original), this.wantedFor(original, weight));
    // An original whose lease has expired is no reason to fail over, nor to take away what callers have.
    for (const original of this.offer.preserved) {
      const copy = copies.get(this.idOf(original));
      if (copy && isUp(copy)) wanted.set(copy.id, asListed(copy));
    }
    const missing = used.filter(({ id }) => !originals.has(id));
    const fromBefore = missing.filter((copy) => copy.origin?.id !== source.era);
    this.rebuildNoticedAt = fromBefore.length > 0 ? (this.rebuildNoticedAt ?? performance.now()) : undefined;
    const isRebuilding = performance.now() - (this.rebuildNoticedAt ?? -Infinity) < context.timing.rebuildMs;
    // The previous replica may have copied an instance that this one's watch has yet to show.
    const kept = source.confirmedAt <= activeSince ? missing : isRebuilding ? fromBefore : [];
    for (const copy of kept) wanted.set(copy.id, asListed(copy));
    if (kept.length > 0) this.dueIn(context.timing.tickMs);
    return wanted;
  }

  /** Starts one drain for the unwanted copies that have become DRAINING, and forgets those that are back in service. */
  private advanceDrains(copies: Instances, wanted: ReadonlyMap<string, WantedInstance>): void {
    const { drains } = this;
    const isLeaving = (copy: Instance | undefined) => copy !== undefined && !wanted.has(copy.id) && !isUp(copy);
    // Another round would set the named copy to DRAINING again.
    for (const { id, stop, isDone } of new Set(drains.values()))
      if (!isDone && !isLeaving(copies.get(id))) stop.abort();
    for (const [id, { stop, isDone }] of drains)
      if (!isLeaving(copies.get(id)) || (stop.signal.aborted && !isDone)) drains.delete(id);
    const uncovered = [...copies.values()].filter((copy) => isLeaving(copy) && !drains.has(copy.id));
    if (uncovered.length === 0) return;
    const named = newestOf(uncovered);
    const drain = { id: named.id, stop: childOf(this.stop.signal), isDone: false };
    for (const { id } of uncovered) drains.set(id, drain);
    void this.runDrain(drain, named);
  }

  private async runDrain(drain: Drain, copy: Instance): Promise<void> {
    const { registry, log, metrics, timing } = this.context;
    const { signal } = drain.stop;
    const service = `${copy.namespace}/${copy.service}`;
    try {
      const hooks = { signal, beforeWrite: this.beforeWrite, onRemaining: this.extendSourceDrains };
      const missing = await awaitDrain(registry, copy, hooks);
      if (missing.length > 0)
        log.warn({ service, missing }, 'a drain was not confirmed; removing its instances anyway');
      drain.isDone = !signal.aborted;
      this.options.schedule();
    } catch (error) {
      if (signal.aborted) return;
      metrics.errors++;
      log.debug({ service, error: errorMessage(error) }, 'failed to drain remote instances; retrying');
      this.dueIn(timing.tickMs);
    } finally {
      drain.stop.abort();
    }
  }
}

function asListed(copy: Instance): WantedInstance {
  return { ...unchanged(copy), isUnconfirmed: true };
}

/** Ignores an operator's override, which is not the sync's to change. */
function isUp(copy: Instance): boolean {
  return ownStatusOf(copy) === 'UP';
}

function hasUp(copies: Instances): boolean {
  return [...copies.values()].some(isUp);
}
