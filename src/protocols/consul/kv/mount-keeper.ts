/** Keeps this member's mount records in line with its settings, and raises the `mount` alarm for conflicting raw keys. */

import { asBuffer } from '../../../base/bytes.js';
import type { Boundary } from '../../../base/faults.js';
import type { Key } from '../../../base/ids.js';
import type { Log } from '../../../base/log.js';
import { prefixRange } from '../../../base/ranges.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { mountRoot } from '../../../core/model/consul-keys.js';
import type { Alarms } from '../../../replica/monitor/alarms.js';
import type { Replica } from '../../../replica/types.js';
import { CommandQueue } from '../../../replica/writes/command-queue.js';
import { type RecordTxn, transactAsMember } from '../../../server/call/record-txn.js';
import type { Mount } from '../http/request.js';
import { hasRawKeys, isAccepted, keysUnder, mountKey, mountRecords } from './mounts.js';

const checkMs = 1_000;

export class MountKeeper {
  readonly waitsUntilCurrent = true;
  readonly periodic = { everyMs: checkMs, run: () => this.boundary.attempt('Consul mounts', () => this.check()) };
  private readonly queue = new CommandQueue();
  private readonly boundary: Boundary;
  private isWriting = false;
  private alarmSince: number | undefined;

  constructor(
    private readonly replica: Replica,
    private readonly mounts: readonly Mount[],
    private readonly alarms: Pick<Alarms, 'set'> | undefined,
    log: Log,
  ) {
    this.boundary = replica.faults.boundary('record-scan', log);
  }

  private check(): void {
    const { replica } = this;
    this.updateAlarm(replica.machine);
    const { missing, obsolete } = this.differences(replica.machine);
    if (this.isWriting || missing.length + obsolete.length === 0) return;
    this.isWriting = true;
    // After a failure, the next check tries again.
    transactAsMember(
      replica,
      this.queue,
      (txn) => this.write(txn),
      () => {
        this.isWriting = false;
      },
    );
  }

  private write(txn: RecordTxn): void {
    const { missing, obsolete } = this.differences(txn.machine);
    for (const key of obsolete) txn.delete(key);
    for (const mount of missing) {
      txn.unchanged(prefixRange(mount.prefix as Key));
      txn.unchanged(mountRecords(mount));
      txn.put(mountKey(mount, this.replica.memberId), mount.namespace);
    }
  }

  private differences(machine: StateMachine): { missing: Mount[]; obsolete: Key[] } {
    const { memberId, members } = this.replica;
    const records = new Map(keysUnder(machine, mountRoot).map(({ key, value }) => [key, asBuffer(value).toString()]));
    const missing = this.mounts.filter(
      (mount) => records.get(mountKey(mount, memberId)) !== mount.namespace && isAccepted(machine, mount),
    );
    const isWanted = (key: Key): boolean =>
      this.mounts.some((mount) => key === mountKey(mount, memberId)) ||
      members.some(({ id }) => id !== memberId && key.endsWith(`/${id}`));
    return { missing, obsolete: [...records.keys()].filter((key) => !isWanted(key)) };
  }

  private updateAlarm(machine: StateMachine): void {
    const messages = this.mounts
      .filter((mount) => hasRawKeys(machine, mount))
      .map((mount) =>
        isAccepted(machine, mount)
          ? `raw keys were written under the mount "${mount.prefix}" through another protocol, and Consul clients ` +
            'do not see them. Delete them with "quorate kv rm", and publish documents instead'
          : `the mount of namespace ${mount.namespace} at "${mount.prefix}" is rejected, because raw keys exist ` +
            'under that prefix. Delete them, or choose another prefix in consul.mounts',
      );
    const since = this.alarmSince ?? Date.now();
    this.alarmSince = messages.length > 0 ? since : undefined;
    const member = this.replica.memberId;
    this.alarms?.set(
      'mount',
      messages.map((message) => ({ kind: 'mount', member, since, message })),
    );
  }
}
