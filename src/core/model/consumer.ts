/**
 * A consumer is a client that identifies itself when it reads documents, so that releases can select it as a canary.
 */

import { type CallCounts, durationBoundsMs } from '../../base/documents/outcomes.js';
import { limits } from '../../base/limits.js';
import { formatDuration, parseDuration } from '../../base/text/duration.js';
import {
  checkAtMost,
  checkInstanceId,
  checkLabel,
  checkLimit,
  checkNamespace,
  checkNotNegative,
  checkServiceName,
  invalidField,
  shown,
} from './validate.js';

/** A consumer's identity. Fields that the client did not set are empty strings. */
export interface Consumer {
  readonly name: string;
  /** `{namespace}/{service}`. */
  readonly service: string;
  readonly instance: string;
  readonly zone: string;
  readonly version: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The ids of the releases that the consumer has already received, and therefore stays in. */
  readonly holds: readonly number[];
  /** Distinguishes processes that share a name. */
  readonly clientId?: string;
}

export type ConsumerInstance = Pick<Consumer, 'service' | 'instance'>;

/** Returns a name that uniquely identifies the consumer and is stable across restarts. */
export function consumerName({ name, service, instance }: Pick<Consumer, 'name' | 'service' | 'instance'>): string {
  return instance === '' ? name : `${service}/${instance}`;
}

/**
 * Declares that the status of the consumer's instance follows a readiness probe, as that of a synced Kubernetes pod
 * does. The value is the longest time from a fault to the status DOWN.
 */
export const readinessLabel = 'quorate/readiness';

/**
 * Marks a consumer that passes documents on to programs which are not consumers, as a synced ConfigMap does. It gets a
 * release only during the bake time. The value is the namespace of those programs' services, which are then analyzed.
 */
export const bakeOnlyLabel = 'quorate/bake-only';

/** Returns undefined if the consumer declares no readiness probe, or the value is invalid. */
export function readinessMsOf({ labels }: Pick<Consumer, 'labels'>): number | undefined {
  const text = labels[readinessLabel];
  const ms = text === undefined ? undefined : parseDuration(text);
  return ms !== undefined && ms >= 1_000 && ms <= limits.signalDelayMs ? ms : undefined;
}

/** @throws QuorateError INVALID_FIELD, INVALID_NAME */
export function checkConsumer(consumer: Consumer | null | undefined): Consumer | undefined {
  if (!consumer) return undefined;
  const { name, service, instance, zone, version, holds } = consumer;
  checkSize(consumer);
  if (name === '' && instance === '') throw invalidField('consumer', 'must have a name, or a service and an instance');
  if (service !== '' || instance !== '') checkService(service, 'consumer.service');
  if (instance !== '') checkInstanceId(instance, 'consumer.instance');
  checkLabel(name, 'consumer.name');
  checkLabel(zone, 'consumer.zone');
  checkLabel(version, 'consumer.version');
  checkLabel(consumer.clientId ?? '', 'consumer.client_id');
  for (const id of holds) checkNotNegative(id, 'consumer.holds');
  checkReadiness(consumer);
  return consumer;
}

function checkReadiness(consumer: Consumer): void {
  const text = consumer.labels[readinessLabel];
  if (text === undefined) return;
  if (readinessMsOf(consumer) === undefined) {
    const range = `from 1s to ${formatDuration(limits.signalDelayMs)}`;
    throw invalidField('consumer.labels', `must give ${readinessLabel} a duration ${range}, not ${shown(text)}`);
  }
  if (consumer.instance === '') throw invalidField('consumer.instance', `is required with the label ${readinessLabel}`);
}

/** @throws QuorateError INVALID_FIELD, INVALID_NAME */
export function checkInstances(instances: readonly ConsumerInstance[]): void {
  checkAtMost('instances', instances.length, 'entries', limits.consumerInstances);
  for (const { service, instance } of instances) {
    checkService(service, 'instances.service');
    checkInstanceId(instance, 'instances.instance');
  }
}

/** @throws QuorateError INVALID_FIELD, INVALID_NAME */
export function checkService(path: string, field: string): void {
  const slash = path.indexOf('/');
  if (slash < 0) throw invalidField(field, `${shown(path)} must have the form namespace/service`);
  checkNamespace(path.slice(0, slash), field);
  checkServiceName(path.slice(slash + 1), field);
}

/** @throws QuorateError INVALID_FIELD if a request would have more than one outcome */
export function checkCounts({ calls, errors, outcomes }: CallCounts): void {
  checkLimit(calls, 'calls', 0, 2 ** 32 - 1);
  checkLimit(errors, 'errors', 0, calls);
  if (!outcomes) return;
  const { refused, hung, durations } = outcomes;
  checkLimit(outcomes.calls, 'outcomes.calls', 0, calls);
  checkLimit(hung, 'outcomes.hung', 0, Math.min(errors, outcomes.calls));
  const responses = Math.min(calls - errors, outcomes.calls - hung);
  checkLimit(refused, 'outcomes.refused', 0, responses);
  checkAtMost('outcomes.durations', durations.length, 'buckets', durationBoundsMs.length + 1);
  const timed = durations.reduce((sum, count) => sum + count, 0);
  checkAtMost('outcomes.durations', timed, 'requests', responses - refused);
}

function checkSize({ name, service, instance, zone, version, labels, holds }: Consumer): void {
  const entries = Object.entries(labels);
  checkAtMost('consumer.labels', entries.length, 'entries', limits.consumerLabels);
  checkAtMost('consumer.holds', holds.length, 'entries', limits.consumerHolds);
  let bytes = Buffer.byteLength(name + service + instance + zone + version);
  for (const [label, value] of entries) bytes += Buffer.byteLength(label + value);
  checkAtMost('consumer', bytes, 'bytes', limits.consumerBytes);
}
