/** Lists who holds the stored data, for reports and alarms. Applying an entry never depends on this. */
import { ANONYMOUS, type Key, keyBytes } from '../../../base/ids.js';
import { quotaOwnerText } from '../../model/quota.js';
import { LEASE_BYTES } from '../footprint.js';
import type { StateMachine } from '../state-machine.js';
import { locationOf, RAW_KEYS } from './key-location.js';
import { segmentOf } from './segment-usage.js';
import type { StorageUsageView } from './storage-usage.js';

/** A namespace, the first path segment of raw keys, or all other raw keys. These do not overlap. */
export interface UsageArea {
  readonly scope: 'namespace' | 'prefix' | 'other';
  readonly name: string;
  readonly usage: StorageUsageView;
  /** Including the surcharges for large records. */
  memoryBytes: number;
}

export class UsageAreas {
  readonly all: UsageArea[] = [];
  private readonly namespaces = new Map<string, UsageArea>();
  private readonly segments = new Map<string, UsageArea>();
  private readonly other: UsageArea;

  constructor({ usage, surchargedKeys }: StateMachine) {
    for (const [name, each] of usage.namespaces) this.namespaces.set(name, this.add('namespace', name, each));
    for (const [key, each] of usage.segments.listed) this.segments.set(key, this.add('prefix', textOfKey(key), each));
    this.other = this.add('other', '', usage.segments.other);
    for (const [key, bytes] of surchargedKeys) this.of(key).memoryBytes += bytes;
  }

  of(key: Key): UsageArea {
    const { namespace, name } = locationOf(key);
    const area = namespace === RAW_KEYS ? this.segments.get(segmentOf(name) ?? '') : this.namespaces.get(namespace);
    return area ?? this.other;
  }

  private add(scope: UsageArea['scope'], name: string, usage: StorageUsageView): UsageArea {
    const area = { scope, name, usage, memoryBytes: usage.memoryBytes };
    this.all.push(area);
    return area;
  }
}

export function textOfKey(key: string): string {
  return keyBytes(key as Key).toString();
}

/**
 * Returns a sentence that names the largest consumer, to append to an alarm, or '' if there is no data. It has no
 * amounts, so that the members' alarms have the same message and are reported as one.
 */
export function largestConsumerText(machine: StateMachine, resource: 'memory' | 'disk'): string {
  let [largest, largestBytes] = ['', 0];
  const consider = (bytes: number, text: () => string): void => {
    if (bytes > largestBytes) [largest, largestBytes] = [text(), bytes];
  };
  for (const { scope, name, usage, memoryBytes } of new UsageAreas(machine).all)
    consider(resource === 'memory' ? memoryBytes : usage.bytes, () =>
      scope === 'other' ? 'the raw keys without a common prefix' : quotaOwnerText({ scope, name }),
    );
  if (resource === 'memory')
    for (const { id, name } of [...machine.auth.users.all(), { id: ANONYMOUS, name: '' }])
      consider(
        machine.quotas.usageOfUser(id).leases * LEASE_BYTES,
        () => `the leases of ${quotaOwnerText({ scope: id === ANONYMOUS ? 'anonymous' : 'user', name })}`,
      );
  return largest && `. The largest consumer is ${largest} (see "quorate usage")`;
}
