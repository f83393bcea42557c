/** Keeps a copy of the objects that match a label selector, by listing and then watching them. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { pause } from '../../base/async/timers.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { errorMessage } from '../../base/thrown.js';
import { Backoff } from '../../client/connection/backoff.js';
import { errorOf, KubernetesError, parse } from './api.js';
import type { NamespaceContext } from './context.js';
import { type KubernetesObject, pathOf, type Resource } from './objects.js';

export interface InformerOptions<Item> {
  readonly selector?: string;
  /** Assigns each object to a group, for `group()`. */
  readonly groupOf?: (object: Item) => string;
  /** Called with the old version of a changed or deleted object, and with the new version of a changed or added one. */
  readonly onChange: (object: Item) => void;
  /** Called when anything may have changed: after a list, and when `failure` changes. */
  readonly onReset: () => void;
}

const Versioned = z.object({ metadata: z.object({ resourceVersion: z.string().min(1) }) });
const Page = z.object({
  kind: z.string().endsWith('List'),
  metadata: Versioned.shape.metadata.extend({ continue: z.string().default('') }),
  items: z.array(z.unknown()).nullable(),
});
const WatchEvent = z.object({
  type: z.enum(['ADDED', 'MODIFIED', 'DELETED', 'BOOKMARK', 'ERROR']),
  object: z.unknown(),
});

const firstRetryMs = 250;
const maxRetryMs = 5_000;
/** Keeps a server that ends every watch at once from causing a busy loop. */
const minWatchMs = 500;

export class Informer<Item extends KubernetesObject> {
  /** True if a list has completed and nothing has failed since. Only then does a missing object not exist. */
  isCurrent = false;
  failure: { readonly message: string; readonly since: number } | undefined;
  private readonly objects = new Map<string, Item>();
  private readonly groups = new Map<string, Map<string, Item>>();
  /** The checks of pending `until` calls. */
  private readonly waiters = new Set<() => void>();
  private readonly backoff = new Backoff(firstRetryMs, maxRetryMs, Math.random);
  private resourceVersion = '';

  constructor(
    private readonly context: NamespaceContext,
    readonly resource: Resource<Item>,
    private readonly options: InformerOptions<Item>,
  ) {
    const labels = { namespace: context.kubernetesNamespace, resource: resource.plural };
    const failingSeconds = () => (this.failure ? (performance.now() - this.failure.since) / 1_000 : 0);
    context.metrics.track('watchFailure', labels, failingSeconds, context.signal);
    context.signal.addEventListener('abort', () => this.checkWaiters());
    void this.run();
  }

  get(name: string): Item | undefined {
    return this.objects.get(name);
  }

  get all(): Item[] {
    return [...this.objects.values()];
  }

  get groupNames(): Iterable<string> {
    return this.groups.keys();
  }

  /** Returns the objects of a group, ordered by name. */
  group(name: string): Item[] {
    return [...(this.groups.get(name)?.values() ?? [])].sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  }

  /** Resolves once a condition on the objects holds, the timeout has passed, or the sync has stopped. */
  async until(condition: () => boolean, timeoutMs: number): Promise<void> {
    const done = new AbortController();
    const check = () => {
      if (this.context.signal.aborted || condition()) done.abort();
    };
    this.waiters.add(check);
    check();
    await pause(timeoutMs, done.signal);
    this.waiters.delete(check);
  }

  private checkWaiters(): void {
    for (const check of this.waiters) check();
  }

  private async run(): Promise<void> {
    const { signal, log, kubernetesNamespace: namespace } = this.context;
    const warnings = new ThrottledLog(log);
    while (!signal.aborted) {
      try {
        await this.list();
        while (!signal.aborted) await Promise.all([this.watch(), pause(minWatchMs, signal)]);
      } catch (error) {
        if (signal.aborted) return;
        this.isCurrent = false;
        // 410 only means that the watch's position is too old.
        if (!(error instanceof KubernetesError && error.status === 410)) {
          const fields = { namespace, resource: this.resource.plural, error: errorMessage(error) };
          warnings.warn('watch', fields, 'failed to watch Kubernetes; leaving everything as it is and retrying');
          this.setFailure(errorMessage(error));
        }
        await pause(this.backoff.next(), signal);
      }
    }
  }

  private setFailure(message: string | undefined): void {
    if (message === this.failure?.message) return;
    this.failure = message === undefined ? undefined : { message, since: this.failure?.since ?? performance.now() };
    this.options.onReset();
  }

  /** Without a resource version, the list is at least as new as anything that another replica has acted on. */
  private async list(): Promise<void> {
    const { api, signal } = this.context;
    const { schema, pageSize } = this.resource;
    const listed: Item[] = [];
    let page: z.output<typeof Page> | undefined;
    do {
      const path = this.path({ limit: String(pageSize), continue: page?.metadata.continue ?? '' });
      page = await api.get(path, Page, { signal, accept: this.accept('PartialObjectMetadataList') });
      for (const item of page.items ?? []) listed.push(parse(schema, item));
    } while (page.metadata.continue !== '');
    this.objects.clear();
    this.groups.clear();
    for (const object of listed) this.add(object);
    this.resourceVersion = page.metadata.resourceVersion;
    this.isCurrent = true;
    this.options.onReset();
    this.checkWaiters();
  }

  private watch(): Promise<void> {
    const { api, signal, timing } = this.context;
    const seconds = Math.ceil(timing.watchMs / 1_000);
    const query = { watch: 'true', allowWatchBookmarks: 'true', timeoutSeconds: String(seconds) };
    return api
      .watch(
        this.path({ ...query, resourceVersion: this.resourceVersion }),
        { signal, accept: this.accept('PartialObjectMetadata'), timeoutMs: seconds * 1_200 },
        () => this.setFailure(undefined),
        (event) => this.onEvent(parse(WatchEvent, event)),
      )
      .then(() => this.backoff.reset());
  }

  private onEvent({ type, object: json }: z.output<typeof WatchEvent>): void {
    if (type === 'ERROR') throw errorOf(json);
    this.resourceVersion = parse(Versioned, json).metadata.resourceVersion;
    if (type === 'BOOKMARK') return;
    const object = parse(this.resource.schema, json);
    const before = this.objects.get(object.metadata.name);
    const after = type === 'DELETED' ? undefined : object;
    if (isDeepStrictEqual(before, after)) return;
    if (before) this.remove(before);
    if (after) this.add(after);
    for (const version of [before, after]) if (version) this.options.onChange(version);
    this.checkWaiters();
  }

  private add(object: Item): void {
    this.objects.set(object.metadata.name, object);
    const name = this.options.groupOf?.(object);
    if (name === undefined) return;
    this.groups.set(name, (this.groups.get(name) ?? new Map<string, Item>()).set(object.metadata.name, object));
  }

  private remove(object: Item): void {
    this.objects.delete(object.metadata.name);
    const name = this.options.groupOf?.(object) ?? '';
    const group = this.groups.get(name);
    if (group?.delete(object.metadata.name) && group.size === 0) this.groups.delete(name);
  }

  private path(query: Readonly<Record<string, string>>): string {
    const all = Object.entries({ ...query, labelSelector: this.options.selector ?? '' });
    const search = new URLSearchParams(all.filter(([, value]) => value !== ''));
    return `${pathOf(this.resource, this.context.kubernetesNamespace)}?${search}`;
  }

  private accept(kind: string): string | undefined {
    return this.resource.isMetadataOnly ? `application/json;as=${kind};g=meta.k8s.io;v=v1` : undefined;
  }
}
