/**
 * Decides which commands may still enter the log when a member's disk is almost full. Unlike memory, disk space is also
 * used up by overwriting a key, so the only writes left are those that free space or keep the registry correct.
 */
import { QuorateError } from '../../base/errors.js';
import type { Key } from '../../base/ids.js';
import { RESERVED_ROOT } from '../../base/ranges.js';
import type { SingleCommand } from '../../core/machine/commands/all.js';
import type { Growth, GrowthKind } from '../../core/machine/growth.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Operation } from '../../core/machine/types.js';
import { ttlRoot } from '../../core/model/consul-keys.js';
import { type DiskSpace, writeAmplification } from '../monitor/disk-space.js';

/** However full a disk is, this much may be in flight, so that keep-alives and deletes are still batched. */
const minInFlightBytes = 256 * 1024;
/** The largest command that counts as a health report or a deregistration. */
const upkeepBytes = 64 * 1024;
/** How much this member accepts per second in other updates of existing records, such as repeated registrations. */
const updateBytesPerSecond = 512 * 1024;

/** Commands whose purpose is to store a client's data. */
const dataCommands: ReadonlySet<SingleCommand['kind']> = new Set([
  'put',
  'configPublish',
  'configRollback',
  'releaseBegin',
  'znodeWrite',
] as const);

export class DiskGate {
  private updates = { second: 0, bytes: 0 };

  constructor(
    private readonly space: Pick<DiskSpace, 'headroom' | 'memberCount' | 'fullMessage'>,
    private readonly machine: () => StateMachine,
    private readonly now: () => number,
  ) {}

  get isFull(): boolean {
    return this.space.headroom <= 0;
  }

  /** This member's share of the space that is left. In-flight commands are not part of any measurement yet. */
  get maxInFlightBytes(): number {
    const { headroom, memberCount } = this.space;
    return Math.max(minInFlightBytes, headroom / (writeAmplification * memberCount));
  }

  /**
   * Returns the error to reject a command with, or undefined if it may be written.
   * @param bytes the command's encoded size
   * @param isOwn true for writes that the member generates itself, such as health check results
   */
  rejectionOf(command: SingleCommand, { kind }: Growth, bytes: number, isOwn = false): QuorateError | undefined {
    if (kind === 'none' || !this.isFull) return undefined;
    if (this.admits(command, kind, bytes, isOwn)) return undefined;
    return new QuorateError('NO_SPACE', this.space.fullMessage, { setting: 'disk.reserve' });
  }

  private admits(command: SingleCommand, growth: GrowthKind, bytes: number, isOwn: boolean): boolean {
    const operations = command.kind === 'txn' ? operationsOf(command) : [];
    const written = operations.flatMap((each) => (each.kind === 'put' ? each.key : []));
    const exists = (key: Key): boolean => this.machine().leaseOf(key) !== undefined;
    const isTimer = (key: Key): boolean => key.startsWith(ttlRoot);
    const isRenewal = written.some(isTimer) && written.every((key) => isTimer(key) || exists(key));
    if (growth === 'new') return false;
    // Deregistering a Consul service, or ending a session, also updates the records that refer to it.
    const isRemoval = operations.some(
      (each) => each.kind === 'deleteRange' && (each.end !== undefined || exists(each.key)),
    );
    if ((isOwn || isRenewal || isRemoval) && bytes <= upkeepBytes) return true;
    if (dataCommands.has(command.kind) || written.some((key) => !key.startsWith(RESERVED_ROOT))) return false;
    const second = Math.floor(this.now() / 1_000);
    if (second !== this.updates.second) this.updates = { second, bytes: 0 };
    if (this.updates.bytes + bytes > updateBytesPerSecond) return false;
    this.updates.bytes += bytes;
    return true;
  }
}

function operationsOf(operation: Operation): Operation[] {
  return operation.kind === 'txn' ? [...operation.success, ...operation.failure].flatMap(operationsOf) : [operation];
}
