/** Rejects a change to a service's health checks that would take its instances out of service. */

import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { isRemote } from '../../base/registry/origin.js';
import { mainAddressOf } from '../../base/registry/traffic.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { reportedFault } from '../../core/machine/registry/reported-health.js';
import { checkDefaults, checksWithSecrets, healthCheckJson } from '../../core/model/health-check.js';
import { conditionOfInstance } from '../../core/model/instance.js';
import { statusName } from '../../core/model/instance-status.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { servicePrefix, settingsKey } from '../../core/model/registry-keys.js';
import { settingsFromVersion } from '../../core/model/service-settings.js';
import { checksOf } from '../../probes/check.js';
import type { HealthCheck, ServiceSettings } from '../../wire/proto/gen/quorate.js';
import type { Call } from '../call/call.js';
import { scan } from '../paging/scan.js';
import type { HealthChecks } from './checks/health-checks.js';
import type { Trial, TrialResult, TrialSubject } from './checks/trial.js';
import { readFields, readInstance } from './stored-instance.js';

/** Undefined on a member that runs no health checks. */
export type CheckRunner = Pick<HealthChecks, 'tryChecks'> | undefined;

/** The part of the request's remaining time that a trial may use. The write needs the rest. */
const deadlineShare = 0.8;

/**
 * Calls `accepted` if the checks are unchanged or enough instances pass them, and otherwise fails the request. The
 * caller must have checked the permission to manage the service, and waited for a read barrier.
 */
export function tryChangedChecks<Res>(
  call: Call<Res>,
  runner: CheckRunner,
  settings: ServiceSettings,
  accepted: () => void,
): void {
  const { namespace, name, checks } = settings;
  const stored = currentVersion(call.machine, settingsKey(namespace, name));
  const known = new Set(checksWithSecrets(stored).map(probeOf));
  if (!runner || checks.every((check) => known.has(probeOf(check)))) {
    accepted();
    return;
  }
  const minimum = settings.minUsable ?? settingsFromVersion(namespace, name, stored).minUsable;
  const local = new LocalInstances(checks);
  scan(
    call,
    servicePrefix(namespace, name),
    (version) => void local.add(version),
    () => {
      const { subjects, serving, unaffected } = local;
      // A service that is below its minimum already must only not get worse.
      const required = Math.min(minimum || 1, serving.size);
      if (unaffected.size >= required) return accepted();
      const timeoutMs = Math.max(...checks.map((check) => check.timeoutMs || checkDefaults.timeoutMs));
      const limitMs = Math.min(timeoutMs + limits.checkTrialMs, (call.waitUntil - performance.now()) * deadlineShare);
      const plan = { subjects, needed: required - unaffected.size, limitMs };
      let trial: Trial | undefined;
      const ended = new Promise<TrialResult>((resolve) => {
        trial = runner.tryChecks([namespace, name], plan, resolve);
      });
      call.after(ended, (result) => {
        if (result.passed >= plan.needed) return accepted();
        throw rejection(settings, result, subjects.length, { required, remaining: unaffected.size + result.passed });
      });
      call.wait({ cancel: () => trial?.cancel() });
    },
  );
}

/** Identifies what a check probes. The interval and the thresholds do not decide whether an instance can pass. */
function probeOf(check: HealthCheck): string {
  const { grpc, http, tcp, port, timeoutMs } = healthCheckJson(check);
  return JSON.stringify([grpc, http, tcp, port, timeoutMs]);
}

/** A service's local instances by endpoint, because a restarted process is registered twice for a while. */
class LocalInstances {
  readonly serving = new Set<string>();
  /** Serving instances that the service's checks do not apply to. */
  readonly unaffected = new Set<string>();
  private readonly affected = new Map<string, TrialSubject>();

  constructor(private readonly checks: readonly HealthCheck[]) {}

  add(version: KeyVersion): void {
    const instance = readInstance(version);
    // Remote instances must not excuse a check that would take out the whole region.
    if (isRemote(instance)) return;
    const condition = conditionOfInstance(instance);
    if (statusName(instance.status) !== 'UP' || condition === 'preserved' || reportedFault(readFields(version))) return;
    const endpoint = mainAddressOf(instance) ?? version.key;
    if (condition === 'serving') this.serving.add(endpoint);
    if (instance.checks.length === 0 && !instance.origin)
      this.affected.set(endpoint, { id: instance.id, checks: checksOf(instance, this.checks) });
    else if (condition === 'serving') this.unaffected.add(endpoint);
  }

  /** Serving instances come first, because they are the most likely to pass. Failing ones may pass the new checks. */
  get subjects(): TrialSubject[] {
    return [...this.affected]
      .filter(([endpoint]) => !this.unaffected.has(endpoint))
      .sort(([a], [b]) => Number(this.serving.has(b)) - Number(this.serving.has(a)))
      .map(([, subject]) => subject);
  }
}

function rejection(
  { namespace, name: service }: ServiceSettings,
  { passed, failed, example }: TrialResult,
  subjects: number,
  { required, remaining }: { readonly required: number; readonly remaining: number },
): QuorateError {
  const undecided = subjects - passed - failed;
  const left =
    remaining === 0 ? 'no usable instance' : `${remaining} of the ${required} usable instances that it needs`;
  const counts = [
    failed > 0 && `failed on ${failed} of ${subjects}`,
    undecided > 0 && `gave no result in time on ${undecided} of ${subjects}`,
  ].filter(Boolean);
  return new QuorateError(
    'CHECK_TRIAL_FAILED',
    `the new health checks ${undecided > 0 ? 'might' : 'would'} leave ${namespace}/${service} with ${left}: a trial ${counts.join(' and ')}${example ? ` (${example})` : ''}; fix the checks, or force the change (--force)`,
    { namespace, service },
  );
}
