/**
 * Checks each command against the quota just before it is handed to the leader.
 *
 * The usage that a member knows excludes commands in flight, both its own and those of other members. So each member may have only a share of the free memory
 * in flight, and further commands wait until those are applied. Commands are rejected for the applied state alone, never because of an estimate for others.
 */
import type { QuorateError } from '../../base/errors.js';
import { ANONYMOUS, MEMBER, type Principal } from '../../base/ids.js';
import { since } from '../../base/levels.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { BulkCommand, BulkOperation } from '../../core/machine/commands/bulk.js';
import { failure } from '../../core/machine/failure.js';
import type { Machine } from '../../core/machine/machine.js';
import { writesOf } from '../codec/bulk-codec.js';
import { decodeCommand, encodeCommand } from '../codec/command-codec.js';
import type { Quota } from '../monitor/quota.js';

/** Upper bounds: the footprint that one encoded byte can add (as part of a deep path with many implied parents), and that of a put or a document. */
const maxBytesPerByte = 256;
const maxBytesPerWrite = 1_024;
/** A document's name is part of two keys. */
const maxNameCopies = 2;

export type Verdict =
  /** `bytes` replaces the command, and `growth` stays reserved until it is applied. */
  | { readonly kind: 'admit'; readonly bytes: Uint8Array; readonly growth: number }
  | { readonly kind: 'wait' }
  | Rejection;

export interface Rejection {
  readonly kind: 'reject';
  readonly error: QuorateError;
  readonly requestId: string;
  readonly principal: Principal | undefined;
}

/** An upper bound for the growth of an encoded command, without looking at its keys. */
export function maxGrowthOf(machine: Machine, kind: Command['kind'], bytes: Uint8Array): number {
  if (kind === 'znodeSession') return Number.POSITIVE_INFINITY;
  if ((kind !== 'put' && kind !== 'bulk') || machine.znodes.isActive) return maxBytesPerByte * bytes.length;
  return maxBytesPerWrite * writesOf(bytes) + maxNameCopies * bytes.length;
}

export class QuotaGate {
  constructor(
    private readonly quota: Quota,
    private readonly machine: () => Machine,
  ) {}

  /** The fast path: far from the quota an upper bound is enough. Half of the window is left for commands that check() has estimated. */
  isFarFromQuota(maxGrowth: number): boolean {
    return maxGrowth < this.quota.freeShare / 2;
  }

  /** @param inFlight the growth of this member's commands that are not applied yet */
  check(bytes: Uint8Array, inFlight: number): Verdict {
    const { command, requestId, principal } = decodeCommand(bytes);
    if (command.kind === 'bulk') return this.checkBulk(bytes, command, principal, inFlight);
    const growth = this.machine().growthOf(command);
    const error = this.quota.rejectionOf(growth, 0, principal === MEMBER);
    if (error) return { kind: 'reject', error, requestId, principal };
    return this.admit(bytes, growth.bytes + Math.max(0, growth.surcharge), inFlight);
  }

  /** Operations that do not fit are replaced by their errors: each has a number in its stream, so none can be left out. */
  private checkBulk(bytes: Uint8Array, command: BulkCommand, principal = ANONYMOUS, inFlight: number): Verdict {
    const machine = this.machine();
    // The outcome becomes replicated state, so it may only have reasons that all members know.
    const reason = machine.level >= since.noSpace ? 'NO_SPACE' : 'OVERLOADED';
    let added = 0;
    let isIntact = true;
    const operations = command.operations.map((operation): BulkOperation => {
      if (operation.kind === 'error') return operation;
      const growth = machine.growthOf(operation);
      const error = this.quota.rejectionOf(growth, added);
      if (!error) {
        added += growth.bytes;
        return operation;
      }
      isIntact = false;
      return failure(reason, error.message, error.metadata);
    });
    if (isIntact) return this.admit(bytes, added, inFlight);
    return this.admit(encodeCommand({ ...command, operations }, '', principal), added, inFlight);
  }

  private admit(bytes: Uint8Array, growth: number, inFlight: number): Verdict {
    const mustWait = growth > 0 && inFlight > 0 && inFlight + growth > this.quota.window;
    return mustWait ? { kind: 'wait' } : { kind: 'admit', bytes, growth };
  }
}
