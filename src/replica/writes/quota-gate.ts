/**
 * Checks each command against the memory quota and the free disk space just before it is sent to the leader.
 *
 * A member's view of the usage excludes in-flight commands, both its own and those of other members. So each member may
 * have only a share of the free memory in flight, and further commands wait until those are applied. A command is
 * rejected only on the basis of the applied state, never because of estimates for other commands.
 */
import type { QuorateError } from '../../base/errors.js';
import { ANONYMOUS, MEMBER, type Principal } from '../../base/ids.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { BulkCommand, BulkOperation } from '../../core/machine/commands/bulk.js';
import { failure } from '../../core/machine/failure.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { verbatim } from '../../core/model/messages/message.js';
import { writesOf } from '../codec/bulk-codec.js';
import { decodeCommand, encodeCommand } from '../codec/command-codec.js';
import type { Quota } from '../monitor/quota.js';
import type { DiskGate } from './disk-gate.js';

/**
 * Upper bounds for the memory added per encoded byte (a deep path with many implied parents), and per put or document.
 */
const maxBytesPerByte = 256;
const maxBytesPerWrite = 1_024;
/** A document's name is part of two keys. */
const maxNameCopies = 2;

export type QuotaVerdict =
  /**
   * The result of a quota check. If the command is admitted, `bytes` replaces it, and `growth` bytes of quota stay
   * reserved until it is applied.
   */
  | { readonly kind: 'admit'; readonly bytes: Uint8Array; readonly growth: number }
  | { readonly kind: 'wait' }
  | QuotaRejection;

export interface QuotaRejection {
  readonly kind: 'reject';
  readonly error: QuorateError;
  readonly requestId: string;
  readonly principal: Principal | undefined;
}

/** Returns an upper bound for the memory that an encoded command adds, without decoding its keys. */
export function maxGrowthOf(machine: StateMachine, kind: Command['kind'], bytes: Uint8Array): number {
  if (kind === 'znodeSession') return Number.POSITIVE_INFINITY;
  // An instance can have a znode under each base path.
  const copies = 1 + machine.basePaths.length;
  if ((kind !== 'put' && kind !== 'bulk') || machine.znodes.isActive) return copies * maxBytesPerByte * bytes.length;
  return maxBytesPerWrite * writesOf(bytes) + maxNameCopies * bytes.length;
}

export class QuotaGate {
  constructor(
    private readonly quota: Quota,
    private readonly machine: () => StateMachine,
    private readonly disk?: DiskGate,
  ) {}

  /** No further command is sent to the leader while this many bytes are in flight. */
  get maxInFlightBytes(): number {
    return this.disk?.maxInFlightBytes ?? Number.POSITIVE_INFINITY;
  }

  /**
   * The fast path of the quota check: returns true if even an upper bound for the added memory easily fits. It may use
   * only half of this member's share of the free quota, leaving the rest for commands that check() has estimated.
   */
  isFarFromQuota(maxGrowth: number): boolean {
    return maxGrowth < this.quota.freeShare / 2 && !this.disk?.isFull;
  }

  /**
   * Decides whether a command fits the memory quota, must wait, or is rejected.
   * @param inFlight the memory reserved by this member's unapplied commands
   */
  check(bytes: Uint8Array, inFlight: number): QuotaVerdict {
    const { command, requestId, principal } = decodeCommand(bytes);
    if (command.kind === 'bulk') return this.checkBulk(bytes, command, principal, inFlight);
    const growth = this.machine().growthOf(command);
    const isOwn = principal === MEMBER;
    const error =
      this.disk?.rejectionOf(command, growth, bytes.length, isOwn) ?? this.quota.rejectionOf(growth, 0, isOwn);
    if (error) return { kind: 'reject', error, requestId, principal };
    return this.admit(bytes, growth.bytes + Math.max(0, growth.surcharge), inFlight);
  }

  /**
   * Checks a bulk command against the quota. Operations that do not fit are replaced by their errors instead of being
   * dropped, because each is numbered in its client's stream.
   */
  private checkBulk(bytes: Uint8Array, command: BulkCommand, principal = ANONYMOUS, inFlight: number): QuotaVerdict {
    const machine = this.machine();
    let added = 0;
    let isIntact = true;
    const operations = command.operations.map((operation): BulkOperation => {
      if (operation.kind === 'error') return operation;
      const growth = machine.growthOf(operation);
      const error = this.disk?.rejectionOf(operation, growth, bytes.length) ?? this.quota.rejectionOf(growth, added);
      if (!error) {
        added += growth.bytes;
        return operation;
      }
      isIntact = false;
      return failure('NO_SPACE', verbatim(error.message), error.metadata);
    });
    if (isIntact) return this.admit(bytes, added, inFlight);
    return this.admit(encodeCommand({ ...command, operations }, '', principal), added, inFlight);
  }

  private admit(bytes: Uint8Array, growth: number, inFlight: number): QuotaVerdict {
    const mustWait = growth > 0 && inFlight > 0 && inFlight + growth > this.quota.window;
    return mustWait ? { kind: 'wait' } : { kind: 'admit', bytes, growth };
  }
}
