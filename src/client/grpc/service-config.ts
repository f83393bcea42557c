/** Builds a channel's gRPC service config from the load balancing policy and the user's retry and timeout settings. */

import type { ServiceConfig } from '@grpc/grpc-js';
import type { PolicyName } from '../../base/balancing-policy.js';
import { outlierDetection } from '../../base/traffic.js';
import { type BalancerSettings, lbName } from './balancer-config.js';
import type { Target } from './target.js';

/** The settings for grpc-js's outlier detection. */
const outlierSettings = {
  interval: { seconds: outlierDetection.intervalMs / 1_000, nanos: 0 },
  base_ejection_time: { seconds: outlierDetection.baseEjectionMs / 1_000, nanos: 0 },
  max_ejection_percent: outlierDetection.maxEjectionPercent,
  failure_percentage_ejection: {
    threshold: outlierDetection.failurePercent,
    minimum_hosts: outlierDetection.minInstances,
    request_volume: outlierDetection.minRequests,
  },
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
