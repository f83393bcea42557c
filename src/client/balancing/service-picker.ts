/** Client-side load balancing for callers that send requests themselves, for example over HTTP. */

import { backoffMs } from '../../base/async/backoff.js';
import { afterUnref } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { balancingPolicyNames, isBalancingPolicyName, type PolicyName } from '../../base/registry/balancing-policy.js';
import { invalidArgument, milliseconds, numberAtLeast, text } from '../checks.js';
import { defaultTuning } from '../options.js';
import type { Instance } from '../registry/instance.js';
import { parseServiceName } from '../registry/names.js';
import type { RetryPolicy } from '../registry/routing.js';
import { throwIfAborted, waitFor } from '../waiters.js';
import { Balancer, type BalancerOptions } from './balancer.js';
import { type FetchOptions, fetchFrom } from './fetch.js';
import { Roster, type RosterEntry } from './roster.js';
import { type ServiceSource, type WatchedService, watchService } from './service.js';
import type { Slot } from './slot.js';

/** Options for a `ServicePicker`. */
export interface ServicePickerOptions extends Omit<BalancerOptions, 'policy'> {
  /** The namespace of the services that are not given by their full name. */
  readonly namespace?: string | undefined;
  /** The load balancing policy. Defaults to the policy in the service's settings. */
  readonly policy?: PolicyName | undefined;
  /** The named port to use, from the instance's `ports`. Defaults to the main port. */
  readonly port?: string | undefined;
}

/** Options for `ServicePicker.pick`. */
export interface PickOptions {
  /** Earlier picks for this request. A different instance is returned if one is available. */
  readonly tried?: readonly Picked[] | undefined;
  /** The request's headers. If `key` is omitted, consistent_hash hashes the one that the service's settings name. */
  readonly headers?: RequestHeaders | undefined;
  /** How long the first pick of a service waits for its instance list, in milliseconds. Default: 10,000. */
  readonly timeoutMs?: number | undefined;
  /** Ends that wait with CANCELLED when aborted. The signal's reason is the error's `cause`. */
  readonly signal?: AbortSignal | undefined;
}

/** A fetch() `Headers` object, or headers by name as in `node:http`. */
export type RequestHeaders =
  | { get(name: string): string | null }
  | Readonly<Record<string, string | readonly string[] | undefined>>;

/** The instance chosen for one request. */
export interface Picked {
  readonly instance: Instance;
  /** The `host:port` to connect to. */
  readonly authority: string;
  /** The service's retry policy, if it has one. The caller of `pick` must apply it. */
  readonly retry?: Required<RetryPolicy>;
  /**
   * Call this once when the request ends, because least_request and consistent_hash count in-flight requests.
   *
   * Pass `failed` if the instance is unreachable. It is then ejected for one second, doubling with each consecutive
   * failure up to 30 s. Requests that were already in flight at the ejection do not count as further failures.
   * The other outcomes matter only to canary analysis: `error` for a server error, `hung` for a timeout, and `refused`
   * for a status from 400 to 499.
   */
  done(outcome?: 'ok' | 'refused' | 'error' | 'hung' | 'failed'): void;
}

const countedAs = { ok: 'succeeded', refused: 'refused', error: 'failed', hung: 'hung', failed: 'failed' } as const;

/** The initial and maximum time for which a failed instance is ejected, in milliseconds. */
const ejectionMs = 1_000;
const maxEjectionMs = 30_000;

/**
 * Picks instances of services by name, for client-side load balancing. Watches each service from its first pick until
 * the picker or the client is closed. A service that has had neither instances nor picks for 10 minutes is dropped, and
 * watched again from its next pick.
 */
export class ServicePicker {
  /** By full name, so that both spellings of a service share its ejections and its requests in flight. */
  private readonly services = new Map<string, ServiceTargets>();
  private cancelSweep: (() => void) | undefined;
  private isClosed = false;

  private readonly options: ServicePickerOptions;

  /** @param source The registry client, `quorate.registry`. */
  constructor(
    private readonly source: ServiceSource,
    options: ServicePickerOptions = {},
  ) {
    if (typeof source?.view !== 'function') throw invalidArgument('source', 'quorate.registry', source);
    this.options = checkedOptions(options);
  }

  /**
   * Picks an instance of a service. Only the first pick of a service waits for the cluster.
   * @param service Its full name, such as `prod/basket`.
   * @param key The hash key for consistent_hash, such as a user ID.
   * @throws QuorateError NO_INSTANCE if no instance is usable, or DEADLINE_EXCEEDED if the instance list does not
   * arrive in time
   */
  async pick(service: string, key?: string, options: PickOptions = {}): Promise<Picked> {
    if (this.isClosed) throw new QuorateError('CANCELLED', 'the picker is closed');
    throwIfAborted(options.signal);
    const { namespace } = this.options;
    const name =
      namespace === undefined || text(service, 'service').includes('/') ? service : `${namespace}/${service}`;
    let targets = this.services.get(name);
    if (!targets || targets.ended) targets = this.follow(name);
    targets.usedAt = performance.now();
    if (!targets.known) await targets.ready(options);
    return targets.pick(key ?? targets.keyIn(options.headers), options.tried ?? []);
  }

