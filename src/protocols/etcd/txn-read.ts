/** Executes a read-only txn at one revision, reading its ranges page by page. */

import { StepMeter, type Steps } from '../../base/async/steps.js';
import { QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { processMemory } from '../../base/memory/process-memory.js';
import type {
  Operation,
  OperationResult,
  RangeQuery,
  RangeResult,
  TxnCommand,
  TxnResult,
} from '../../core/machine/types.js';
import { checkResponseSize } from '../../server/call/response-size.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { attempts, pagesOf } from './range-pages.js';

/** The work of visiting a key, which a range may only count. */
const keyCostBytes = 32;

type Reader = Pick<UnaryCall<object>, 'machine' | 'reserveResponse' | 'claim'>;

/** Returns the result with the revision that it was read at. Starts over if that revision is compacted meanwhile. */
export function* readTxn(call: Reader, txn: TxnCommand): Steps<readonly [TxnResult, Revision]> {
  for (let left = attempts; left > 0; left--) {
    const { revision } = call.machine;
    // This evaluates the compares, and validates the revisions that the ranges ask for.
    const outline = call.machine.readTxn(withoutRanges(txn));
    try {
      return [yield* new RangeFiller(call, revision).fill(txn, outline), revision];
    } catch (thrown) {
      if (!(thrown instanceof QuorateError) || thrown.reason !== 'REVISION_COMPACTED') throw thrown;
    }
  }
  return [call.machine.readTxn(txn), call.machine.revision];
}

/** Reduces each range to its first key. */
function withoutRanges(txn: TxnCommand): TxnCommand {
  const reduce = (operation: Operation): Operation => {
    if (operation.kind === 'txn') return withoutRanges(operation);
    return isRange(operation) ? { ...operation, end: undefined, countOnly: true } : operation;
  };
  return { ...txn, success: txn.success.map(reduce), failure: txn.failure.map(reduce) };
}

function isRange(operation: Operation | undefined): operation is RangeQuery {
  return operation?.kind === 'range' && operation.end !== undefined;
}

class RangeFiller {
  private readonly meter = new StepMeter();
  private bytes = 0;

  constructor(
    private readonly call: Reader,
    private readonly revision: Revision,
  ) {}

  /** Replaces the results of the reduced ranges. */
  *fill(txn: TxnCommand, outline: TxnResult): Steps<TxnResult> {
    const operations = outline.succeeded ? txn.success : txn.failure;
    const responses: OperationResult[] = [];
    for (const [at, result] of outline.responses.entries()) {
      const operation = operations[at];
      if (operation?.kind === 'txn' && result.kind === 'txn') responses.push(yield* this.fill(operation, result));
      else responses.push(isRange(operation) ? yield* this.read(operation) : result);
    }
    return { ...outline, responses };
  }

  private *read(query: RangeQuery): Steps<RangeResult> {
    const { call, revision } = this;
    const pages = pagesOf(query.revision > 0 ? query : { ...query, revision }, revision, call.claim);
    for (;;) {
      const isLast = pages.next(call.machine);
      checkResponseSize(this.bytes + pages.bytes, processMemory.budget('etcdResponseBytes'), 'limit');
      call.reserveResponse(this.bytes + pages.bytes);
      if (isLast) break;
      yield;
    }
    const { bytes, result } = pages;
    this.bytes += bytes;
    if (this.meter.add(bytes + keyCostBytes * result.count)) yield;
    return result;
  }
}
