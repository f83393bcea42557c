/**
 * Maintains the EndpointSlices of one namespace's imported Services.
 *
 * It runs on the standby too, without writing. Each replica subscribes to the services and confirms a drain once the
 * slices show it, so a drain also waits while the active replica is being replaced.
 */
import { setMaxListeners } from 'node:events';
import { pause } from '../../base/async/timers.js';
import { errorMessage } from '../../base/thrown.js';
import { subscriberPrefix } from '../../client/registry/subscriber-prefix.js';
import { isName } from '../../core/model/validate.js';
import { RegistryMirror } from '../reconcile/registry-mirror.js';
import { WatchedSettings } from '../reconcile/watched-settings.js';
import { WorkQueue } from '../reconcile/work-queue.js';
import { beforeWrite, type NamespaceContext } from './context.js';
import { Informer } from './informer.js';
import {
  type EndpointSlice,
  endpointSlices,
  hasSelector,
  importedSlicesSelector,
  importLabel,
  mainPortOf,
  nameProblem,
  portProblem,
  registryNameOf,
  type Service,
  serviceOfSlice,
  services,
} from './objects.js';
import { Problems } from './problems.js';
import { planSlices, type SlicePlan } from './slice-plan.js';

interface Subscription {
  readonly service: string;
  readonly mirror: RegistryMirror;
  readonly settings: WatchedSettings;
  readonly stop: AbortController;
}

const watchLagMs = 5_000;

export class ServiceImporter {
  private readonly services: Informer<Service>;
  /** Grouped by Service. */
  private readonly slices: Informer<EndpointSlice>;
  /** By the name of the Service. */
  private readonly subscriptions = new Map<string, Subscription>();
  private readonly problems: Problems;
  private readonly queue: WorkQueue;

  constructor(
    private readonly context: NamespaceContext,
    private readonly isAllowed: (address: string) => boolean,
  ) {
    const { signal, log, origin, kubernetesNamespace: namespace } = context;
    const onError = (name: string, error: unknown) => {
      const service = this.services.get(name);
      if (service) this.problems.set(service, [errorMessage(error)]);
      else
        log.warn({ namespace, name, error: errorMessage(error) }, 'failed to delete the slices of a Service; retrying');
    };
    this.queue = new WorkQueue((name) => this.reconcile(name), onError, signal);
    const onReset = () => this.reconcileAll();
    this.services = new Informer(context, services, {
      selector: `${importLabel}=true`,
      onChange: ({ metadata }) => this.queue.add(metadata.name),
      onReset,
    });
    this.slices = new Informer(context, endpointSlices, {
      selector: importedSlicesSelector(origin.name),
      groupOf: serviceOfSlice,
      onChange: (slice) => this.queue.add(serviceOfSlice(slice)),
      onReset,
    });
    this.problems = new Problems(context, this.services, 'Import');
    signal.addEventListener('abort', () => {
      for (const { stop } of this.subscriptions.values()) stop.abort();
    });
  }

  /** Call this when the replica becomes active. Its watches may be behind what the previous replica has acted on. */
  refresh(): void {
    this.services.refresh();
    this.slices.refresh();
  }

  private reconcileAll(): void {
    const names = this.services.all.map(({ metadata }) => metadata.name);
    this.queue.addAll([...names, ...this.slices.groupNames, ...this.subscriptions.keys()]);
  }