  /**
   * Sends an HTTP request to an instance of a service. Like fetch(), it resolves for any status. An idempotent request
   * is retried on another instance after a network error, a timeout, or status 502, 503 or 504. Other requests are
   * retried only if the connection was refused, and requests with a streamed body never.
   * @param path The path and query, starting with `/`.
   * @throws the errors of `pick`, or the last attempt's error from fetch(). An abort is CANCELLED during the wait for the
   * first instance list, and otherwise the signal's reason, as with fetch().
   * @example
   * const services = new ServicePicker(quorate.registry);
   * const response = await services.fetch('prod/basket', '/items', { signal: AbortSignal.timeout(2_000) });
   */
  fetch(service: string, path: string, options: FetchOptions = {}): Promise<Response> {
    return fetchFrom(this, service, path, options);
  }

  /** Stops watching all services. */
  close(): void {
    this.isClosed = true;
    for (const targets of this.services.values()) targets.close();
    this.services.clear();
    this.cancelSweep?.();
  }

  /** Calls `close()` at the end of a `using` or `await using` block. */
  [Symbol.dispose](): void {
    this.close();
  }

  private get idleMs(): number {
    return this.source.serviceIdleMs ?? defaultTuning.serviceIdleMs;
  }

  private follow(service: string): ServiceTargets {
    this.drop(service);
    if (this.services.size >= limits.servicesPerProcess) this.makeRoom();
    const targets = new ServiceTargets(this.source, service, this.options);
    this.services.set(service, targets);
    this.sweepLater();
    return targets;
  }

  /** Drops the empty services that were used least recently, so that a burst of names has a bounded cost. */
  private makeRoom(): void {
    const empty = [...this.services.values()].filter((each) => each.isEmpty || each.ended);
    // Services with instances do not count, or enough of them would leave no room for any empty one.
    const excess = Math.max(0, empty.length + 1 - limits.servicesPerProcess);
    for (const { name } of empty.sort((a, b) => a.usedAt - b.usedAt).slice(0, excess)) this.drop(name);
  }

  private sweepLater(): void {
    this.cancelSweep ??= afterUnref(this.idleMs / 10, () => {
      this.cancelSweep = undefined;
      for (const [name, each] of this.services) if (each.ended || each.idleMs >= this.idleMs) this.drop(name);
      if (this.services.size > 0) this.sweepLater();
    });
  }

  private drop(service: string): void {
    this.services.get(service)?.close();
    this.services.delete(service);
  }
}

function checkedOptions(options: ServicePickerOptions): ServicePickerOptions {
  const { namespace, policy, port, zone, slowStartMs, loadFactor } = options;
  if (policy != null && !isBalancingPolicyName(policy))
    throw invalidArgument('policy', `one of ${balancingPolicyNames.join(', ')}`, policy);
  return {
    ...options,
    namespace: namespace === undefined ? undefined : text(namespace, 'namespace'),
    port: port == null ? undefined : text(port, 'port (a key of `ports`)'),
    zone: zone == null ? undefined : text(zone, 'zone'),
    slowStartMs: slowStartMs == null ? undefined : milliseconds(slowStartMs, 'slowStartMs'),
    loadFactor: loadFactor == null ? undefined : numberAtLeast(1, loadFactor, 'loadFactor'),
  };
}

/** The instances of one service. */
class ServiceTargets {
  /** When the last pick started, by performance.now(). */
  usedAt = 0;
  private readonly followed: WatchedService;
  private readonly release: () => void;
  private readonly stopListening: () => void;
  private readonly roster: Roster;
  private readonly now: () => number;
  private balancer: Balancer<RosterEntry>;
  private policy: PolicyName | undefined;
  /** Instances that failed to respond, by name. `pick` is the number of the last pick before the ejection. */
  private readonly failures = new Map<string, { consecutive: number; untilMs: number; pick: number }>();
  private picks = 0;
  /** When the next ejected instance becomes available again. */
  private tryAgainMs = Number.POSITIVE_INFINITY;

  constructor(
    private readonly source: ServiceSource,
    readonly name: string,
    private readonly options: ServicePickerOptions,
  ) {
    const parts = parseServiceName(name);
    const { service, release } = watchService(source, parts.namespace, parts.service);
    this.followed = service;
    this.release = release;
    this.now = options.now ?? (() => performance.now());
    this.roster = new Roster({ port: options.port, now: this.now });
    this.balancer = new Balancer(options);
    this.stopListening = service.onChange(() => this.onChange());
    if (service.known) this.onChange();
  }

