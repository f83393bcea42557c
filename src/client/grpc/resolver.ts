/** A grpc-js name resolver that watches a service's instances. */
import { randomInt } from 'node:crypto';
import { experimental, status } from '@grpc/grpc-js';
import { hashText, mix } from '../../base/hash.js';
import { errorMessage } from '../../base/thrown.js';
import { Roster, type RosterEntry } from '../balancing/roster.js';
import { type WatchedService, watchService } from '../balancing/service.js';
import { defaultTuning } from '../options.js';
import type { Instance } from '../registry/instance.js';
import { Attributes, attributesKey } from './load-balancer.js';
import { channelServiceConfig, serviceConfig } from './service-config.js';
import { endpointsOf, openStore, type Store } from './stores.js';
import { parseTarget, type Target } from './target.js';

/** Calls fail if the first instance list takes longer than this many milliseconds. The resolver keeps trying. */
const firstListMs = 10_000;

interface Following {
  readonly service: WatchedService;
  release(): void;
}

interface Listing extends Pick<WatchedService, 'policy' | 'routing'> {
  readonly instances: readonly Instance[];
}

export class QuorateResolver implements experimental.Resolver {
  private readonly target: Target;
  private readonly ownConfig: ReturnType<typeof channelServiceConfig>;
  private readonly seed = randomInt(2 ** 32 - 1);
  private roster: Roster;
  private following: Following | undefined;
  /** grpc-js stops the resolver of an idle channel. If the channel wakes up during an outage, it uses this list. */
  private last: Listing | undefined;
  private timer: NodeJS.Timeout | undefined;
  /** The last service config and routing settings passed to the listener, as JSON. */
  private lastConfig: string | undefined;

  /**
   * grpc-js creates one resolver per channel.
   * @throws Error if the target is invalid
   */
  constructor(
    uri: experimental.GrpcUri,
    private readonly listener: experimental.ResolverListener,
    options: Readonly<Record<string, unknown>>,
  ) {
    this.target = parseTarget(uri);
    this.ownConfig = channelServiceConfig(options);
    this.roster = new Roster({ port: this.target.port });
    // Fail when the channel is created instead of on its first call.
    endpointsOf(this.target);
  }

  /** @throws Error if the target is invalid */
  static getDefaultAuthority(uri: experimental.GrpcUri): string {
    return parseTarget(uri).service;
  }

  /** Starts watching the service. Further calls do nothing unless the watch has ended. */
  updateResolution(): void {
    if (this.following && !this.following.service.ended) return;
    this.stopFollowing();
    let store: Store;
    try {
      store = openStore(this.target);
    } catch (error) {
      // The client that was set with useClient() when the channel was created has since been unset.
      this.fail(errorMessage(error));
      return;
    }
    const { service, release } = watchService(store.client.registry, this.target.namespace, this.target.service);
    const stopListening = service.onChange(() => this.onChange());
    const following: Following = {
      service,
      release: () => {
        stopListening();
        release();
        store.release();
      },
    };
    this.following = following;
    const { last } = this;
    if (last?.instances.length) this.timer = setTimeout(() => this.publish(last), defaultTuning.startMs);
    else this.timer = setTimeout(() => this.onTimeout(), firstListMs);
    this.timer.unref();
    service.ready().then(
      () => {
        if (this.following === following) this.onChange();
      },
      (error: unknown) => {
        if (this.following !== following) return;
        clearTimeout(this.timer);
        this.fail(errorMessage(error));
      },
    );
  }

  /** Stops watching. A later updateResolution() starts again. */
  destroy(): void {
    this.stopFollowing();
    this.lastConfig = undefined;
    this.roster = new Roster({ port: this.target.port });
  }

  private stopFollowing(): void {
    clearTimeout(this.timer);
    this.following?.release();
    this.following = undefined;
  }

  private onChange(): void {
    if (!this.following) return;
    clearTimeout(this.timer);
    const { policy, routing, instances } = this.following.service;
    this.last = { policy, routing, instances: [...instances] };
    this.publish(this.last);
  }

  private publish({ policy, routing, instances }: Listing): void {
    const config = serviceConfig(this.target, policy, routing, this.ownConfig);
    const configText = JSON.stringify([config, routing]);
    if (!this.roster.update(instances, routing.split) && configText === this.lastConfig) return;
    this.lastConfig = configText;
    const list = this.ordered(this.roster.list);
    const attributes = new Map<string, RosterEntry>();
    const endpoints = list.map((item) => {
      const endpoint = { addresses: [{ host: item.host, port: item.port }] };
      attributes.set(experimental.endpointToString(endpoint), item);
      return endpoint;
    });
    this.listener(
      experimental.statusOrFromValue(endpoints),
      { [attributesKey]: new Attributes(attributes, routing) },
      experimental.statusOrFromValue(config),
      this.note(),
    );
  }

  private onTimeout(): void {
    this.fail(`no instance list received within ${firstListMs} ms`);
  }

  private fail(what: string): void {
    this.listener(
      experimental.statusOrFromError({ code: status.UNAVAILABLE, details: `${this.name()}: ${what}` }),
      {},
      experimental.statusOrFromValue(serviceConfig(this.target, 'weighted_round_robin', { split: [] }, this.ownConfig)),
      '',
    );
  }

  /** Orders endpoints for pick_first: the local zone first, shuffled in an order that is stable for this channel. */
  private ordered(list: readonly RosterEntry[]): RosterEntry[] {
    const rank = (item: RosterEntry) => mix(hashText(item.name) ^ this.seed);
    const distance = (item: RosterEntry) => (item.zone === (this.target.zone ?? item.zone) ? 0 : 1);
    return [...list].sort((a, b) => distance(a) - distance(b) || rank(a) - rank(b));
  }

  private name(): string {
    return `service ${this.target.namespace}/${this.target.service}`;
  }

  private note(): string {
    if (this.roster.list.length === 0) return `${this.name()} has no usable instance`;
    return this.roster.panic ? `${this.name()}: most instances are unhealthy, so all of them receive requests` : '';
  }
}