  private async reconcile(name: string): Promise<void> {
    if (!this.services.isCurrent) return;
    const service = this.services.get(name);
    const existing = this.slices.group(name);
    const conflict = service && conflictOf(service);
    if (!service || conflict) {
      this.unsubscribe(name);
      if (service && conflict) this.problems.set(service, [conflict]);
      if (this.slices.isCurrent)
        await this.write({ applied: [], deleted: existing.map(({ metadata }) => metadata.name) });
      return;
    }

    // After a mistake in an annotation, the slices stay as they are.
    const mainPort = mainPortOf(service);
    if (!isName(registryNameOf(service))) return this.problems.set(service, [nameProblem(service)]);
    if (!mainPort) return this.problems.set(service, [portProblem(service)]);
    const subscription = this.subscribe(name, registryNameOf(service));
    const { mirror, settings } = subscription;
    const failure = mirror.failure ?? this.slices.failure;
    if (failure) this.problems.set(service, [failure.message]);
    if (!mirror.isLoaded || !settings.isLoaded || !this.slices.isCurrent) return;

    const { origin, namespace } = this.context;
    const { revision } = mirror;
    const instances = [...mirror.instances(subscription.service).values()];
    const plan = planSlices({
      syncName: origin.name,
      service,
      mainPort,
      instances,
      split: settings.split,
      existing,
      isAllowed: this.isAllowed,
    });
    if (await this.write(plan)) void this.acknowledge(subscription, revision);
    const isEmpty = instances.length === 0;
    this.problems.set(service, isEmpty ? [`${namespace}/${subscription.service} has no instances`] : plan.problems);
  }

  /** Returns false if there is work left for the active replica. */
  private async write({ applied, deleted }: Omit<SlicePlan, 'problems'>): Promise<boolean> {
    const { api, signal, isActive, kubernetesNamespace: namespace } = this.context;
    if (!isActive()) return applied.length + deleted.length === 0;
    const names = [...applied.map(({ metadata }) => metadata.name), ...deleted];
    if (names.length === 0) return true;
    const outdated = names.map((name) => ({ name, slice: this.slices.get(name) }));
    for (const slice of applied) {
      beforeWrite(this.context, 'kubernetes');
      await api.apply(endpointSlices, namespace, slice, signal);
    }
    for (const name of deleted) {
      beforeWrite(this.context, 'kubernetes');
      await api.delete(endpointSlices, namespace, name, signal);
    }
    // Until the watch shows these writes, the next plan would start from outdated slices and repeat them.
    await this.slices.until(() => outdated.every(({ name, slice }) => this.slices.get(name) !== slice), watchLagMs);
    return true;
  }

  /** kube-proxy does not report what it has applied, so it is given time. */
  private async acknowledge({ mirror, stop: { signal } }: Subscription, revision: number): Promise<void> {
    await pause(this.context.timing.proxyDelayMs, signal);
    if (!signal.aborted) mirror.acknowledge(revision);
  }

  /** Each Service has its own watch, so that only the drains of its instances wait for Kubernetes. */
  private subscribe(name: string, service: string): Subscription {
    const known = this.subscriptions.get(name);
    if (known?.service === service) return known;
    this.unsubscribe(name);
    const { connection, namespace } = this.context;
    const stop = new AbortController();
    setMaxListeners(0, stop.signal);
    const onChange = () => this.queue.add(name);
    const settings = new WatchedSettings(onChange);
    const mirror = new RegistryMirror(connection, {
      namespace,
      services: [service],
      settings,
      subscriber: `${subscriberPrefix()}kubernetes`,
      onChange,
      onReset: onChange,
      signal: stop.signal,
    });
    const subscription = { service, mirror, settings, stop };
    void this.pollSettings(subscription);
    this.subscriptions.set(name, subscription);
    return subscription;
  }

  private async pollSettings({ service, settings, stop: { signal } }: Subscription): Promise<void> {
    const { registry, namespace, timing, log } = this.context;
    for (;;) {
      await pause(timing.settingsMs, signal);
      if (signal.aborted || this.context.signal.aborted) return;
      await settings
        .poll(registry, namespace, service, { signal })
        .catch((error: unknown) =>
          log.debug(
            { namespace, service, error: errorMessage(error) },
            'failed to read the settings of a service; retrying',
          ),
        );
    }
  }

  private unsubscribe(name: string): void {
    this.subscriptions.get(name)?.stop.abort();
    this.subscriptions.delete(name);
  }
}

function conflictOf(service: Service): string | undefined {
  if (service.spec.type === 'ExternalName') return 'an ExternalName Service has no endpoints: use the type ClusterIP';
  return hasSelector(service)
    ? 'Kubernetes maintains the endpoints of a Service with a selector: remove it'
    : undefined;
}