  get known(): boolean {
    return this.policy !== undefined;
  }

  get ended(): boolean {
    return this.followed.ended;
  }

  get isEmpty(): boolean {
    return this.followed.isEmpty;
  }

  /** How long the service has been both empty and unused. */
  get idleMs(): number {
    return Math.min(this.followed.emptyMs, performance.now() - this.usedAt);
  }

  async ready({ signal, timeoutMs }: PickOptions): Promise<void> {
    const { source, name } = this;
    await waitFor(
      this.followed.ready(),
      { signal, timeoutMs: timeoutMs ?? 10_000 },
      (ms) => `no instance list for ${name} received within ${ms} ms: ${source.outageCause ?? 'timed out'}`,
    );
    if (!this.known) this.onChange();
  }

  /** Returns the value of the service's hash header. */
  keyIn(headers: RequestHeaders | undefined): string | undefined {
    const { hashHeader } = this.followed.routing;
    if (!headers || hashHeader === undefined) return undefined;
    if (typeof headers.get === 'function') return headers.get(hashHeader) ?? undefined;
    return Object.entries(headers)
      .find(([name]) => name.toLowerCase() === hashHeader)?.[1]
      ?.toString();
  }

  pick(key: string | undefined, tried: readonly Picked[]): Picked {
    if (this.now() >= this.tryAgainMs) this.updateBalancer();
    const slot = this.pickUntried(key, tried) ?? this.balancer.pick(key);
    if (!slot) throw new QuorateError('NO_INSTANCE', `no usable instance of ${this.name}`);
    slot.inFlight++;
    const pick = ++this.picks;
    const pickedAtMs = this.now();
    let ended = false;
    return {
      instance: slot.target.instance,
      authority: slot.name,
      retry: this.followed.routing.retry,
      done: (outcome = 'ok') => {
        if (ended) return;
        ended = true;
        slot.inFlight--;
        const request = { outcome: countedAs[outcome] ?? 'failed', ms: this.now() - pickedAtMs };
        this.source.countRequest?.(outcome !== 'ok' && outcome !== 'refused', request);
        // Ignore the outcome of requests that were already in flight when the instance was ejected.
        if (pick <= (this.failures.get(slot.name)?.pick ?? 0)) return;
        if (outcome === 'failed') this.onFailed(slot.name);
        else this.failures.delete(slot.name);
      },
    };
  }

  close(): void {
    this.stopListening();
    this.release();
  }

  /**
   * Prefers instances whose last request succeeded. Instances that died together return from their ejections together,
   * and would use up all attempts of one request.
   */
  private pickUntried(key: string | undefined, tried: readonly Picked[]): Slot<RosterEntry> | undefined {
    if (tried.length === 0) return undefined;
    const names = new Set(tried.map(({ authority }) => authority));
    return (
      this.balancer.pick(key, 0, ({ name }) => names.has(name) || this.failures.has(name)) ??
      this.balancer.pick(key, 0, ({ name }) => names.has(name))
    );
  }

  private onChange(): void {
    const policy = this.options.policy ?? this.followed.policy;
    if (policy !== this.policy) this.balancer = new Balancer({ ...this.options, policy });
    this.policy = policy;
    this.roster.update(this.followed.instances, this.followed.routing.split);
    this.updateBalancer();
  }

  private onFailed(name: string): void {
    const consecutive = (this.failures.get(name)?.consecutive ?? 0) + 1;
    const untilMs = this.now() + backoffMs(ejectionMs, maxEjectionMs, consecutive - 1);
    this.failures.set(name, { consecutive, untilMs, pick: this.picks });
    this.updateBalancer();
  }

  private updateBalancer(): void {
    const now = this.now();
    const { list } = this.roster;
    this.tryAgainMs = Number.POSITIVE_INFINITY;
    const present = new Set<string>();
    const backends = list.map((target) => {
      const { name, weight, zone, version, sinceMs } = target;
      present.add(name);
      const untilMs = this.failures.get(name)?.untilMs ?? 0;
      if (untilMs > now) this.tryAgainMs = Math.min(this.tryAgainMs, untilMs);
      return { name, target, weight, zone, version, sinceMs, available: untilMs <= now };
    });
    for (const name of this.failures.keys()) if (!present.has(name)) this.failures.delete(name);
    // If every instance is ejected, use all of them instead of failing the request.
    const none = !backends.some(({ available }) => available);
    const offered = none ? backends.map((backend) => ({ ...backend, available: true })) : backends;
    this.balancer.update(offered, this.followed.routing.split);
  }
}
