/**
 * Adapts Quorate's policies to grpc-js. grpc-js connects one leaf balancer per instance, and a Balancer picks among
 * them.
 */

import { connectivityState, experimental } from '@grpc/grpc-js';
import type { PolicyName } from '../../base/registry/balancing-policy.js';
import { type Backend, Balancer } from '../balancing/balancer.js';
import type { RosterEntry } from '../balancing/roster.js';
import type { ResolvedRouting } from '../registry/routing.js';
import { BalancerConfig, lbName } from './balancer-config.js';
import { withConnectTimeout } from './connect-timeout.js';
import { CallCounts, ChannelPicker } from './picker.js';

/**
 * The channel option in which the resolver passes its attributes. grpc-js hides options with this prefix from
 * subchannels.
 */
export const attributesKey = `${experimental.SUBCHANNEL_ARGS_EXCLUDE_KEY_PREFIX}.quorate`;

/** The resolver's attributes for each endpoint and for the whole service. */
export class Attributes {
  constructor(
    readonly endpoints: ReadonlyMap<string, Pick<RosterEntry, 'weight' | 'zone' | 'version' | 'sinceMs'>>,
    readonly routing: ResolvedRouting,
  ) {}
}

type Endpoints = Parameters<experimental.LoadBalancer['updateAddressList']>[0];
type Options = Parameters<experimental.LoadBalancer['updateAddressList']>[2];

/** The attributes of an endpoint that came from a different resolver. */
const defaultAttributes = { weight: 100, zone: '', version: '', sinceMs: Number.NEGATIVE_INFINITY };

export class ServiceLoadBalancer implements experimental.LoadBalancer {
  private readonly leaves = new Map<string, experimental.LeafLoadBalancer>();
  private readonly counts: CallCounts | undefined;
  private attributes = new Attributes(new Map(), { split: [] });
  private balancer: Balancer<experimental.LeafLoadBalancer> = new Balancer();
  private config: BalancerConfig | undefined;
  /** True while the endpoint list is being updated. Leaf state changes are handled afterward. */
  private paused = false;
  private state = connectivityState.IDLE;
  private lastError = '';

  constructor(
    private readonly policy: PolicyName,
    private readonly channel: experimental.ChannelControlHelper,
  ) {
    this.counts = policy === 'least_request' || policy === 'consistent_hash' ? new CallCounts() : undefined;
  }

  updateAddressList(
    list: Endpoints,
    config: experimental.TypedLoadBalancingConfig,
    options: Options,
    resolutionNote: string,
  ): boolean {
    if (!(config instanceof BalancerConfig)) return false;
    if (!list.ok) {
      // Keep using the previous endpoint list if there is one.
      if (this.leaves.size === 0) this.fail(list.error.details, list.error);
      return true;
    }
    if (config.text !== this.config?.text) this.balancer = new Balancer({ ...config.settings, policy: this.policy });
    this.config = config;
    this.attributes = attributesOf(options) ?? this.attributes;
    this.paused = true;
    this.replaceLeaves(list.value, options, resolutionNote);
    this.paused = false;
    if (list.value.length > 0) {
      this.report();
      return true;
    }
    this.fail(`no instance is available. ${resolutionNote}`);
    return false;
  }

  private replaceLeaves(endpoints: readonly experimental.Endpoint[], options: Options, note: string): void {
    const gone = new Set(this.leaves.keys());
    for (const endpoint of endpoints) {
      const name = experimental.endpointToString(endpoint);
      gone.delete(name);
      if (this.leaves.has(name)) continue;
      const helper = experimental.createChildChannelControlHelper(this.channel, {
        createSubchannel: withConnectTimeout(this.channel),
        updateState: (state, _picker, error) => this.onLeafState(state, error),
      });
      const leaf = new experimental.LeafLoadBalancer(endpoint, helper, options, note);
      this.leaves.set(name, leaf);
      leaf.startConnecting();
    }
    for (const name of gone) {
      // Calls in flight on the connection are not interrupted.
      this.leaves.get(name)?.destroy();
      this.leaves.delete(name);
    }
  }

  private onLeafState(state: connectivityState, error: string | null): void {
    if (error) this.lastError = error;
    if (this.state === connectivityState.READY && state !== connectivityState.READY) this.channel.requestReresolution();
    if (!this.paused) this.report();
  }

  /** Updates the channel's connectivity state and picker. */
  private report(): void {
    const backends: Backend<experimental.LeafLoadBalancer>[] = [];
    let connecting = false;
    for (const [name, leaf] of this.leaves) {
      const state = leaf.getConnectivityState();
      if (state === connectivityState.CONNECTING || state === connectivityState.IDLE) connecting = true;
      const { weight, zone, version, sinceMs } = this.attributes.endpoints.get(name) ?? defaultAttributes;
      backends.push({
        name,
        target: leaf,
        weight,
        zone,
        version,
        sinceMs,
        available: state === connectivityState.READY,
      });
    }
    const { split, hashHeader } = this.attributes.routing;
    this.balancer.update(backends, split);
    if (this.balancer.size > 0) {
      const picker = new ChannelPicker(this.balancer, this.config?.settings.hashKey ?? hashHeader, this.counts);
      this.setState(connectivityState.READY, picker, null);
    } else if (connecting) this.setState(connectivityState.CONNECTING, new experimental.QueuePicker(this), null);
    else if (this.leaves.size > 0) this.fail(`cannot connect to any instance. Last error: ${this.lastError}`);
    // Keep all instances connected, so that calls do not wait for a connection.
    for (const leaf of this.leaves.values())
      if (leaf.getConnectivityState() === connectivityState.IDLE) leaf.exitIdle();
  }

  private fail(details: string, status?: ConstructorParameters<typeof experimental.UnavailablePicker>[0]): void {
    const text = `${lbName(this.policy)}: ${details}`;
    const picker = new experimental.UnavailablePicker(status ?? { details: text });
    this.setState(connectivityState.TRANSIENT_FAILURE, picker, text);
  }

  private setState(state: connectivityState, picker: experimental.Picker, error: string | null): void {
    this.state = state;
    this.channel.updateState(state, picker, error);
  }

  /** Does nothing, because the leaves connect eagerly. */
  exitIdle(): void {}

  /** Does nothing, because the subchannels manage their own backoff. */
  resetBackoff(): void {}

  destroy(): void {
    this.paused = true;
    for (const leaf of this.leaves.values()) leaf.destroy();
    this.leaves.clear();
  }

  getTypeName(): string {
    return lbName(this.policy);
  }
}

function attributesOf(options: Options): Attributes | undefined {
  const attributes: unknown = options[attributesKey];
  return attributes instanceof Attributes ? attributes : undefined;
}
