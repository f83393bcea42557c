/** Builds a channel's gRPC service config from the load balancing policy and the user's retry and timeout settings. */
import type { ServiceConfig } from '@grpc/grpc-js';
import type { PolicyName } from '../balancing/policy.js';
import { type BalancerSettings, lbName } from './balancer-config.js';
import type { Target } from './target.js';

/**
 * Settings for grpc-js's outlier detection, which ejects instances that fail nearly all calls. At most a third of the
 * instances are ejected.
 */
const outlierSettings = {
  interval: { seconds: 5, nanos: 0 },
  base_ejection_time: { seconds: 10, nanos: 0 },
  max_ejection_percent: 33,
  failure_percentage_ejection: { threshold: 85, minimum_hosts: 3, request_volume: 20 },
};

/** Returns the service config from the channel options. grpc-js has already validated it. */
export function channelServiceConfig(options: Readonly<Record<string, unknown>>): Partial<ServiceConfig> {
  const text = options['grpc.service_config'];
  return typeof text === 'string' ? (JSON.parse(text) as Partial<ServiceConfig>) : {};
}

/**
 * Chooses the load balancing policy from the target, else from the channel's service config, else from the service's
 * settings. The rest of the channel's service config is kept.
 */
export function serviceConfig(target: Target, servicePolicy: PolicyName, own: Partial<ServiceConfig>): ServiceConfig {
  const config: ServiceConfig = { ...own, methodConfig: own.methodConfig ?? [], loadBalancingConfig: [] };
  const chosenByUser = own.loadBalancingConfig ?? [];
  if (target.policy === undefined && chosenByUser.length > 0) return { ...config, loadBalancingConfig: chosenByUser };
  const policy = target.policy ?? servicePolicy;
  // pick_first needs no zone setting, because the resolver lists the local zone's instances first.
  if (policy === 'pick_first') return { ...config, loadBalancingConfig: [{ pick_first: {} }] };
  const { zone, slowStartMs, loadFactor, hashKey } = target;
  const settings: BalancerSettings = { zone, slowStartMs, loadFactor, hashKey };
  const balancing = { [lbName(policy)]: settings };
  if (!target.outliers) return { ...config, loadBalancingConfig: [balancing] };
  return {
    ...config,
    loadBalancingConfig: [{ outlier_detection: { ...outlierSettings, child_policy: [balancing] } }, balancing],
  };
}
