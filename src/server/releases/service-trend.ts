/** Whether a service got worse. That is all that shows of a canary whose instance is unknown. */

import type { Key } from '../../base/ids.js';
import { prefixEnd, prefixRange } from '../../base/ranges.js';
import { isRemote } from '../../base/registry/origin.js';
import { currentVersion, rangeQuery } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { servicePrefix } from '../../core/model/registry-keys.js';
import { endOf, instanceAt, lastRecord } from '../registry/instance-history.js';
import { serviceNameOf } from '../registry/service-index.js';
import { readInstance } from '../registry/stored-instance.js';
import { inTurns, type MachineHost } from './in-turns.js';
import { detectionMs, signalOf } from './instance-signal.js';

export interface ServiceTrend {
  /** `namespace/service`. */
  readonly service: string;
  /** The number of local instances, including those that were lost. */
  readonly size: number;
  /** How many have failed, or were lost and not replaced. */
  readonly worse: number;
  /** How many more look failed, but may only be starting or stopping. */
  readonly unsettled: number;
}

/** In a large service some instance is always failing, so recoveries make up for this share of new failures. */
const churnShare = 0.01;

/**
 * Reads only the local instances that have changed after `since`.
 * @param ignored the instances of known consumers, which are judged one by one
 */
export async function trendOf(
  host: MachineHost,
  path: string,
  since: number,
  ignored: ReadonlySet<string>,
): Promise<ServiceTrend> {
  const counts = { failed: 0, unsettled: 0, lost: 0, recovered: 0, shortfall: 0 };
  await inTurns(host.machine.changedKeys(rangeOf(path), since), (key) => {
    if (ignored.has(key)) return;
    const { machine } = host;
    const last = lastRecord(machine, key);
    if (last && isRemote(readInstance(last))) return;
    const before = instanceAt(machine, key, since)?.condition;
    const version = currentVersion(machine, key);
    const signal = version && signalOf(machine, version, since);
    counts.shortfall += Number(before === 'serving') - Number(signal === 'serving');
    if (before === 'failed') counts.recovered += Number(signal === 'serving' || !version);
    else if (signal === 'failed' || signal === 'unsettled') counts[signal]++;
    else if (signal === 'failedOrStopping') counts.unsettled++;
    else if (before === 'serving' && !version) counts.lost += Number(endOf(machine, key, since)?.kind === 'lost');
  });
  const { namespace, service } = serviceNameOf(path);
  const { local = 0 } = host.machine.service(namespace, service) ?? {};
  const lost = Math.max(0, Math.min(counts.lost, counts.shortfall));
  const churn = Math.min(counts.recovered, Math.floor(local * churnShare));
  const worse = Math.max(0, counts.failed + lost - churn);
  return { service: path, size: local + lost, worse, unsettled: counts.unsettled };
}

/** Returns the time that the checks of one of the service's local instances need to fail, or 0 if it has none. */
export function serviceDetectionMs(machine: StateMachine, path: string): number {
  const { key: prefix, end } = rangeOf(path);
  for (let from = prefix; ; ) {
    const query = rangeQuery(from, end, { revision: machine.revision, limit: 1, keysOnly: false });
    const [sample] = machine.range(query, undefined, false).items;
    if (!sample) return 0;
    const instance = readInstance(sample);
    if (!isRemote(instance)) return detectionMs(machine, sample);
    // The IDs of a region's instances start with its name, so one step skips them all.
    const region = `${prefix}${instance.origin?.name}.` as Key;
    from = sample.key.startsWith(region) ? prefixEnd(region) : (`${sample.key}\0` as Key);
  }
}

function rangeOf(path: string): { key: Key; end: Key } {
  const { namespace, service } = serviceNameOf(path);
  return prefixRange(servicePrefix(namespace, service));
}
